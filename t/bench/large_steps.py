"""The steps of t/bench/large that use the large table.  Each gets a home that has it, and leaves it with the same tables."""
import contextlib
import json
import shutil
import time
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from statistics import median

from large_cluster import GETS, ITEM_BYTES, PATIENCE, PUTS, Cluster, Table, failures
from large_disk import cache, data_bytes, device_reads, evict, evicting, fio_rate, fio_reading, slow_disk
from large_report import NEIGHBOURS, Report
from large_system import MB, ROOT, Effort, Failure, Json, Unavailable, repeating, run, wait_for

SMALL = Table("small", 10_000)
QUIET = Table("quiet", 200)
WIDE = Table("wide", 200, 300_000, compressible=False)
QUIET_RATE = 200
WIDE_WRITERS = 128
SCAN_SEGMENTS = 4
FIO_DEPTH = 32
SLOW_CONNECTIONS = 64
MEMORY_MIN = 64 << 10  # the least that a node accepts


@dataclass
class Bench:
    folder: Path
    items: int
    memory: int  # bytes, of each node
    rounds: int
    seconds: float
    sustained: float
    connections: int
    report: Report
    rates: dict[str, float] = field(default_factory=dict)  # for later steps
    efforts: dict[str, Effort] = field(default_factory=dict)  # with the smaller table

    def measure(self, cluster: Cluster, table: Table, *options: object, seconds: float = 0) -> Json:
        result = cluster.bench(table, seconds or self.seconds, "--connections", self.connections, *options)
        self.report.count_failures(failures(result))
        return result

    def rate(self, cluster: Cluster, table: Table, *options: object, seconds: float = 0) -> float:
        return float(self.measure(cluster, table, *options, seconds=seconds)["throughput"])

    def note_rate(self, name: str, rate: float) -> None:
        self.rates[name] = rate
        self.report.figure(f"{name}, per second", rate)
        if f"RocksDB: {name}" in self.rates:
            self.report.figure("  as a fraction of RocksDB's rate", rate / self.rates[f"RocksDB: {name}"])

    @contextlib.contextmanager
    def scratch(self, name: str) -> Iterator[Path]:
        """A path that is free before the block and after it."""
        path = self.folder / name
        shutil.rmtree(path, ignore_errors=True)
        try:
            yield path
        finally:
            shutil.rmtree(path, ignore_errors=True)

    @contextlib.contextmanager
    def small_cluster(self) -> Iterator[Cluster]:
        """The small table has a cluster of its own, with the default memory, so that the large one does not slow it."""
        with self.scratch("small") as home, Cluster(home, 1) as cluster:
            cluster.load(SMALL)
            cluster.settle()
            yield cluster


def median_ratio(above: list[float], below: list[float]) -> float:
    return median(a / b for a, b in zip(above, below))


# --- gets ---

@dataclass
class Gets:
    rate: float
    p99_ms: float
    disk_reads: float  # for a get, as the following
    read_bytes: float
    node_cpu_us: float
    harness_cpu_us: float


def measure_gets(b: Bench, cluster: Cluster, table: Table, *options: object) -> Gets:
    def counters() -> list[float]:
        return [device_reads(cluster.home), cluster.node_io("read_bytes"), 1e6 * cluster.cpu("ddb-node"), 1e6 * time.process_time()]

    before = counters()
    result = b.measure(cluster, table, *GETS, *options)
    return Gets(result["throughput"], result["p99_us"] / 1000, *((now - then) / result["requests"] for now, then in zip(counters(), before)))


def note_gets(b: Bench, name: str, turns: list[Gets]) -> None:
    b.note_rate(name, median(t.rate for t in turns))
    b.report.figure("  p99, ms", median(t.p99_ms for t in turns))
    b.report.figure("  disk reads per 100 gets", 100 * median(t.disk_reads for t in turns))
    b.report.figure("  CPU time of the nodes per get, microseconds", median(t.node_cpu_us for t in turns))
    b.report.figure("  CPU time of the benchmark's eviction per get, microseconds", median(t.harness_cpu_us for t in turns))


def check_cold(turns: list[Gets]) -> None:
    if min(t.disk_reads for t in turns) < 0.5:
        raise Failure("most gets have not read the disk, so they were not cold; give more --items, or less --memory")


def warm_up(b: Bench, cluster: Cluster, table: Table) -> None:
    """Lets the node read its filters and indexes, and fill its cache."""
    b.measure(cluster, table, *GETS)


