"""A cluster that t/bench/large runs, and the load on it."""
import contextlib
import json
import os
import re
import subprocess
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from large_system import ROOT, Failure, Json, cpu_seconds, descendants, proc_field, repeating, run, wait_for, words

ITEM_BYTES = 1024
GETS = ("--workload", "c", "--consistent")
PUTS = ("--workload", "w")
PATIENCE = ("--timeout", "4h")


@dataclass(frozen=True)
class Table:
    name: str
    items: int
    size: int = ITEM_BYTES
    compressible: bool = True

    def options(self) -> list[object]:
        return ["--table", self.name, "--items", self.items, "--size", self.size, *["--compressible"] * self.compressible]


def failures(report: Json) -> int:
    """Of a report of `ddb bench`."""
    return int(report["errors_total"] + report["missing"] + report["overruns"])


class Cluster:
    """It runs within a `with` block."""

    def __init__(self, home: Path, replicas: int, *options: object) -> None:
        self.home, self.replicas, self.options = home, replicas, options
        self.log = home.with_name(f"{home.name}.log")
        self.supervisor: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> "Cluster":
        is_new = not self.home.exists()
        try:
            self.start()
            if is_new:
                self.ddb("upgrade", "finish")  # earlier versions start a cluster at level 1
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self) -> None:
        """Without -d, for the reason that t/bench/systems.bash gives."""
        command = (ROOT / "bin/ddb", "up", "--home", self.home, "--replicas", self.replicas, "--port", 0, "--any-key", "--scrub", 0,
                   "--split-hot", 0, *self.options)
        with self.log.open("w") as log:
            supervisor = self.supervisor = subprocess.Popen(words(command), stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for(f"{self.home} is ready", lambda: supervisor.poll() is not None or "ready in" in self.log.read_text())
        if supervisor.poll() is not None:
            raise Failure(f"{self.home} does not start: {self.log.read_text().strip()[-1000:]}")

    def stop(self) -> None:
        if self.supervisor:
            self.supervisor.terminate()
            self.supervisor.wait()
            self.supervisor = None

    def flush(self) -> None:
        """Moves all rows into runs: a node flushes when it stops."""
        self.settle()
        self.stop()
        self.start()
        self.settle()

    @property
    def port(self) -> int:
        return int((self.home / "port").read_text())

    def ddb(self, *arguments: object) -> str:
        return run(ROOT / "bin/ddb", "--home", self.home, *arguments)

    def status(self) -> Json:
        """Also of a cluster that is not healthy; empty while autoadmin does not answer."""
        done = subprocess.run([ROOT / "bin/ddb", "status", "--home", self.home, "--json"], capture_output=True)
        return json.loads(done.stdout or "{}").get("cluster") or {}

    def metric(self, name: str) -> float:
        """The sum over all nodes; name is a regular expression."""
        samples = re.findall(rf"^(?:{name})(?:{{.*}})? (\S+)$", self.ddb("metrics"), re.MULTILINE)
        if not samples:
            raise Failure(f"{self.home} has no metric {name}")
        return sum(map(float, samples))

    def settle(self) -> None:
        """Waits until all writes are in the stores, and no compaction is due.  A node decides that once a second."""
        def owes_nothing() -> bool:
            return self.metric("ddb_node_unapplied_entries|ddb_store_queued_bytes|ddb_store_merging") == 0

        while True:
            wait_for(f"{self.home} has compacted", owes_nothing)
            time.sleep(1.1)
            if owes_nothing():
                return

    def pids(self, program: str) -> list[int]:
        assert self.supervisor
        return [pid for name, pid in descendants(self.supervisor.pid) if name == program]

    def node_io(self, field: str) -> int:
        return sum(proc_field(pid, "io", field) for pid in self.pids("ddb-node"))

    def cpu(self, program: str) -> float:
        return sum(map(cpu_seconds, self.pids(program)))

    def bench_command(self, table: Table, *options: object) -> tuple[object, ...]:
        return ROOT / "bin/ddb", "bench", "--home", self.home, "--json", "--warmup", 0, *table.options(), *options

    def load(self, table: Table) -> None:
        batches = ("--batch", "--connections", 16) if table.size <= ITEM_BYTES else ()
        run(*self.bench_command(table, "--load", "--duration", 0, "--timeout", "5m", *batches))

    def bench(self, table: Table, seconds: float, *options: object) -> Json:
        report: Json = json.loads(run(*self.bench_command(table, "--duration", f"{round(seconds * 1000)}ms", *options)))
        return report

    @contextlib.contextmanager
    def flooding(self, table: Table, *options: object) -> Iterator[Json]:
        """Yields an object that has the flood's report after the block."""
        report: Json = {}
        with subprocess.Popen(words(self.bench_command(table, "--duration", "24h", *options)), stdout=subprocess.PIPE) as flood:
            try:
                yield report
                if flood.poll() is not None:
                    raise Failure(f"the flood on {table.name} has ended early, with exit status {flood.returncode}")
            finally:
                flood.terminate()
            report.update(json.loads(flood.communicate()[0]))

    def scanning(self, table: Table, segments: int) -> contextlib.AbstractContextManager[None]:
        """Scans that only count, so that the nodes and not the client set the pace."""
        def scan(over: threading.Event) -> None:
            command = (ROOT / "bin/ddb", "scan", "--home", self.home, table.name, "--count", "--segments", segments)
            with subprocess.Popen(words(command), stdout=subprocess.DEVNULL) as scanner:
                while scanner.poll() is None:
                    if over.wait(0.02):
                        scanner.terminate()
                        return
            if scanner.returncode != 0:
                raise Failure(f"a scan of {table.name} has failed, with exit status {scanner.returncode}")

        return repeating(scan)


def forget_credentials() -> None:
    """The caller's clusters and accounts must not get the load."""
    for name in [name for name in os.environ if name.startswith("AWS_") or name == "DDB_HOME"]:
        del os.environ[name]
