"""report: what the jobs have found, for the terminal and for the files in build/check."""
import re
from collections import Counter
from pathlib import Path

from jobs import PLAN, VERDICT, Job

SLOWEST = 10
RECORDED_SECONDS = 1  # shorter jobs are not worth a line in the file of times
FAILURE_LINES_MAX = 200  # of one job, on the terminal
DEATH = re.compile(r"# (unplanned death|report of a sanitizer): ")  # shown beyond that limit, because t/deaths prints them last


def failures(job: Job) -> list[str]:
    """Failed tests with their output.  TAP's comments follow their test, those of t/unit/check.h come before it."""
    shown: list[str] = []
    before: list[str] = []
    failed = False
    for line in job.output:
        if m := VERDICT.match(line):
            failed = m[1] == "not ok"
            if failed:
                shown += [line, *before[-FAILURE_LINES_MAX // 2:]]
            before = []
        elif not PLAN.match(line):
            (shown if failed else before).append(line)
    return shown[:FAILURE_LINES_MAX] + [line for line in shown[FAILURE_LINES_MAX:] if VERDICT.match(line) or DEATH.match(line)]


def count(jobs: list[Job]) -> tuple[int, int, int]:
    """Passed, failed and skipped tests."""
    n = Counter(test.verdict for job in jobs for test in job.tests)
    return n["ok"], n["not ok"], n["skip"]


class Report:
    def __init__(self, out: Path, jobs: list[Job]) -> None:
        self.out = out
        self.ended: list[Job] = []
        self.families: dict[str, list[Job]] = {}
        for job in jobs:
            self.families.setdefault(job.family, []).append(job)
        self.left = Counter(job.family for job in jobs)
        out.mkdir(parents=True, exist_ok=True)
        for family in self.families:
            (out / f"{family}.log").write_text("")

    def family_line(self, family: str) -> str:
        jobs = self.families[family]
        passed, failed, skipped = count(jobs)
        seconds, cpu_seconds = sum(job.seconds for job in jobs), sum(job.cpu_seconds for job in jobs)
        return f"{family:12} {passed:5} passed {failed:3} failed {skipped:3} skipped {seconds:7.1f} s {cpu_seconds:7.1f} s of CPU"

    def job_ended(self, job: Job) -> None:
        """Failures and skips are printed at once, and a family's line when its last job has ended."""
        self.ended.append(job)
        with open(self.out / f"{job.family}.log", "a") as log:
            print(f"# {job.title}, {job.seconds:.1f} s", *job.output, sep="\n", file=log)
        said = failures(job) + [f"skip {test.text}" for test in job.tests if test.verdict == "skip"]
        if said:
            print(f"{job.title}:", *said, sep="\n    ")
        self.left[job.family] -= 1
        if self.left[job.family] == 0:
            print(self.family_line(job.family))

    def finish(self, seconds: float, resumed_jobs: int) -> bool:
        """Print the slowest tests, the families and the sum.  True if something ran and nothing failed."""
        tests = sorted(((test.seconds, job.title, test.text.split(" # ")[0]) for job in self.ended for test in job.tests), reverse=True)
        lines = [f"{took:7.1f} s  {title}: {name}" for took, title, name in tests]
        (self.out / "tests").write_text("".join(f"{line}\n" for line in lines))
        (self.out / "times").write_text("".join(sorted(f"{job.title} {job.seconds:.1f} {job.cpu_seconds:.1f}\n" for job in self.ended
                                                       if job.seconds >= RECORDED_SECONDS)))
        print(f"\nThe slowest tests; all are in {self.out}/tests:", *lines[:SLOWEST], sep="\n")
        print(f"\nAll families, in {seconds:.0f} s; logs are in {self.out}:", *map(self.family_line, self.families), sep="\n")
        passed, failed, skipped = count(self.ended)
        resumed = f"; not a pass, because {resumed_jobs} of {len(self.ended)} jobs are from an earlier run" if resumed_jobs else ""
        print(f"{passed} passed, {failed} failed, {skipped} skipped{resumed}")
        return passed > 0 and failed == 0
