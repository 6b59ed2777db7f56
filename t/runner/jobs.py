"""jobs: run one command, and note what it prints, how long each of its tests takes, and how much CPU time it uses."""
import ctypes
import os
import re
import select
import signal
import subprocess
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import Path

VERDICT = re.compile(r"(ok|not ok|skip) (.*)")
SKIPPED = re.compile(r"# *skip\b", re.IGNORECASE)
PLAN = re.compile(r"1\.\.(\d+)$")
GRACE_SECONDS = 20  # for the teardown of a job that is interrupted
PR_SET_CHILD_SUBREAPER = 36
prctl = ctypes.CDLL(None).prctl


class Kind(Enum):
    """See schedule.py."""
    BACKGROUND = auto()  # only computes, and gives the same result however slowly it runs
    COMPUTES = auto()  # keeps a core busy, but has timers, or other jobs need its result
    ALONE = auto()  # starts so many daemons that it needs all cores
    DAEMONS = auto()  # starts daemons, and waits for them much of the time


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
    kind: Kind
    env: dict[str, str] = field(default_factory=dict)
    silence_seconds: float | None = 600  # a job that prints nothing for so long hangs
    # What it did.
    output: list[str] = field(default_factory=list)
    tests: list[Test] = field(default_factory=list)
    seconds: float = 0
    cpu_seconds: float = 0

    @property
    def title(self) -> str:
        return self.family if self.name == self.family else f"{self.family}/{self.name}"


def lower_session(pid: int) -> None:
    """Linux may divide the cores between sessions first, whatever the priorities of their processes; see "autogroup" in sched(7)."""
    while True:
        try:
            Path(f"/proc/{pid}/autogroup").write_text("19")
            return
        except BlockingIOError:  # ordinary users may do this ten times per second
            time.sleep(0.1)
        except OSError:  # this kernel has no such groups
            return


class Run:
    """One job's process, in a session of its own: a signal then reaches all that the job has started, but for detached daemons."""

    def __init__(self, job: Job, interrupted: threading.Event, foreground_busy: threading.Event) -> None:
        self.job, self.interrupted, self.foreground_busy = job, interrupted, foreground_busy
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
        if self.job.kind == Kind.BACKGROUND and self.foreground_busy.is_set():
            self.heard = now  # it may be waiting for a core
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

    def prepare_process(self) -> None:
        """Runs in the new process.  Detached daemons become its children, so that their CPU time counts as the job's."""
        prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        if self.job.kind == Kind.BACKGROUND:
            os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))

    def run(self) -> None:
        job = self.job
        try:
            with subprocess.Popen(job.command, env=os.environ | job.env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, start_new_session=True, preexec_fn=self.prepare_process) as process:
                if job.kind == Kind.BACKGROUND:
                    lower_session(process.pid)
                for line in self.lines(process):
                    self.note(line.decode(errors="replace"))
                _, status, used = os.wait4(process.pid, 0)
                process.returncode, job.cpu_seconds = os.waitstatus_to_exitcode(status), used.ru_utime + used.ru_stime
            fault = self.fault(process.returncode)
        except OSError as e:
            fault = f"cannot start {job.command[0]}: {e.strerror}"
        if fault is not None:
            self.note(f"not ok {job.name} # {fault}")
        job.seconds = time.monotonic() - self.began
