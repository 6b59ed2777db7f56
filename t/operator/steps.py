"""The operator.  Each step_* method is one thing that an operator or an application does."""
import json
import random
import time

from cluster import Cluster
from judge import Judge, api_time, parse_time
from model import Archive, Backup, History, Kit, Span, Table
from shell import kill, now, require, seconds, trace, wait_for

MAIN = "orders"  # it has an index, a stream and recovery, and is never dropped
NAMES = ["stock", "notes", "carts", "audit"]
KEYS = [f"k{n}" for n in range(60)]
WRITES_MEANWHILE_MAX = 40
DROP_NOTICED_US = 60 * 10**6  # without a final backup; the agent looks every 10 s, but the machine may be busy


class Operator:
    def __init__(self, work, place, seed):
        self.work, self.dice = work, random.Random(seed)
        self.history = History()
        self.judge = Judge(self.history)
        self.counts = self.judge.counts
        self.archive, self.mirror = Archive(place), None
        self.clusters, self.cluster, self.kits = [], None, []
        self.serial, self.users = 0, set()
        self.has_manifest = True
        self.pruned = 0  # when the last prune has ended
        self.recovered = 0  # when the last recovery has begun

    def begin(self):
        self.has_manifest = self.chance(0.7)
        self.cluster = self.new_cluster(*[] if self.has_manifest else ["--format-level", "10"])
        self.archive.cluster, self.archive.owned = self.cluster.id, {self.cluster.id}
        if self.chance(0.6):
            self.new_key()
        self.cluster.run("ddb", "config", "set", "archive", self.archive.place.setting)
        self.save_kit()
        self.create(MAIN, True, True)
        self.step_create()
        self.step_write()

    def chance(self, probability):
        return self.dice.random() < probability

    def sample(self, things, most=2):
        return self.dice.sample(things, min(most, len(things)))

    def unique(self, prefix):
        self.serial += 1
        return f"{prefix}{self.serial}"

    def new_cluster(self, *options):
        self.clusters.append(Cluster(self.work / f"home{len(self.clusters) + 1}"))
        trace(f"    a new cluster in {self.clusters[-1].home}")
        self.clusters[-1].up(*options)
        return self.clusters[-1]

    def any_table(self):
        return self.dice.choice(self.history.live())

    def is_followed(self, table):
        return table.recovery_since is not None or self.archive.place.follows_all_tables

    # --- tables and items ---

    def new_item(self, key):
        item = {"id": {"S": key}, "write": {"N": self.unique("")}}
        if self.chance(0.7):
            item["shelf"] = {"N": str(self.dice.randrange(5))}
        if self.chance(0.2):
            item["text"] = {"S": self.dice.randbytes(self.dice.choice([10, 300, 10000])).hex()}
        return item

    def write(self):
        """A put, a delete, or a transaction across tables."""
        changes, actions = {}, []
        for _ in range(self.dice.choice([1, 1, 1, 3, 25])):
            key = self.dice.choice(KEYS)
            changes.setdefault(self.any_table(), {})[key] = self.new_item(key) if self.chance(0.8) else None
        for table, items in changes.items():
            actions += [{"put": table.name, "item": item} if item else {"delete": table.name, "key": {"id": {"S": key}}}
                        for key, item in items.items()]
        begin, first = now(), actions[0]
        if len(actions) > 1:
            self.cluster.run("ddb", "transact", "--typed", stdin="\n".join(map(json.dumps, actions)), quiet=True)
        elif "put" in first:
            self.cluster.run("ddb", "put", first["put"], "--typed", json.dumps(first["item"]), quiet=True)
        else:
            self.cluster.run("ddb", "del", first["delete"], first["key"]["id"]["S"], quiet=True)
        span = Span(begin, now())
        for table, items in changes.items():
            table.change(span, items)
        self.counts["transactions" if len(actions) > 1 else "single writes"] += 1

    def write_until_end(self, command, allowed=(0,)):
        """The number of these writes depends on the machine, so they do not use the step's dice."""
        dice, self.dice = self.dice, random.Random(self.dice.random())
        for _ in range(WRITES_MEANWHILE_MAX):
            if not command.has_ended():
                self.write()
        self.dice = dice
        return command.wait(allowed)

    def run(self, *words, allowed=(0,)):
        """Runs a command, in half of all cases under load."""
        command = self.cluster.start(*words)
        return self.write_until_end(command, allowed) if self.chance(0.5) else command.wait(allowed)

    def step_write(self):
        for _ in range(self.dice.randint(2, 10)):
            self.write()

    def create(self, name, featured, recovery):
        def key(attribute):
            return [{"AttributeName": attribute, "KeyType": "HASH"}]
        schema = {"TableName": name, "BillingMode": "PAY_PER_REQUEST", "KeySchema": key("id"),
                  "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}
        if featured:
            schema["AttributeDefinitions"].append({"AttributeName": "shelf", "AttributeType": "N"})
            schema["StreamSpecification"] = {"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"}
            schema["GlobalSecondaryIndexes"] = [
                {"IndexName": "by-shelf", "KeySchema": key("shelf"), "Projection": {"ProjectionType": "ALL"}}]
        begin = now()
        self.cluster.run("ddb", "create", name, "-", stdin=json.dumps(schema))
        table = Table(name, Span(begin, now()), {}, featured, featured)
        self.history.tables.append(table)
        if recovery:
            self.turn_recovery_on(table)

    def turn_recovery_on(self, table):
        self.cluster.run("ddb", "recovery", table.name, "on")
        self.await_recovery(table)

    def await_recovery(self, table):
        table.had_recovery = True
        self.cluster.run("ddb-archive", "push", table.name)
        table.recovery_since = now()
        self.archive.stored[table.name] = table, 0

    def free_names(self):
        return [name for name in NAMES if name not in [table.name for table in self.history.live()]]

    def step_create(self):
        if not self.free_names():
            self.step_drop()
        self.create(self.dice.choice(self.free_names()), self.chance(0.3), self.chance(0.5))

    def step_recovery_on(self):
        for table in self.sample([table for table in self.history.live() if not table.recovery_since], 1):
            self.turn_recovery_on(table)

    def step_recovery_off(self):
        """The agent archives the table a last time, or else the next flush does."""
        for table in self.sample([t for t in self.history.live() if t.recovery_since and t.name != MAIN], 1):
            begin = now()
            self.cluster.run("ddb", "recovery", table.name, "off")
            table.recovery_since = None
            self.step_flush()
            self.note_stored(table, begin)

    def drop(self, table):
        known, begin = self.cluster.backups(), now()
        self.cluster.run("ddb", "drop", "--yes", table.name)
        table.dropped = Span(begin, now())
        self.archive.stored.pop(table.name, None)
        if self.has_manifest:  # an archive of format 1 may leave a drop open
            self.archive.dropped[table.family] = table.dropped.end + (0 if table.recovery_since else DROP_NOTICED_US)
        if table.recovery_since:
            final = [arn for arn in self.cluster.backups() if arn not in known and f"/{table.name}/" in arn]
            require(len(final) == 1, f"{table.name} has left {len(final)} final backups")
            self.note_backup(final[0], table, table.dropped)

    def step_drop(self):
        for table in self.sample([table for table in self.history.live() if table.name != MAIN], 1):
            self.drop(table)

    def step_split(self):
        split = self.run("ddb", "split", self.any_table().name, "--at", self.unique("cut"), allowed=(0, 1))
        # No partition begins at a key whose hash begins with a zero byte.
        require(split.code == 0 or "cannot be split at this key" in split.err, "the split has failed")
        self.counts["splits"] += split.code == 0

    # --- backups and restores ---

    def note_backup(self, arn, table, span):
        trace(f"      {arn}")
        self.judge.backups[arn] = table, table.during(span)
        self.archive.backups[arn] = Backup(self.cluster.id, self.archive.keys)

    def note_stored(self, table, time):
        """A table that is archived continuously is recovered to the common time, which only flush guarantees."""
        if not self.is_followed(table):
            self.archive.stored[table.name] = table, time

    def step_backup(self):
        table, begin = self.any_table(), now()
        self.note_backup(self.run("ddb", "backup", table.name).out.strip(), table, Span(begin, now()))
        self.note_stored(table, begin)

    def kept_backups(self):
        return [arn for arn, backup in self.archive.backups.items() if not backup.is_deleted and not backup.may_be_lost]

    def step_delete_backup(self):
        kept = self.kept_backups()
        if len(kept) > 1:
            arn = self.dice.choice(kept)
            self.cluster.run("ddb", "backup", "--delete", arn)
            self.archive.backups[arn].is_deleted = True
            require(arn not in self.cluster.backups(), f"{arn} is still offered")
            family = self.judge.backups[arn][0].family
            if self.archive.dropped.get(family, -1) >= self.archive.flushed:  # its final backup may be the only proof
                self.archive.dropped[family] += DROP_NOTICED_US

    def restore(self, action):
        """action(name) restores into a new table.  That table stays now and then, and is then one like any other."""
        name = self.dice.choice(self.free_names()) if self.free_names() else self.unique("restored")
        begin = now()
        restored = action(name)
        if restored:
            table = Table(name, Span(begin, now()), restored[1], restored[0].indexed, False)
            self.history.tables.append(table)
            if name not in NAMES or self.chance(0.8):
                self.drop(table)

    def check_backups(self, most):
        offered = self.cluster.backups()
        missing = set(self.kept_backups()) - set(offered)
        require(not missing, f"these backups are not offered: {missing}")
        for arn in self.sample(offered, most):
            doubtful = arn not in self.archive.backups or self.archive.backups[arn].may_be_lost
            self.restore(lambda name: self.restore_offered(self.cluster, arn, name, doubtful, True))

    def restore_offered(self, cluster, arn, name, may_fail, has_keys):
        """A backup in an incomplete copy may be offered until the agent has checked it."""
        restored = self.judge.restored_backup(cluster, arn, name, may_fail)
        if not restored and has_keys:
            wait_for(f"{arn} is withdrawn", lambda: arn not in cluster.backups())
            self.counts["lost backups withdrawn"] += 1
        return restored

    def step_restore_backup(self):
        self.check_backups(2)

    def periods(self, table):
        """The times that the API offers, as (first, last)."""
        offer = self.cluster.recovery(table.name)
        gaps = [api_time(gap[end]) for gap in offer.get("Gaps", []) for end in ("FromDateTime", "ToDateTime")]
        ends = [api_time(offer["EarliestRestorableDateTime"]), *gaps, api_time(offer["LatestRestorableDateTime"])]
        # Only a recovery leaves a gap.  It grows when prune deletes the new times, but not the inherited ones.
        require(not gaps or (gaps[-2] < table.recovery_since and gaps[-1] <= max(table.recovery_since, self.pruned)),
                f"{table.name} has a gap: {offer}")
        return [(first, last) for first, last in zip(ends[::2], ends[1::2]) if first <= last]

    def step_restore_time(self):
        table = self.dice.choice([table for table in self.history.live() if table.recovery_since])
        periods = self.periods(table)
        trace(f"      {table.name} offers " + ", ".join(f"{seconds(a)} to {seconds(b)}" for a, b in periods))
        first, last = self.dice.choice(periods)
        moment = self.dice.choice([first, last, self.dice.randint(first, last) // 1000 * 1000])
        self.restore(lambda name: self.judge.restored_time(self.cluster, table.name, moment, name))
        for row in self.sample(self.cluster.ask("ddb-archive", "list", "--json"), 3):
            if row["from"] and row["to"]:
                first, last = parse_time(row["from"]), parse_time(row["to"])
                for moment in sorted({first, last, self.dice.randint(first, last)}):
                    self.judge.printed_time(self.cluster, row["table"], moment)

    # --- routine jobs ---

    def step_snapshot(self):
        table, begin = self.any_table(), now()
        if self.chance(0.3):
            self.run("ddb-archive", "snapshot", "--old-keys")
        else:
            self.run("ddb-archive", self.dice.choice(["snapshot", "snapshot", "push"]), table.name)
            self.note_stored(table, begin)

    def note_flushed(self, time):
        self.archive.dropped = {family: min(noticed, now()) for family, noticed in self.archive.dropped.items()}
        self.archive.flushed, self.archive.users = now() + 1, frozenset(self.users)
        self.archive.stored |= {table.name: (table, time) for table in self.history.live() if self.is_followed(table)}

    def step_flush(self):
        begin = now()
        self.run("ddb-archive", "flush")
        self.note_flushed(begin)

    def when_free(self, *words, allowed=(0,)):
        """Exit status 6 means that the agent is doing the same."""
        def attempt():
            result = self.run("ddb-archive", *words, allowed=allowed + (6,))
            return result.code != 6 and result
        return wait_for(f"{words[0]} may run", attempt)

    def step_prune(self):
        keep_ms = self.dice.choice([1, 1, 2000, 10000])
        main = self.history.find(MAIN, now())
        earliest = self.periods(main)[-1][0]
        self.when_free("prune", "--keep-within", f"{keep_ms}ms", allowed=self.statuses_of_checks())
        self.pruned = now()
        require(self.periods(main)[-1][0] <= max(earliest, now() - keep_ms * 1000), "prune has deleted recent times")
        for name, text in self.sample(sorted(self.archive.foreign.items()), 3):
            require(self.archive.place.get(name) == text, f"the foreign file {name} is gone")

    def statuses_of_checks(self):
        return (0,) if self.archive.has_whole_past else (0, 1)

    def step_verify(self):
        words = self.dice.choice([["verify"], ["verify"], ["verify", "--quick"], ["drill"], ["mend", "--backups"]])
        self.when_free(*words, allowed=self.statuses_of_checks() if words != ["drill"] else (0,))

    def step_status(self):
        def acknowledge():
            if not self.archive.has_whole_past:
                self.cluster.run("ddb-archive", "acknowledge", allowed=(0, 1), quiet=True)
        self.judge.healthy(self.cluster, acknowledge)

    def step_upgrade(self):
        """Only an archive with a manifest may be copied freely.  The first commit after the upgrade converts it."""
        if not self.has_manifest:
            self.run("ddb", "upgrade", "finish")
            self.has_manifest = True
            self.step_flush()
            self.counts["upgrades"] += 1

    def step_user(self):
        name = self.unique("user")
        self.cluster.run("ddb", "user", "create", name)
        self.users.add(name)

    def step_take_over(self):
        for folder in self.sample(self.archive.predecessors, 1):
            self.cluster.run("ddb-archive", "take-over", "--cluster", folder, *["--force"] * self.chance(0.5))
            self.archive.predecessors.remove(folder)
            self.archive.owned.add(folder)
            self.counts["take-overs"] += 1

    # --- keys ---

    def new_key(self):
        self.cluster.run("ddb-archive", "key", "--quiet")
        self.archive.keys |= {self.unique("key")}

    def save_kit(self):
        path = self.work / f"{len(self.kits) + 1}.kit"
        self.cluster.run("ddb", "kit", "save", path, quiet=True)
        self.kits.append(Kit(path, self.archive.keys, self.archive.place.setting, self.cluster.id))
        trace(f"      {path.name} has {len(self.archive.keys)} keys")

    def step_rotate(self):
        self.new_key()
        self.save_kit()

    def note_rewrite(self):
        for backup in self.archive.backups.values():
            if backup.folder in self.archive.owned:
                backup.keys = self.archive.keys

    def step_rewrite(self):
        if self.archive.keys:
            self.note_rewrite()
            self.when_free("key", "--rewrite", allowed=(0, 3))
            self.counts["rewrites"] += 1

    # --- faults ---

    def pause(self):
        """Chooses the moment of a fault."""
        time.sleep(self.dice.choice([0.02, 0.1, 0.4]) * self.dice.random())

    def step_kill_agent(self):
        """Kills some of the agent's processes while they archive writes and make a backup."""
        table, begin = self.any_table(), now()
        self.write()
        arn = self.cluster.run("ddb", "backup", table.name, "--no-wait").out.strip()
        self.pause()
        word = self.dice.choice(["ddb-archive", "ddb-archive agent", "ddb-archive push", "ddb-archive backup"])
        for pid, line in self.cluster.processes().items():
            if word in line:
                trace(f"    $ kill -9 {pid}  # {line[line.index(word):][:24]}")
                kill(pid)
                self.counts["processes killed"] += 1
        self.write()
        self.step_status()
        wait_for(f"{arn} is available", lambda: arn in self.cluster.backups())
        self.note_backup(arn, table, Span(begin, now()))
        self.note_stored(table, begin)

    def step_kill_command(self):
        words = self.dice.choice([["prune", "--keep-within", "1ms"], ["snapshot", self.any_table().name]]
                                 + [["key", "--rewrite"]] * bool(self.archive.keys))
        if words[0] == "key":
            self.note_rewrite()
        command = self.cluster.start("ddb-archive", *words)
        self.pause()
        command.kill()
        self.counts["processes killed"] += command.wait(self.statuses_of_checks() + (3, 6, -9)).code == -9
        self.pruned = now()

    def stop(self):
        begin = now()
        if self.chance(0.5):
            self.cluster.run("ddb", "down")
            self.note_flushed(begin)
        else:
            self.step_write()
            self.pause()
            trace("    kill -9 of all processes")
            self.cluster.crash()

    def step_restart(self):
        self.stop()
        self.cluster.up()
        self.step_status()
