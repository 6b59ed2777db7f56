"""The targets of t/bench/large, and the figures of one run."""
import json
from dataclasses import dataclass

from large_system import Json, say

SIZES_APART = 4  # the whole table has so many times the items of the smaller one
GROWTH_MAX = 1.1 * SIZES_APART  # a tenth is for noise
QUEUE_DELETES = (50_000, 200_000, 1_000_000)
NEIGHBOURS = ("gets beside cold gets", "gets beside a cold scan", "gets beside large writers", "puts beside large writers")
OPERATIONS = {"restart": "restart", "backup": "backup", "restore": "backup", "scrub": "scrub", "replacing a node": "replace"}  # their steps


@dataclass(frozen=True)
class Target:
    step: str
    what: str
    relation: str
    wanted: float

    def is_met(self, value: float) -> bool:
        return value >= self.wanted if self.relation == ">=" else value <= self.wanted


TARGETS = {
    "cached": Target("cached", "rate of gets from the page cache / rate on a small table", ">=", 0.7),
    "cold": Target("cold", "rate of gets from disk / the lower of the rate from the page cache and fio's rate", ">=", 0.5),
    "cold bytes": Target("cold", "KB read per get that reads the disk", "<=", 16),
    "slow": Target("slow", "rate of gets on the slow disk with 64 connections / with one", ">=", 20),
    "leaders": Target("leaders", "elections on the slow disk, with three replicas", "<=", 0),
    **{f"{replicas} {neighbour}": Target(step, f"{name}: p99 of quiet {neighbour} / beside a cached flood", "<=", 2)
       for replicas, step, name in ((1, "quiet", "one replica"), (3, "quiet-three", "three replicas")) for neighbour in NEIGHBOURS},
    **{f"queue {place}": Target("queue", f"time to read the head of a queue after {name} deletes / before", "<=", 2)
       for place, name in enumerate(("the fewest", "more", "the most"))},
    "orders": Target("orders", "size of a table of orders on disk / size of its items", "<=", 0.7),
    "overwrites": Target("overwrites", "rate of sustained overwrites / rate on a small table", ">=", 0.6),
    "written": Target("overwrites", "bytes written to files per byte overwritten", "<=", 8),
    "simulated": Target("simulation", "bytes written to files per byte overwritten, simulated at 1 TB", "<=", 15),
    **{f"{operation} {measure}": Target(step, f"{operation}: {measure} with {SIZES_APART} times the items / with the smaller table", "<=", GROWTH_MAX)
       for operation, step in OPERATIONS.items() for measure in ("time", "peak memory")},
    "failed": Target("", "requests that failed, not counting those of the large writers", "<=", 0),
}


def number(value: float) -> str:
    return f"{value:,.0f}" if abs(value) >= 100 or isinstance(value, int) else f"{value:.1f}" if abs(value) >= 10 else f"{value:.2f}"


class Report:
    def __init__(self, steps: list[str]) -> None:
        self.targets = {key: target for key, target in TARGETS.items() if target.step in ("", *steps)}
        self.values: dict[str, float] = {}  # of targets
        self.figures: list[Json] = []
        self.step = ""

    def judge(self, key: str, value: float, what: str = "") -> None:
        """what replaces the target's text."""
        target = self.targets[key]
        self.targets[key] = target = Target(target.step, what or target.what, target.relation, target.wanted)
        self.values[key] = value
        say(f"{target.what}: {number(value)}; wanted {target.relation} {target.wanted:g}")

    def figure(self, what: str, value: float) -> None:
        self.figures.append({"step": self.step, "what": what, "value": value})
        say(f"{self.step}: {what}: {number(value)}")

    def count_failures(self, count: int) -> None:
        self.values["failed"] = self.values.get("failed", 0) + count
        if count:
            say(f"{self.step}: {count} requests have failed")

    def verdict(self, key: str) -> str:
        return "-" if key not in self.values else "PASS" if self.targets[key].is_met(self.values[key]) else "FAIL"

    def json_lines(self) -> str:
        targets = [{"what": t.what, "relation": t.relation, "wanted": round(t.wanted, 2), "value": self.values.get(key)}
                   for key, t in self.targets.items()]
        return "\n".join(map(json.dumps, targets + self.figures))

    def text(self) -> str:
        width = max([len(t.what) for t in self.targets.values()] + [len(f["what"]) + 13 for f in self.figures])
        lines = [f"{f['step']:12} {f['what']:{width - 13}} {number(f['value']):>21}" for f in self.figures]
        lines += ["", f"{'':{width}} {'wanted':>8} {'is':>12}"]
        for key, t in self.targets.items():
            value = number(self.values[key]) if key in self.values else "not measured"
            lines.append(f"{t.what:{width}} {f'{t.relation} {t.wanted:g}':>8} {value:>12}  {self.verdict(key)}")
        return "\n".join(lines)
