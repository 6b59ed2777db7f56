"""jobs: run commands from one queue, some at a time, and note what they print and how long each of their tests takes."""
import os
import re
import select
import signal
import subprocess
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import dataclass, field
from pathlib import Path

VERDICT = re.compile(r"(ok|not ok|skip) (.*)")
SKIPPED = re.compile(r"# *skip\b", re.IGNORECASE)
PLAN = re.compile(r"1\.\.(\d+)$")
GRACE_SECONDS = 20  # for the teardown of a job that is interrupted
LOOK_SECONDS = 0.1  # between two looks at the idle time of the cores


@dataclass
class Test:
    verdict: str  # ok, not ok or skip
    text: str  # its name, and what follows a #
    seconds: float  # since the test before it in its job


@dataclass
class Job:
    """A command that prints TAP, or lines "ok NAME", "not ok NAME" and "skip NAME # why"."""
    family: str
    name: str
    command: list[str]
    computes: bool  # keeps a core busy; the other jobs start daemons, and wait for them much of the time
    env: dict[str, str] = field(default_factory=dict)
    silence_seconds: float | None = 600  # a job that prints nothing for so long hangs
    alone: bool = False  # no other job runs beside it
    # What it did.
    output: list[str] = field(default_factory=list)
    tests: list[Test] = field(default_factory=list)
    seconds: float = 0

    @property
    def title(self) -> str:
        return self.family if self.name == self.family else f"{self.family}/{self.name}"


class Run:
    """One job's process, in a session of its own: a signal then reaches all that the job has started, but for detached daemons."""

    def __init__(self, job: Job, interrupted: threading.Event) -> None:
        self.job, self.interrupted = job, interrupted
        self.began = self.heard = self.judged = time.monotonic()
        self.stopped_at: float | None = None

    def note(self, line: str) -> None:
        self.job.output.append(line)
        if m := VERDICT.match(line):
            now = time.monotonic()
            verdict = "skip" if m[1] == "ok" and SKIPPED.search(m[2]) else m[1]
            self.job.tests.append(Test(verdict, re.sub(r"^\d+ ", "", m[2]), now - self.judged))
            self.judged = now

    def watch(self, pid: int) -> None:
        """End the job if it hangs, or if the user has said so.  After SIGINT bats runs the teardown, which stops the cluster."""
        now, limit = time.monotonic(), self.job.silence_seconds
        if self.stopped_at is None and (self.interrupted.is_set() or limit is not None and now > self.heard + limit):
            self.stopped_at = now
            os.killpg(pid, signal.SIGINT)
        elif self.stopped_at is not None and now > self.stopped_at + GRACE_SECONDS:
            os.killpg(pid, signal.SIGKILL)

    def lines(self, process: subprocess.Popen[bytes]) -> Iterator[bytes]:
        """Until the process has ended.  The end of its pipe may never come: a daemon that it left may hold that."""
        assert process.stdout is not None
        pipe, ended, rest = process.stdout.fileno(), os.pidfd_open(process.pid), b""
        waited_for = [pipe, ended]
        while (ready := select.select(waited_for, [], [], 0.5)[0]) != [ended]:
            self.watch(process.pid)
            if pipe in ready:
                data = os.read(pipe, 1 << 16)
                if not data:
                    waited_for.remove(pipe)
                self.heard = time.monotonic()
                *whole, rest = (rest + data).split(b"\n")
                yield from whole
        os.close(ended)
        if rest:
            yield rest

    def fault(self, status: int) -> str | None:
        """What is wrong with the job besides the failures that it has reported."""
        job = self.job
        planned = [int(m[1]) for line in job.output if (m := PLAN.match(line))]
        if self.stopped_at is not None:
            return "interrupted" if self.interrupted.is_set() else f"hangs: it printed nothing for {job.silence_seconds:.0f} s"
        if any(test.verdict == "not ok" for test in job.tests):
            return None
        if status != 0:
            return f"ended with status {status}"
        if planned and sum(planned) != len(job.tests):
            return f"{sum(planned)} tests planned, {len(job.tests)} ran"
        return None if job.tests or planned else "no test ran"

    def run(self) -> None:
        job = self.job
        try:
            with subprocess.Popen(job.command, env=os.environ | job.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, start_new_session=True) as process:
                for line in self.lines(process):
                    self.note(line.decode(errors="replace"))
            fault = self.fault(process.returncode)
        except OSError as e:
            fault = f"cannot start {job.command[0]}: {e.strerror}"
        if fault is not None:
            self.note(f"not ok {job.name} # {fault}")
        job.seconds = time.monotonic() - self.began


def idle_seconds() -> float:
    """How long the cores that this process may use have had nothing to do."""
    cores = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    rows = [line.split() for line in Path("/proc/stat").read_text().splitlines()]
    return sum(int(row[4]) for row in rows if row[0] in cores) / os.sysconf("SC_CLK_TCK")


def has_cpu_quota(cgroup: Path = Path("/sys/fs/cgroup")) -> bool:
    """A container with a quota sees idle cores that it cannot use."""
    limits = (cgroup / "cpu.max", cgroup / "cpu/cpu.cfs_quota_us")
    return any(limit.exists() and limit.read_text().split()[0].isdigit() for limit in limits)


def run_all(jobs: list[Job], at_once: int, at_most: int, interrupted: threading.Event, ended: Callable[[Job], None]) -> None:
    """Begin the jobs in their order, and none once `interrupted` is set.  `ended` is called for one job at a time.

    More than `at_once` run, up to `at_most`, while those leave half a core idle.
    """
    queue = deque(jobs)
    running: dict[Future[None], Job] = {}
    wanted, looked, idle = at_once, time.monotonic(), idle_seconds()
    with ThreadPoolExecutor(at_most) as pool:
        while running or queue and not interrupted.is_set():
            while queue and len(running) < wanted and not interrupted.is_set():
                job = queue.popleft()
                running[pool.submit(Run(job, interrupted).run)] = job
            for future in wait(running, LOOK_SECONDS, FIRST_COMPLETED).done:
                future.result()
                ended(running.pop(future))
            if (elapsed := time.monotonic() - looked) >= LOOK_SECONDS:
                before, idle, looked = idle, idle_seconds(), looked + elapsed
                wanted = max(wanted, len(running)) + 1 if idle - before >= elapsed / 2 else wanted - 1
                wanted = min(max(wanted, at_once), at_most)
