"""What t/bench/large needs of the operating system: commands, waiting, and the counters of processes."""
import contextlib
import os
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
TOOLS = ROOT / "build/rel/t"
WAIT_S = 4 * 3600  # only against hanging
MB = 1 << 20


class Failure(Exception):
    """A step went wrong."""


class Unavailable(Exception):
    """This machine lacks what a step needs."""


def say(text: str) -> None:
    print(f"large: {text}", file=sys.stderr, flush=True)


def need(program: str, package: str) -> None:
    if not shutil.which(program):
        raise Unavailable(f"needs {program}: apt-get install {package}")


def words(command: tuple[object, ...]) -> list[str]:
    return [str(word) for word in command]


def run(*command: object) -> str:
    """Returns the standard output."""
    done = subprocess.run(words(command), stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise Failure(f"{' '.join(words(command))}: exit status {done.returncode}: {(done.stderr or done.stdout).strip()[-1000:]}")
    return done.stdout


def wait_for(what: str, condition: Callable[[], bool], seconds: float = WAIT_S) -> None:
    """The pauses grow with the wait, so they cost little CPU, and add at most a fiftieth to a long wait."""
    began = time.monotonic()
    while not condition():
        waited = time.monotonic() - began
        if waited > seconds:
            raise Failure(f"not within {seconds} s: {what}")
        time.sleep(min(max(waited / 50, 0.01), 2))


@contextlib.contextmanager
def repeating(work: Callable[[threading.Event], None]) -> Iterator[None]:
    """Calls work again and again in a thread.  It gets an event that is set at the end; what it raises is raised then."""
    over = threading.Event()
    errors: list[Exception] = []

    def repeat() -> None:
        try:
            while not over.is_set():
                work(over)
        except Exception as error:
            errors.append(error)

    thread = threading.Thread(target=repeat, daemon=True)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
    if errors:
        raise errors[0]


def proc_field(pid: int, file: str, field: str) -> int:
    """0 if the process has ended."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for line in Path(f"/proc/{pid}/{file}").read_text().splitlines():
            if line.startswith(f"{field}:"):
                return int(line.split()[1])
    return 0


def descendants(pid: int) -> Iterator[tuple[str, int]]:
    """Name and id of each process below pid."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                for child in map(int, (task / "children").read_text().split()):
                    yield Path(f"/proc/{child}/comm").read_text().strip(), child
                    yield from descendants(child)


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Effort:
    """The time of a `with` block, and the peak resident memory of each program that this script runs meanwhile."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self.peak_mb: dict[str, float] = {}
        self.stack = contextlib.ExitStack()

    def sample(self) -> None:
        for name, pid in descendants(os.getpid()):
            if name.startswith("ddb"):
                self.peak_mb[name] = max(self.peak_mb.get(name, 0), proc_field(pid, "status", "VmHWM") / 1024)

    def sample_after_pause(self, over: threading.Event) -> None:
        over.wait(min(0.05 + (time.monotonic() - self.began) / 20, 0.5))
        self.sample()

    def __enter__(self) -> "Effort":
        for _, pid in descendants(os.getpid()):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets VmHWM
        self.began = time.monotonic()
        self.stack.enter_context(repeating(self.sample_after_pause))
        return self

    def __exit__(self, *_: object) -> None:
        self.seconds = time.monotonic() - self.began
        self.stack.close()
