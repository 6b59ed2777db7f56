"""families: the families of tests, what must be built for each, and the jobs that run it."""
import os
import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import IntEnum
from functools import cache, partial
from pathlib import Path

from jobs import Job, Kind


class Depth(IntEnum):
    QUICK = 0  # make check, make check-strict
    ALL = 1  # make check-all
    SOAK = 2  # make soak


@dataclass
class Plan:
    jobs: list[Job]
    targets: list[str] = field(default_factory=list)  # of make; the folder under build/ names the variant
    needs_npm: bool = False


@dataclass
class Family:
    name: str
    least: Depth  # the shallowest check that has it
    plan: Callable[[Depth], Plan]
    what: str
    more: str = ""  # what `make check-all` adds
    soak: str = ""  # its long form; without one `make soak` leaves it out
    strict: bool = False  # a linter, or with sanitizers: `make check-strict` has it in place of `make check`
    sanitizer_pass: bool = False  # is built and runs after all the others, and is timed separately


PROGRAMS = ["all", "tools"]
FUZZ_RUNS = 5000
BATS = ["build, lint and the tests of tests", "ddb", "ddb-memds", "logs and ddb-wal", "the API and SDKs", "restarts and lost disks",
        "ddb-autoadmin", "ddb-archive and ddb-scrub", "several hosts"]


def files(pattern: str) -> list[Path]:
    return sorted(Path().glob(pattern))


def names_in(path: str) -> list[str]:
    return re.sub("#.*", "", Path(path).read_text()).split()


@cache
def fixed_addresses() -> list[str]:
    """The sanitizers of gcc 12 cannot place their memory where kernels with 32 random address bits put things."""
    return ["setarch", "-R"] if subprocess.run("setarch -R true", shell=True, capture_output=True).returncode == 0 else []


def lint(depth: Depth) -> Plan:
    command = ["t/lint", "--quick"] if depth == Depth.QUICK else ["t/lint"]
    return Plan([Job("lint", "lint", command, Kind.BACKGROUND)], PROGRAMS, needs_npm=True)


def clang(_: Depth) -> Plan:
    programs = [f"build/clang/bin/{path.parent.name}" for path in files("cmd/*/main.c")]
    run = 'for p; do "$p" --version >/dev/null || exit; done; echo 1..1; echo ok 1 the programs build with clang, and start'
    return Plan([Job("clang", "clang", ["sh", "-c", run, "sh", *programs], Kind.COMPUTES)], programs)


def units(family: str, variant: str, names: list[str], depth: Depth) -> Plan:
    # A check rolls the same dice each time; without SEED a test takes new ones (t/unit/seed.h).
    env = {} if depth == Depth.SOAK else {"SEED": os.environ.get("SEED", "1")}
    programs = {name: f"build/{variant}/t/unit/{name}" for name in names}
    jobs = [Job(family, name, [*fixed_addresses(), path], Kind.COMPUTES, env=env) for name, path in programs.items()]
    return Plan(jobs, list(programs.values()))


def all_units(family: str, variant: str, depth: Depth) -> Plan:
    names = [str(path.relative_to("t/unit").with_suffix("")) for path in files("t/unit/**/*.c")]
    left_out = names_in("t/unit/long") if depth == Depth.QUICK else []
    return units(family, variant, [name for name in names if name not in left_out], depth)


def tsan(depth: Depth) -> Plan:
    return units("tsan", "tsan", names_in("t/tsan"), depth)


def mutants(_: Depth) -> Plan:
    patches = [str(path) for path in files("t/unit/mutants/*.patch")]
    finders = {re.findall(r"^Found by: (.*)", Path(patch).read_text(), re.MULTILINE)[0] for patch in patches}
    for_operator = ["t/mutants/run", *map(str, files("t/operator/mutants/*.patch"))]
    return Plan([Job("mutants", "mutants", ["t/mutants/run", *patches], Kind.COMPUTES, env={"MUTANT_SEEDS": "1"}),
                 Job("mutants", "operator", for_operator, Kind.DAEMONS, env={"MUTANT_SEEDS": "10"})],
                [f"build/rel/{finder}" for finder in sorted(finders)] + PROGRAMS)


