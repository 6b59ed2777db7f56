"""The steps of t/bench/large that make their own data."""
import json
import os
import re

from large_cluster import ITEM_BYTES, Cluster
from large_disk import cache, data_bytes, device_reads, evicting
from large_items import Queue, orders
from large_report import QUEUE_DELETES
from large_steps import FIO_DEPTH, Bench
from large_system import ROOT, TOOLS, Failure, Unavailable, need, proc_field, run, wait_for

FULL_ITEMS = 10_000_000  # with fewer, all numbers of items shrink alike
ORDERS = 200_000
KEY_BYTES = 16
SIMULATION = TOOLS / "unit/ddb-node/store/compaction_plan_random"


def scaled(b: Bench, count: int) -> int:
    return max(count * min(b.items, FULL_ITEMS) // FULL_ITEMS, 100)


def rocksdb(b: Bench) -> None:
    need("db_bench", "rocksdb-tools")

    def db_bench(benchmarks: str, *options: str) -> tuple[float, float, float]:
        """Operations a second, and the bytes read and written for one.  A process counts the I/O of its ended children as its own."""
        before = [proc_field(os.getpid(), "io", field) for field in ("read_bytes", "wchar")]
        report = run("db_bench", f"--db={db}", f"--benchmarks={benchmarks}", f"--num={b.items}", f"--key_size={KEY_BYTES}",
                     f"--value_size={ITEM_BYTES - KEY_BYTES}", "--compression_type=lz4", "--compression_ratio=0.5", f"--cache_size={b.memory}",
                     "--cache_index_and_filter_blocks", "--partition_index_and_filters", "--bloom_bits=10",
                     "--level_compaction_dynamic_level_bytes", "--progress_reports=false", *options)
        found = re.search(r"(\d+) ops/sec [\d.]+ seconds (\d+) operations", report)
        if not found:
            raise Failure(f"db_bench has printed no rate: {report[-500:]}")
        read, written = (proc_field(os.getpid(), "io", field) - then for field, then in zip(("read_bytes", "wchar"), before))
        counts.append(int(found[2]))
        return float(found[1]), read / counts[-1], written / counts[-1]

    def timed(seconds: float) -> tuple[str, str]:
        return "--use_existing_db", f"--duration={max(round(seconds), 1)}"

    counts: list[int] = []
    with b.scratch("rocksdb") as db:
        db_bench("filluniquerandom,flush,waitforcompaction", "--disable_wal")
        b.report.figure("size on disk / size of the items", data_bytes(db) / (b.items * ITEM_BYTES))
        cache(db)
        b.note_rate("RocksDB: gets in the page cache", db_bench("readrandom", "--threads=1", *timed(b.rounds * b.seconds))[0])
        with evicting(db):
            before = device_reads(db)
            rate, read, _ = db_bench("readrandom", f"--threads={FIO_DEPTH}", *timed(b.rounds * b.seconds))
            share = (device_reads(db) - before) / counts[-1]
        b.note_rate("RocksDB: gets not cached", rate)
        b.report.figure("  disk reads per 100 gets", 100 * share)
        b.report.figure("  KB read per get", read / 1024)
        rate, _, written = db_bench("overwrite", *timed(b.sustained / 2))
        b.note_rate("RocksDB: overwrites", rate)
        b.report.figure("  bytes written to files per byte overwritten", written / ITEM_BYTES)


def order_runs(b: Bench) -> None:
    count = max(scaled(b, ORDERS), ORDERS // 10)
    with b.scratch("orders") as folder:
        folder.mkdir()
        with (folder / "orders.json").open("w") as file:
            file.writelines(f"{json.dumps(order)}\n" for order in orders(count))
        with Cluster(folder / "home", 1, "--memory", b.memory) as cluster:
            def partitions_sum(member: str) -> int:
                return sum(p[member] for t in cluster.status().get("tables", []) if t["name"] == "orders" for p in t["partitions"])

            cluster.ddb("create", "orders", "--key", "customer", "--sort", "order")
            cluster.ddb("load", "orders", folder / "orders.json")
            cluster.flush()
            wait_for("the table has all orders", lambda: partitions_sum("items") == count, 120)
            size = partitions_sum("bytes")
        b.report.figure(f"{count:,} orders: bytes per item", size / count)
        b.report.judge("orders", data_bytes(cluster.home) / size)


def queue(b: Bench) -> None:
    for place, deletes in enumerate(scaled(b, count) for count in QUEUE_DELETES):
        with b.scratch("queue") as home, Cluster(home, 3, "--memory", b.memory) as cluster:
            cluster.ddb("create", "jobs", "--key", "queue", "--sort", "job:N")
            jobs = Queue(cluster.port, "jobs")
            jobs.put(deletes + 1)
            cluster.settle()
            before, _ = jobs.poll_head(0, b.seconds)
            jobs.delete(deletes)
            after, longest = jobs.poll_head(deletes, b.seconds)
        b.report.figure(f"head of a queue of {deletes:,} jobs, ms", before)
        b.report.figure("  after the jobs are deleted, ms", after)
        b.report.figure("  slowest read after the jobs are deleted, ms", longest)
        b.report.judge(f"queue {place}", after / before, f"time to read the head of a queue after {deletes:,} deletes / before")


def simulation(b: Bench) -> None:
    if not SIMULATION.exists():
        raise Unavailable(f"needs `make {SIMULATION.relative_to(ROOT)}`")
    found = dict(re.findall(r"^# (\d+) GB, overwrites +written +([\d.]+)", run(SIMULATION, "overwrites"), re.MULTILINE))
    if "1024" not in found:
        raise Failure(f"{SIMULATION} has printed no figure for 1024 GB")
    for gb, written in found.items():
        b.report.figure(f"{gb} GB: bytes written to files per byte overwritten", float(written))
    b.report.judge("simulated", float(found["1024"]))
