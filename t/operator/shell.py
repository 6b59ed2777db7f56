"""Runs commands, waits for conditions, and prints the trace."""
import contextlib
import json
import os
import shlex
import signal
import subprocess
import tempfile
import time
from pathlib import Path

LIMIT_SECONDS = int(os.environ.get("WAIT_SECONDS", "120"))  # only against hanging
BEGAN = time.monotonic()


class Failure(Exception):
    """The product has done something that the manual does not allow."""


def require(condition, message):
    if not condition:
        raise Failure(message)


def trace(text):
    print(f"{time.monotonic() - BEGAN:7.2f}  {text}", flush=True)


def now():
    """Microseconds since 1970, like all times of this program."""
    return time.time_ns() // 1000


def seconds(microseconds):
    return f"{microseconds // 10**6}.{microseconds % 10**6:06}"


def wait_for(what, condition):
    """Returns the first true value of condition()."""
    end, pause = time.monotonic() + LIMIT_SECONDS, 0.05
    while not (value := condition()):
        require(time.monotonic() < end, f"not within {LIMIT_SECONDS} s: {what}")
        time.sleep(pause)
        pause = min(pause * 1.5, 2)
    return value


def kill(pid):
    """Sends SIGKILL, and declares that to t/deaths."""
    if "TEST_DEATHS" in os.environ:
        with open(Path(os.environ["TEST_DEATHS"], "journal"), "a") as journal:
            journal.write(f"sent {pid} KILL\n")
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGKILL)


class Command:
    """A command that has been started.  A quiet one appears in the trace only if its exit status is not allowed."""

    running = set()

    def __init__(self, *words, env=None, stdin="", quiet=False):
        self.line, self.quiet = shlex.join(map(str, words)), quiet
        self.code, self.out, self.err = None, "", ""
        self.files = [tempfile.TemporaryFile("w+") for _ in range(3)]
        self.files[0].write(stdin)
        self.files[0].seek(0)
        if not quiet:
            trace(f"    $ {self.line}")
        self.process = subprocess.Popen(list(map(str, words)), env=os.environ | (env or {}),
                                        stdin=self.files[0], stdout=self.files[1], stderr=self.files[2])
        Command.running.add(self)

    def has_ended(self):
        return self.process.poll() is not None

    def kill(self):
        if not self.has_ended():
            kill(self.process.pid)

    def wait(self, allowed=(0,)):
        try:
            self.code = self.process.wait(LIMIT_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()
            self.process.wait()
        Command.running.remove(self)
        for file in self.files:
            file.seek(0)
        self.out, self.err = self.files[1].read(), self.files[2].read()
        for file in self.files:
            file.close()
        if not self.quiet or self.code not in allowed:
            for line in self.err.splitlines()[:20] + ([f"exit status {self.code}"] if self.code else []):
                trace(f"      {line}")
        require(self.code is not None, f"not within {LIMIT_SECONDS} s: {self.line}")
        require(self.code in allowed, f"exit status {self.code}: {self.line}")
        return self

    def rows(self):
        return [json.loads(line) for line in self.out.splitlines()]
