"""journal: the jobs that a run has passed so far, so that RESUME=1 repeats only the others."""
import hashlib
import json
import os
import subprocess
from dataclasses import astuple
from pathlib import Path

from jobs import Job, Test

# The variables that change what is built or tested; see INSTALL.
SETTINGS = ("CC CPPFLAGS CFLAGS LDFLAGS LDLIBS LLHTTP OPT LTO UNITY SEED SIM_FIRST SIM_SECONDS CRASH_STATES KILLS OPS GAMEDAY_SECONDS "
            "MUTANT_FIRST MUTANT_SEEDS S3_SERVER").split()


def sources() -> list[Path]:
    """Without git: all files but those that are built or installed."""
    listed = subprocess.run("git ls-files -z --cached --others --exclude-standard", shell=True, capture_output=True).stdout
    if listed:
        return [Path(os.fsdecode(name)) for name in listed.split(b"\0")]
    return [path for path in Path().rglob("*") if path.parts[0] not in ("bin", "build") and "node_modules" not in path.parts]


def fingerprint(jobs: list[Job]) -> str:
    """Equal for two runs only if they have the same jobs, settings and sources."""
    digest = hashlib.sha256(repr([[(job.command, job.env) for job in jobs], [os.environ.get(name) for name in SETTINGS]]).encode())
    for path in sorted(sources()):
        if path.is_file():
            digest.update(os.fsencode(path) + b"\0" + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()[:16]


class Journal:
    """A file with a line of JSON for each job.  It exists until a run ends without a failure."""

    def __init__(self, folder: Path, jobs: list[Job]) -> None:
        self.path = folder / f"{fingerprint(jobs)}.journal"
        self.jobs = {job.title: job for job in jobs}

    def restore(self) -> list[Job]:
        """Give the jobs that have passed their results, and return them."""
        passed: dict[str, Job] = {}
        for line in self.path.read_text(errors="replace").splitlines() if self.path.exists() else []:
            try:
                title, seconds, cpu_seconds, output, tests = json.loads(line)
            except ValueError:  # the run was killed in the middle of this line
                continue
            job = passed[title] = self.jobs[title]
            job.seconds, job.cpu_seconds, job.output, job.tests = seconds, cpu_seconds, output, [Test(*test) for test in tests]
        return list(passed.values())

    def add(self, job: Job) -> None:
        """A job that has skipped a test is left out: what it lacked may be there next time."""
        if job.tests and all(test.verdict == "ok" for test in job.tests):
            with open(self.path, "a") as to:
                to.write("\n" + json.dumps([job.title, job.seconds, job.cpu_seconds, job.output, [astuple(test) for test in job.tests]]))

    def remove(self) -> None:
        self.path.unlink(missing_ok=True)