def cached(b: Bench, cluster: Cluster, table: Table) -> None:
    turns = []
    with cluster, b.small_cluster() as small:
        cluster.settle()
        cache(cluster.home)
        warm_up(b, cluster, table)
        for _ in range(b.rounds):
            few = measure_gets(b, small, SMALL)
            cache(cluster.home)  # some systems reclaim idle pages
            turns.append((few, measure_gets(b, cluster, table)))
    note_gets(b, "gets of a small table", [few for few, _ in turns])
    note_gets(b, "gets in the page cache", [many for _, many in turns])
    b.report.judge("cached", median(many.rate / few.rate for few, many in turns))


def cold(b: Bench, cluster: Cluster, table: Table) -> None:
    disk, turns = [], []
    with cluster:
        cluster.settle()
        if "gets in the page cache" not in b.rates:
            cache(cluster.home)
            warm_up(b, cluster, table)
            b.note_rate("gets in the page cache", median(b.rate(cluster, table, *GETS) for _ in range(b.rounds)))
        b.report.figure("fio, one read at a time: reads per second", fio_rate(cluster.home, 1, b.seconds))
        with evicting(cluster.home):
            warm_up(b, cluster, table)
            b.report.figure("gets not cached, one connection, per second", b.rate(cluster, table, *GETS, "--connections", 1))
            for _ in range(b.rounds):
                disk.append(fio_rate(cluster.home, FIO_DEPTH, b.seconds))
                turns.append(measure_gets(b, cluster, table))
    b.report.figure(f"fio, {FIO_DEPTH} at once: reads per second", median(disk))
    note_gets(b, "gets not cached", turns)
    check_cold(turns)
    b.report.judge("cold", median_ratio([t.rate for t in turns], [min(rate, b.rates["gets in the page cache"]) for rate in disk]))
    b.report.judge("cold bytes", median(t.read_bytes / min(t.disk_reads, 1) for t in turns) / 1024)