def fuzz(family: str, variant: str, depth: Depth) -> Plan:
    """The quick check counts inputs, not seconds, so that it tries the same ones on every machine."""
    plan, seconds = Plan([]), os.environ.get("FUZZ_SECONDS", "" if depth == Depth.QUICK or variant == "rel" else "2")
    for source in files("t/fuzz/*.c"):
        if source.stem == "driver":
            continue
        program = f"build/{variant}/t/fuzz/{source.stem}"
        fewer = re.search(rf"^{source.stem} (\d+)", Path("t/fuzz/runs").read_text(), re.MULTILINE)
        length = f"-seconds={seconds}" if seconds else f"-runs={fewer[1] if fewer else FUZZ_RUNS}"
        command = [*fixed_addresses(), program, f"-seed={os.environ.get('FUZZ_SEED', '1')}", length]
        plan.targets.append(program)
        plan.jobs.append(Job(family, source.stem, command, Kind.COMPUTES, silence_seconds=600 + float(seconds or 0)))
        if depth == Depth.SOAK:
            plan.jobs.append(Job(family, f"libfuzzer/{source.stem}", ["t/fuzz/libfuzzer", source.stem], Kind.COMPUTES))
    return plan


def script(name: str, kind: Kind, targets: list[str], _: Depth) -> Plan:
    """t/NAME/run-check, which learns the depth from CHECK_ALL and SOAK."""
    return Plan([Job(name, name, [f"t/{name}/run-check"], kind, silence_seconds=1800)], targets)


def regions_asan(_: Depth) -> Plan:
    return Plan([Job("regions-asan", "regions-asan", ["t/regions/run-check", "--sanitized"], Kind.BACKGROUND)],
                ["build/rel/t/regions/regions", "build/asan/t/regions/regions"])


def has_only_long_tests(text: str) -> bool:
    tags = re.findall(r"^(?:# bats test_tags=(.*)\n)?@test ", text, re.MULTILINE)
    return bool(tags) and all("long" in of_test.split(",") for of_test in tags)


def bats(family: str, paths: list[Path], tags: str = "", env: dict[str, str] | None = None, prefix: str = "") -> Plan:
    """A job for each file: its tests run one after the other.  What a line "# prepare: COMMAND" names runs before, among jobs that compute."""
    plan = Plan([], PROGRAMS, needs_npm=True)
    env, is_quick = env or {}, "!long" in tags
    for path in paths:
        text = path.read_text()
        file_tags = re.findall(r"\w+", " ".join(re.findall(r"^# bats file_tags=(.*)", text, re.MULTILINE)))
        if is_quick and ("long" in file_tags or has_only_long_tests(text)):
            continue
        command = ["bats", "--tap", "--print-output-on-failure", *(["--filter-tags", tags] if tags else []), str(path)]
        kind = Kind.ALONE if tags == "figure" or "alone" in file_tags else Kind.DAEMONS
        plan.jobs.append(Job(family, prefix + path.stem, command, kind, env=env))
        for line in re.findall(r"^# prepare: (.*)", text, re.MULTILINE) if not is_quick else []:
            plan.jobs.append(Job(family, f"prepare/{path.stem}", ["sh", "-c", f"{line}; echo 1..0"], Kind.COMPUTES))
    return plan


def numbered(digit: int, depth: Depth) -> Plan:
    family, paths = f"bats-{digit}", files(f"t/{digit}[0-9][0-9][0-9]-*.bats")
    return bats(family, paths, "!long", {"QUICK": "1"}) if depth == Depth.QUICK else bats(family, paths)


def with_sanitizers(plan: Plan) -> Plan:
    """The same jobs for the programs in build/asan/bin.  t/deaths fails them if a sanitizer reports anything."""
    plan.targets = plan.targets + [f"build/asan/bin/{path.parent.name}" for path in files("cmd/*/main.c")]
    for job in plan.jobs:
        job.command = [*fixed_addresses(), *job.command]
        job.env = job.env | {"DDB_TEST_BIN": str(Path("build/asan/bin").resolve()), "SANITIZED": "1"}
    return plan


