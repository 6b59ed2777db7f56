"""schedule: which jobs run when.

A check is over soonest if the cores are always busy, but a cluster whose leases last a second must get a core when it needs one.  So there
are two lanes.  The background has the jobs that only compute and read no clock, such as the simulators.  They run at idle priority for the
whole check, and use whatever the foreground leaves.  The foreground runs three queues, one after the other: the other jobs that compute,
the jobs that must run alone, and the jobs that start daemons.

Each job has a load: the CPU time that it used in an earlier run, divided by its duration.  A queue starts its next job while the loads of
its running jobs add up to less than its share of the cores.  For example, a share of 1.5 cores starts two compilers, or ten tests that
wait for timers most of the time.  A job that has no record yet counts as a whole core, and starts last.

The records may come from a machine that is several times faster or slower.  Taken as they are, they would overload a slow machine, and
leave a fast one idle.  So each job that ends shows how much more CPU time this machine needs, and the median of that corrects all loads.
"""
import math
import os
import statistics
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import dataclass
from pathlib import Path

from jobs import Job, Kind, Run

CORES_MAX = 8  # unless JOBS says more; beyond that the disk is the limit
LOAD_MIN = 0.1  # a job that mostly waits still computes in bursts
DAEMONS_SHARE = 0.8  # of the cores; the rest is room for those bursts
SAMPLE_CPU_SECONDS_MIN = 3  # a job that computes less, or that fuzzes for two seconds, says little about the machine
SPEEDUP_MAX = 5  # a job that is faster than this has skipped its tests, or found its programs built


@dataclass
class Cost:
    seconds: float
    load: float  # in cores

    def load_at(self, slowness: float) -> float:
        """On a machine that needs so many times as long to compute.  The time that the job waits stays the same."""
        computing = min(self.load, 1)
        return max(self.load * slowness / (computing * slowness + 1 - computing), LOAD_MIN)


UNKNOWN = Cost(0, 1)


def read_costs(path: Path) -> dict[str, Cost]:
    """Each line has a job's title, its duration and its CPU time, in seconds.  Report.finish writes such a file."""
    rows = [line.split() for line in path.read_text().splitlines()]
    return {title: Cost(float(seconds), float(cpu) / float(seconds)) for title, seconds, cpu in rows}


def cpu_quota(cgroup: Path = Path("/sys/fs/cgroup")) -> float:
    """In cores.  A container with a quota sees cores that it cannot use."""
    for files in ["cpu.max"], ["cpu/cpu.cfs_quota_us", "cpu/cpu.cfs_period_us"]:
        words = [word for name in files if (cgroup / name).exists() for word in (cgroup / name).read_text().split()]
        if words and words[0].isdigit():
            return int(words[0]) / int(words[1])
    return math.inf


def cores_to_use() -> int:
    return int(os.environ.get("JOBS") or max(1, min(len(os.sched_getaffinity(0)), cpu_quota(), CORES_MAX)))


class Schedule:
    def __init__(self, costs: dict[str, Cost], cores: int, ended: Callable[[Job], None]) -> None:
        """`ended` is called for one job at a time.  No job starts once `interrupted` is set."""
        self.costs, self.cores, self.ended = costs, cores, ended
        self.interrupted = threading.Event()
        self.foreground_busy = threading.Event()
        self.reporting = threading.Lock()
        self.slowness_samples = [1.0, 1.0]  # so that a single job does not decide

    def cost(self, job: Job) -> Cost:
        return self.costs.get(job.title, UNKNOWN)

    def load(self, job: Job) -> float:
        return self.cost(job).load_at(statistics.median(self.slowness_samples))

    def job_ended(self, job: Job) -> None:
        recorded = self.cost(job).seconds * self.cost(job).load
        if recorded >= SAMPLE_CPU_SECONDS_MIN and job.cpu_seconds >= recorded / SPEEDUP_MAX:
            self.slowness_samples.append(job.cpu_seconds / recorded)
        with self.reporting:
            self.ended(job)

    def run_queue(self, what: str, jobs: list[Job], share: float, load: Callable[[Job], float]) -> None:
        """The longest job starts first, so that the queue does not end with one long job on an idle machine."""
        if not jobs or self.interrupted.is_set():
            return
        began = time.monotonic()
        queue = deque(sorted(jobs, key=lambda job: -self.cost(job).seconds))
        running: dict[Future[None], Job] = {}
        with ThreadPoolExecutor(len(jobs)) as pool:
            while running or queue and not self.interrupted.is_set():
                while queue and sum(map(load, running.values())) < share and not self.interrupted.is_set():
                    job = queue.popleft()
                    running[pool.submit(Run(job, self.interrupted, self.foreground_busy).run)] = job
                for future in wait(running, return_when=FIRST_COMPLETED).done:
                    future.result()
                    self.job_ended(running.pop(future))
        with self.reporting:
            print(f"Jobs that {what}: {len(jobs)}, in {time.monotonic() - began:.0f} s")

    def run(self, jobs: list[Job]) -> None:
        of_kind = {kind: [job for job in jobs if job.kind == kind] for kind in Kind}
        self.foreground_busy.set()
        with ThreadPoolExecutor(1) as lane:
            background = lane.submit(self.run_queue, "run in the background", of_kind[Kind.BACKGROUND], self.cores, lambda _: 1)
            self.run_queue("compute", of_kind[Kind.COMPUTES], self.cores, self.load)
            self.run_queue("run alone", of_kind[Kind.ALONE], 1, lambda _: 1)
            self.run_queue("start daemons", of_kind[Kind.DAEMONS], self.cores * DAEMONS_SHARE, self.load)
            self.foreground_busy.clear()
            background.result()