@contextlib.contextmanager
def on_slow_disk(b: Bench, cluster: Cluster, table: Table) -> Iterator[Cluster]:
    """A running copy of a stopped cluster.  A smaller table gets less memory, too."""
    with slow_disk(b.folder, 2 * data_bytes(cluster.home) + 4096 * MB) as disk:
        run("cp", "-a", cluster.home, disk / "home")
        with Cluster(disk / "home", cluster.replicas, "--memory", max(b.memory * table.items // b.items, MEMORY_MIN)) as copy:
            copy.settle()
            yield copy


def slow(b: Bench, cluster: Cluster, table: Table) -> None:
    with on_slow_disk(b, cluster, table) as copy, evicting(copy.home):
        for depth in (1, SLOW_CONNECTIONS):
            b.report.figure(f"fio, {depth} at once: reads per second", fio_rate(copy.home, depth, b.seconds))
        warm_up(b, copy, table)
        turns = [[measure_gets(b, copy, table, "--connections", n) for n in (1, SLOW_CONNECTIONS)] for _ in range(b.rounds)]
    note_gets(b, "one connection: gets", [one for one, _ in turns])
    note_gets(b, f"{SLOW_CONNECTIONS} connections: gets", [many for _, many in turns])
    check_cold([gets for turn in turns for gets in turn])
    b.report.judge("slow", median(many.rate / one.rate for one, many in turns))


def leaders(b: Bench, cluster: Cluster, table: Table) -> None:
    with on_slow_disk(b, cluster, table) as copy:
        copy.ddb("node", "balance", "off")  # autoadmin would move leaders away from a busy node
        wait_for("the cluster is healthy", lambda: is_complete(copy))
        before = copy.metric("ddb_node_elections_total"), copy.pids("ddb-node")
        with evicting(copy.home):
            turns = [measure_gets(b, copy, table, "--connections", SLOW_CONNECTIONS) for _ in range(b.rounds)]
            with copy.scanning(table, SCAN_SEGMENTS):
                b.measure(copy, table, "--workload", "a", "--consistent", "--update", seconds=b.rounds * b.seconds)
        if copy.pids("ddb-node") != before[1]:
            raise Failure("a node has restarted")
        note_gets(b, f"{SLOW_CONNECTIONS} connections: gets", turns)
        check_cold(turns)
        b.report.judge("leaders", round(copy.metric("ddb_node_elections_total") - before[0]))


# --- a quiet table ---

def quiet_round(b: Bench, cluster: Cluster, table: Table) -> dict[str, float]:
    """The p99 in ms beside each neighbour, and what the neighbours achieve."""
    figures: dict[str, float] = {}

    def measure(neighbour: str, *kinds: str) -> None:
        for kind in kinds:
            result = b.measure(cluster, QUIET, *(GETS if kind == "gets" else PUTS), "--rate", QUIET_RATE, "--warmup", "1s", seconds=2 * b.seconds)
            figures[f"{kind} beside {neighbour}"] = result["p99_us"] / 1000

    def beside_flood(neighbour: str, flooded: Table, options: tuple[object, ...], *kinds: str) -> None:
        with cluster.flooding(flooded, *options) as flood:
            measure(neighbour, *kinds)
        figures[f"{neighbour}: requests per second"] = flood["throughput"]
        if flooded == WIDE:
            figures[f"{neighbour}: requests that failed"] = failures(flood)
        else:
            b.report.count_failures(failures(flood))

    gets = (*GETS, "--connections", b.connections)
    beside_flood("a cached flood", SMALL, gets, "gets", "puts")
    with evicting(cluster.home):
        beside_flood("cold gets", table, gets, "gets")
        began, before = time.monotonic(), cluster.node_io("read_bytes")
        with cluster.scanning(table, SCAN_SEGMENTS):
            measure("a cold scan", "gets")
        figures["a cold scan: MB read from disk per second"] = (cluster.node_io("read_bytes") - before) / MB / (time.monotonic() - began)
    # A virtual disk takes CPU from the machine.  This shows what the same reads cost when ddb has no part in them.
    with contextlib.suppress(Unavailable), fio_reading(cluster.home, FIO_DEPTH, figures["cold gets: requests per second"]):
        beside_flood("a cached flood and fio", SMALL, gets, "gets")
    beside_flood("large writers", WIDE, (*PUTS, "--connections", WIDE_WRITERS), "gets", "puts")
    return figures


def quiet(b: Bench, cluster: Cluster, table: Table) -> None:
    rounds = []
    with cluster:
        for other in (QUIET, SMALL, WIDE):
            cluster.load(other)
        cluster.flush()
        warm_up(b, cluster, table)
        for _ in range(b.rounds):
            b.measure(cluster, QUIET, *GETS, seconds=0.2)
            rounds.append(quiet_round(b, cluster, table))
            cluster.settle()
        for other in (QUIET, SMALL, WIDE):
            cluster.ddb("drop", other.name, "--yes")
    for name in rounds[0]:
        b.report.figure(f"p99 of {name}, ms" if " beside " in name else name, median(r[name] for r in rounds))
    for name in NEIGHBOURS:
        b.report.judge(f"{cluster.replicas} {name}", median(r[name] / r[f"{name.split()[0]} beside a cached flood"] for r in rounds))


# --- overwrites ---

def overwrites(b: Bench, cluster: Cluster, table: Table) -> None:
    """Only the second half counts: in the first, L0 fills up and compaction owes little."""
    def small_rate() -> float:
        with b.small_cluster() as small:
            return b.rate(small, SMALL, *PUTS, seconds=max(b.sustained / 20, b.seconds))

    sizes: list[int] = []
    few = small_rate()
    with cluster:
        cluster.settle()
        with repeating(lambda over: sizes.append(data_bytes(cluster.home)) if not over.wait(1) else None):
            b.report.figure("overwrites in the first half, per second", b.rate(cluster, table, *PUTS, seconds=b.sustained / 2))
            before = cluster.node_io("wchar")  # not write_bytes, for the reason that t/bench/million.bash gives
            result = b.measure(cluster, table, *PUTS, seconds=b.sustained / 2)
            written = cluster.node_io("wchar") - before
    few = (few + small_rate()) / 2
    b.note_rate("overwrites", result["throughput"])
    b.report.figure("  p99, ms", result["p99_us"] / 1000)
    b.report.figure("  slowest request, ms", result["max_us"] / 1000)
    b.report.figure("  overwrites in the second half per 100 items of the table", 100 * result["requests"] / table.items)
    b.report.figure("  largest size on disk / size of the items", max([*sizes, data_bytes(cluster.home)]) / (table.items * ITEM_BYTES))
    b.report.figure("overwrites of a small table, per second", few)
    b.report.judge("overwrites", result["throughput"] / few)
    b.report.judge("written", written / (result["requests"] * ITEM_BYTES))


# --- operations, at two sizes ---

@contextlib.contextmanager
def operation(b: Bench, name: str, cluster: Cluster, table: Table) -> Iterator[None]:
    """Measures the block, which begins with no run in the page cache."""
    evict(cluster.home)
    with Effort() as effort:
        yield
        effort.sample()
    others = {program: mb for program, mb in effort.peak_mb.items() if program != "ddb-node"}
    largest = max(others, key=lambda program: others[program])
    b.report.figure(f"{name}, {table.items:,} items: seconds", effort.seconds)
    b.report.figure("  peak memory of a node, MB", effort.peak_mb["ddb-node"])
    b.report.figure(f"  peak memory of the largest other process, {largest}, MB", others[largest])
    if table.items < b.items:
        b.efforts[name] = effort
    elif name in b.efforts:
        before = b.efforts[name]
        b.report.judge(f"{name} time", effort.seconds / before.seconds)
        b.report.judge(f"{name} peak memory", max(effort.peak_mb.values()) / max(before.peak_mb.values()))


def restart(b: Bench, cluster: Cluster, table: Table) -> None:
    with contextlib.ExitStack() as stack, operation(b, "restart", cluster, table):
        stack.enter_context(cluster)
        cluster.ddb("get", table.name, "user000000000000")


def item_count(cluster: Cluster, name: str) -> int:
    return int(json.loads(cluster.ddb("call", "DescribeTable", json.dumps({"TableName": name})))["Table"]["ItemCount"])


def backup(b: Bench, cluster: Cluster, table: Table) -> None:
    restored = replace(table, name="restored")
    with cluster, contextlib.ExitStack() as stack:
        if restored.name in cluster.ddb("tables").split():  # of a run that was interrupted
            cluster.ddb("drop", restored.name, "--yes")
        cluster.settle()
        with operation(b, "backup", cluster, table):
            arn = cluster.ddb("backup", table.name, *PATIENCE).strip()
        stack.callback(cluster.ddb, "backup", "--delete", arn)
        b.report.figure("  MB in the archive", int(run("du", "-sb", cluster.home / "archive").split()[0]) / MB)
        with operation(b, "restore", cluster, table):
            cluster.ddb("restore", arn, "--as", restored.name, *PATIENCE)
        stack.callback(cluster.settle)
        stack.callback(cluster.ddb, "drop", restored.name, "--yes")
        wait_for("the restored table has all items", lambda: item_count(cluster, restored.name) == table.items, 120)
        if b.measure(cluster, restored, *GETS, "--verify", seconds=1)["wrong"]:
            raise Failure("the restored table has wrong items")


def scrub(b: Bench, cluster: Cluster, table: Table) -> None:
    with cluster:
        wait_for("the cluster is healthy", lambda: is_complete(cluster))
        cluster.settle()
        with operation(b, "scrub", cluster, table):
            run(ROOT / "bin/ddb-scrub", "run", "--home", cluster.home, "--level", "disk", "--limit-rate", "100G")


def is_complete(cluster: Cluster, lost: int = 0) -> bool:
    """Each partition has a leader, and three complete replicas that have caught up, none of them of the incarnation `lost`."""
    def is_whole(replicas: list[Json]) -> bool:
        return (sorted(r["role"] for r in replicas) == ["follower", "follower", "leader"]
                and len({r["applied"] for r in replicas}) == 1
                and all(r["up"] and r["incarnation"] != lost and r.get("voting", True) and "lacks" not in r for r in replicas))

    partitions = [partition for table in cluster.status().get("tables", []) for partition in table["partitions"]]
    return bool(partitions) and all(is_whole(partition["replicas"]) for partition in partitions)


def replace_node(b: Bench, cluster: Cluster, table: Table) -> None:
    with cluster:
        wait_for("the cluster is healthy", lambda: is_complete(cluster))
        cluster.settle()
        lost = next(node["incarnation"] for node in cluster.status()["nodes"] if node["name"] == "c")
    shutil.rmtree(cluster.home / "node-c")
    with contextlib.ExitStack() as stack, operation(b, "replacing a node", cluster, table):
        stack.enter_context(cluster)
        wait_for("node c has all its replicas again", lambda: is_complete(cluster, lost))
    b.report.figure("  size on disk of the new node / of another node", data_bytes(cluster.home / "node-c") / data_bytes(cluster.home / "node-a"))