def bats_asan(_: Depth) -> Plan:
    """The tests that are tagged memory measure or limit the memory of a program, of which a sanitizer needs much more."""
    paths = files("t/[0-8][0-9][0-9][0-9]-*.bats") + files("t/deaths/planted.bats")
    return with_sanitizers(bats("bats-asan", paths, "!long,!memory", {"QUICK": "1"}))


def kill_asan(_: Depth) -> Plan:
    return with_sanitizers(Plan([Job("kill-asan", "kill-asan", ["t/kill/run-check"], Kind.DAEMONS, silence_seconds=1800)], PROGRAMS))


def figures(_: Depth) -> Plan:
    paths = [path for path in files("t/*.bats") if re.search(r"^# bats test_tags=.*\bfigure\b", path.read_text(), re.MULTILINE)]
    return bats("figures", paths, "figure", {"JUDGE_FIGURES": "1"})


def s3(_: Depth) -> Plan:
    plan = bats("s3", files("t/7002-*.bats"))
    paths = files("t/7000-*.bats") + files("t/7300-*.bats") + files("t/7401-*.bats")
    for server in "minio", "garage", "seaweedfs":
        plan.jobs += bats("s3", paths, env={"S3_SERVER": server}, prefix=f"{server}/").jobs
    return plan


def terraform(_: Depth) -> Plan:
    return bats("terraform", files("t/4910-*.bats"))


def together(_: Depth) -> Plan:
    return bats("together", files("t/7600-*.bats"), "soak")


def operator(_: Depth) -> Plan:
    return bats("operator", files("t/7602-*.bats"), "long")


def sync(_: Depth) -> Plan:
    return bats("sync", files("t/1223-*.bats"), "soak")


def kubernetes(_: Depth) -> Plan:
    return bats("kubernetes", files("t/9030-*.bats"))


def matrix(depth: Depth) -> Plan:
    return Plan(script("matrix", Kind.DAEMONS, PROGRAMS, depth).jobs, PROGRAMS, needs_npm=depth == Depth.SOAK)


