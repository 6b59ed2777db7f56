"""Compares what the product offers and restores with the model.  README lists the rules."""
import collections
from datetime import datetime, timedelta, timezone

from cluster import by_key
from shell import Failure, require, seconds, trace, wait_for

EPOCH = datetime.fromtimestamp(0, timezone.utc)
RESTORE_FAILURES = (1, 2, 4)
GOOD_RESULTS = ("recovered", "not needed", "made later")


def parse_time(text):
    return (datetime.fromisoformat(text.replace("Z", "+00:00")) - EPOCH) // timedelta(microseconds=1)


def api_time(number):
    return round(number * 1000) * 1000


def differences(found, expected):
    def version(items, key):
        return items[key].get("write", {}).get("N", "?") if key in items else "none"
    keys = sorted(key for key in found.keys() | expected.keys() if found.get(key) != expected.get(key))
    shown = ", ".join(f"{key} has write {version(found, key)}, not {version(expected, key)}" for key in keys[:5])
    return f"{len(keys)} of {len(expected)} items differ: {shown}"


class Judge:
    def __init__(self, history):
        self.history = history
        self.backups = {}  # ARN: (table, the states that it may have)
        self.counts = collections.Counter()

    def items(self, what, found, candidates):
        if found not in candidates:
            raise Failure(f"{what}: {differences(found, candidates[0])}")
        self.counts["items compared"] += len(found)

    def source(self, name, time):
        table = self.history.find(name, time)
        require(table, f"{name} is offered at {seconds(time)}, before it was created")
        require(not table.lost or time <= table.lost, f"{name} is offered at {seconds(time)}, after its cluster ended")
        return table

    def schema(self, cluster, name, table, items, streamed):
        described = cluster.ask("ddb", "desc", name, "--json")[0]
        described = described.get("Table", described)
        require(("GlobalSecondaryIndexes" in described) == table.indexed, f"{name} has other indexes than its source")
        require(described.get("StreamSpecification", {}).get("StreamEnabled", False) == streamed,
                f"{name} should have {'a' if streamed else 'no'} stream")
        if table.indexed:
            indexed = {key: item for key, item in items.items() if "shelf" in item}
            wait_for(f"the index of {name} has its items", lambda: cluster.items(name, "-i", "by-shelf") == indexed)
            self.counts["indexes compared"] += 1

    # --- a cluster in service ---

    def printed_time(self, cluster, name, time):
        printed = cluster.run("ddb-archive", "restore", name, "--to-time", seconds(time), "--offline", "--print")
        self.items(f"{name} at {seconds(time)}", by_key(printed.rows()), self.source(name, time).before_and_after(time))
        self.counts["times restored"] += 1

    def restored_time(self, cluster, name, time, target):
        """Returns the source and the items of the new table."""
        cluster.run("ddb", "restore", name, "--to-time", seconds(time), "--as", target)
        source, items = self.source(name, time + 999), cluster.items(target)
        candidates = source.before_and_after(time) + source.before_and_after(time + 999)  # the API has milliseconds
        self.items(f"{name} at {seconds(time)}", items, candidates)
        self.schema(cluster, target, source, items, False)
        self.counts["times restored"] += 1
        return source, items

    def restored_backup(self, cluster, arn, target, may_fail=False):
        """Returns the source and the items of the new table, or None if the restore has failed."""
        require(arn in self.backups, f"nobody has made the backup {arn}")
        if cluster.run("ddb", "restore", arn, "--as", target, allowed=(0,) + RESTORE_FAILURES * may_fail).code != 0:
            return None
        source, candidates = self.backups[arn]
        items = cluster.items(target)
        self.items(arn, items, candidates)
        self.backups[arn] = source, [items]
        self.schema(cluster, target, source, items, False)
        self.counts["backups restored"] += 1
        return source, items

    def healthy(self, cluster, between=lambda: None):
        """A killed agent is a problem for a moment, but a loss stays one until it is acknowledged."""
        seen = set()

        def is_healthy():
            between()
            status = cluster.run("ddb", "status", "--json", allowed=(0, 1), quiet=True)
            verdict = status.rows()[0].get("verdict")
            if status.code != 0 and verdict not in seen:
                trace(f"      status: {verdict}")
                seen.add(verdict)
            return status.code == 0
        wait_for("status is healthy", is_healthy)
        self.counts["healthy statuses"] += 1

    # --- a recovery ---

    def recovered_tables(self, cluster, result):
        """Returns the source, the time and the items of each table that recover has created."""
        rows = result.rows()
        for row in rows:
            trace(f"      {row['table']}: {row['result']}, {row['state']}, {row['source']} {row['time'] or ''}")
        self.counts[f"recoveries with exit status {result.code}"] += 1
        if result.code == 0:
            require(all(row["result"] in GOOD_RESULTS for row in rows), "recover has exited with 0 despite a loss")
        else:
            require(result.err, "recover has not said what is wrong")
        recovered, sides = {}, collections.defaultdict(lambda: {0, 1})
        for row in (row for row in rows if row["result"].startswith("recovered")):
            name, time = row["as"], parse_time(row["time"])
            source, items = self.source(row["table"], time), cluster.items(name)
            candidates = source.before_and_after(time)
            self.items(f"{name}, recovered to {seconds(time)}", items, candidates)
            sides[time] &= {side for side in (0, 1) if candidates[side] == items}
            require(sides[time], f"a transaction at {seconds(time)} is in some of its tables, but not in all")
            self.schema(cluster, name, source, items, source.streamed and name == row["table"])
            recovered[name] = source, time, items
            self.counts["tables recovered"] += 1
        names = cluster.run("ddb", "tables", quiet=True).out.split()
        require(sorted(names) == sorted(recovered), f"recover has listed {sorted(recovered)}, but created {names}")
        return recovered

    def recovery(self, cluster, archive, kit, result):
        """result: the command recover, which has read this archive with this kit."""
        rows, has_keys = result.rows(), archive.keys <= kit.keys
        recovered = self.recovered_tables(cluster, result)
        if has_keys and archive.is_whole and archive.has_whole_past:
            require(result.code == 0, "recover has failed with a whole archive and a current kit")
        common = [parse_time(row["time"]) for row in rows if row["source"] == "common time"]
        is_current = archive.has_stored and (has_keys or result.code == 0)
        self.dropped_tables(archive, recovered, max([min(common, default=0), archive.flushed * is_current]))
        if is_current:
            self.stored_writes(archive, recovered)
        if is_current and result.code == 0:
            require(archive.users <= cluster.users(), f"some of these users are not recovered: {sorted(archive.users)}")
        if result.code == 0 and common:
            self.followed_tables(recovered, max(common))
        return recovered

    def recovery_to_time(self, cluster, archive, result, time, pruned):
        """pruned: earlier times may be gone."""
        recovered = self.recovered_tables(cluster, result)
        for name, (_, chosen, _) in recovered.items():
            require(chosen <= time, f"{name} is recovered to a time after {seconds(time)}")
        self.dropped_tables(archive, recovered, time)
        for table in self.history.tables:
            ends = table.dropped.begin if table.dropped else table.lost or time + 1
            if table.recovery_since and max(table.recovery_since, pruned) < time < ends:
                require(table.name in recovered, f"{table.name} had recovery at that time, but is not recovered")
                source, chosen, _ = recovered[table.name]
                require(source is table and not table.writes_between(chosen, time), f"{table.name} lacks writes")

    def dropped_tables(self, archive, recovered, time):
        for name, (source, _, _) in recovered.items():
            require(name == source.name, f"the dropped table {source.name} has come back as {name}")
            dropped = archive.dropped.get(source.family, time)
            require(dropped >= time, f"{name} has come back at {seconds(time)}, but was dropped by {seconds(dropped)}")

    def stored_writes(self, archive, recovered):
        for name, (table, stored) in archive.stored.items():
            require(name in recovered, f"{name} was archived by {seconds(stored)}, but is not recovered")
            source, time, _ = recovered[name]
            require(source.family == table.family, f"an earlier table of the name {name} has come back")
            lost = table.writes_between(time, stored)
            require(lost == 0, f"{name} lacks {lost} writes that were archived by {seconds(stored)}")

    def followed_tables(self, recovered, time):
        """Even an old copy has all tables whose recovery was on at its time.  It may know of a later drop."""
        for table in self.history.tables:
            if not table.dropped and table.recovery_since and table.recovery_since < time < (table.lost or time + 1):
                require(table.name in recovered, f"{table.name} had recovery at {seconds(time)}, but is not recovered")

    def inherited_backups(self, cluster, archive, kit, sample):
        """Returns (ARN, may fail) for some backups that the kit must be able to read, and for some other ones."""
        readable = [arn for arn, backup in archive.backups.items() if archive.has_stored and backup.keys <= kit.keys
                    and not backup.is_deleted and not backup.may_be_lost]
        wait_for(f"these backups are offered: {readable}", lambda: set(readable) <= set(cluster.backups()))
        others = [arn for arn in cluster.backups() if arn not in readable]
        return [(arn, False) for arn in sample(readable)] + [(arn, True) for arn in sample(others)]