FAMILIES = [
    Family("lint", Depth.QUICK, lint, "what can be said of the sources without running them (t/lint)", more="cppcheck, shellcheck of bats",
           strict=True),
    Family("clang", Depth.ALL, clang, "the programs build with clang, warnings being errors"),
    Family("unit", Depth.QUICK, partial(all_units, "unit", "rel"), "t/unit/*.c with SEED (1)",
           "those in t/unit/long, and five times the random rounds", "another seed each time"),
    Family("unit-asan", Depth.QUICK, partial(all_units, "unit-asan", "asan"), "the same with AddressSanitizer and UndefinedBehaviorSanitizer",
           "those in t/unit/long", strict=True),
    Family("mutants", Depth.ALL, mutants, "bugs of backups, commit timestamps and moves (t/unit/mutants), which unit tests must find",
           "those of t/operator, too"),
    Family("tsan", Depth.ALL, tsan, "the tests named in t/tsan, with ThreadSanitizer"),
    Family("fuzz", Depth.QUICK, partial(fuzz, "fuzz", "rel"), f"t/fuzz/*.c: {FUZZ_RUNS:,} inputs a target, seed FUZZ_SEED (1)",
           soak="libFuzzer with sanitizers, FUZZ_SECONDS a target (600)"),
    Family("fuzz-asan", Depth.QUICK, partial(fuzz, "fuzz-asan", "asan"), "the same with sanitizers", "FUZZ_SECONDS a target (2)", strict=True),
    Family("figures", Depth.SOAK, figures, "the tests in t/*.bats that are tagged figure",
           soak="their times are judged, with nothing else on the machine"),
    Family("s3", Depth.SOAK, s3, "tests of archives in a bucket", soak="over MinIO, Garage and SeaweedFS"),
    Family("terraform", Depth.SOAK, terraform, "t/4910-terraform.bats", soak="Terraform and OpenTofu change, import and destroy tables, too"),
    Family("kubernetes", Depth.SOAK, kubernetes, "the Helm chart on a real Kubernetes", soak="an upgrade, a lost volume and a fourth host"),
    Family("together", Depth.SOAK, together, "all features at once in three regions (t/together)", soak="TOGETHER_MINUTES (30)"),
    Family("operator", Depth.SOAK, operator, "a seeded operator copies, prunes and recovers archives (t/operator)",
           soak="fresh seeds for OPERATOR_MINUTES (10) in a directory, and in each of three S3 servers"),
    Family("sync", Depth.SOAK, sync, "ddb sync --verify finds three planted differences under writers", soak="in a million items"),
    Family("model", Depth.ALL, partial(script, "model", Kind.BACKGROUND, []), "formal models (t/model/run-check): all their states, and planted bugs",
           soak="larger ones, up to an hour each"),
    Family("sim", Depth.QUICK, partial(script, "sim", Kind.BACKGROUND, ["build/rel/t/sim/sim"]),
           "a simulated cluster (t/sim/run-check): 50 seeds from SIM_FIRST (1)", "2,000 seeds, and planted bugs",
           "1,000,000 seeds, or SIM_SECONDS"),
    Family("regions", Depth.QUICK, partial(script, "regions", Kind.BACKGROUND, ["build/rel/t/regions/regions"]),
           "three simulated regions (t/regions/run-check): 50 seeds from SIM_FIRST (1)",
           "2,000 seeds, and planted bugs", "200,000 seeds, or SIM_SECONDS"),
    Family("regions-asan", Depth.QUICK, regions_asan, "5 more seeds with sanitizers", "20 seeds", "20 new seeds", strict=True),
    Family("routers", Depth.QUICK, partial(script, "routers", Kind.BACKGROUND, ["build/rel/t/routers/routers"]),
           "whole programs on simulated hosts (t/routers/run-check): 30 seeds from SIM_FIRST (1)",
           "2,000 seeds, 20 with sanitizers, and planted bugs", "100,000 seeds, or SIM_SECONDS"),
    Family("archive", Depth.QUICK, partial(script, "archive", Kind.BACKGROUND, ["build/rel/t/archive/archive"]),
           "a simulated archive (t/archive/run-check): 80 seeds from SIM_FIRST (1)", "900 seeds, and planted bugs",
           "200,000 seeds, or SIM_SECONDS"),
    Family("crash", Depth.QUICK, partial(script, "crash", Kind.COMPUTES, ["build/rel/t/crash/crash"]),
           "power cuts (t/crash/run-check): CRASH_STATES (150)", "1,000 states, disks that lie, and planted bugs",
           "CRASH_STATES (100,000), and 1,000 flipped bits"),
    Family("kill", Depth.QUICK, partial(script, "kill", Kind.DAEMONS, PROGRAMS), "kill -9 under load (t/kill/run-check): 8 kills",
           "20 kills, 8 under transactions, 8 with indexes, 20 during rotations of the host key, and a planted bug", "KILLS (1,000)"),
    Family("gameday", Depth.ALL, partial(script, "gameday", Kind.DAEMONS, PROGRAMS),
           "hosts, links and disks fail while clients use a cluster (t/gameday/run-check): a minute", soak="GAMEDAY_SECONDS (1,800)"),
    Family("matrix", Depth.QUICK, matrix, "three joined hosts (t/matrix/run-check): a link breaks",
           "each process, host and link, lost packets, and a disk", "a fault a minute for MATRIX_MINUTES (30), with an SDK and ddb-canary"),
    Family("diff", Depth.QUICK, partial(script, "diff", Kind.DAEMONS, PROGRAMS),
           "random requests to a cluster and to an oracle (t/diff/run-check): OPS (5,000)", "OPS (20,000), and planted bugs",
           "OPS (1,000,000)"),
    *(Family(f"bats-{digit}", Depth.QUICK, partial(numbered, digit), f"t/{digit}xxx-*.bats: {what}", "those that are tagged long")
      for digit, what in enumerate(BATS)),
    Family("bats-9", Depth.ALL, partial(numbered, 9), "t/9xxx-*.bats: packages and the container image"),
    Family("bats-asan", Depth.ALL, bats_asan, "the bats tests of make check, for programs with sanitizers", sanitizer_pass=True),
    Family("kill-asan", Depth.ALL, kill_asan, "t/kill, for programs with sanitizers", sanitizer_pass=True),
]
