"""The steps that copy the archive, and recover from it or from a copy."""
import dataclasses
import re

from model import Archive, Backup, Span, Table
from shell import now, require, seconds, trace
from steps import MAIN, Operator

RECOVER_STATUSES = (0, 1, 2, 3, 5, 8)
FOREIGN = ["README", "{folder}/.DS_Store", "{folder}/commit/notes.txt", "{folder}/t/index.html", "{name}.bak",
           "{name} (conflicted copy)", "lost+found/#1234", "0123456789abcdef0123456789abcdef/README"]


def newest_commits(names):
    """The names of commits count down; see ddb-archive(5)."""
    commits = sorted((name for name in names if re.fullmatch(r"\w{32}/commit/[0-9a-f]{16}", name)), reverse=True)
    return set({name[:32]: name for name in commits}.values())


def plan_of(result):
    return [(row["table"], row["time"]) for row in result.rows()]


class DisasterOperator(Operator):

    # --- copies ---

    def new_place(self):
        return self.archive.place.sibling(self.unique("copy"))

    def copy(self, archive, place, deletions=True):
        """Only a copy of an archive that nobody writes is sure to be whole."""
        twin, is_written = archive.copied_to(place), archive is self.archive and bool(self.cluster.processes())
        command = archive.place.start_copy(place, deletions)
        if is_written:
            twin.is_whole = False
            if self.chance(0.5):
                self.write_until_end(command, place.COPY_STATUSES)
                return twin
        command.wait(place.COPY_STATUSES if is_written else (0,))
        return twin

    def step_copy(self):
        """Makes or renews the second copy."""
        self.step_upgrade()
        place = self.mirror.place if self.mirror else self.new_place()
        deletions, how = self.chance(0.5), self.dice.choice(["running", "running", "pruned", "stopped"])
        self.counts[f"copies, {how}"] += 1
        if how == "stopped":
            self.stop()
        prune = self.cluster.start("ddb-archive", "prune", "--keep-within", "1ms") if how == "pruned" else None
        self.mirror = self.copy(self.archive, place, deletions)
        if prune:
            prune.wait(self.statuses_of_checks() + (6,))
            self.pruned, self.mirror.has_stored = now(), False
        if how == "stopped":
            self.cluster.up()
            self.when_free("verify", *place.options, allowed=self.statuses_of_checks())
            self.step_status()
        if self.chance(0.5):
            self.add_foreign_files(self.mirror)

    def add_foreign_files(self, archive):
        names = [name for name in archive.place.names() if name.startswith(archive.cluster)]
        for pattern in self.sample(FOREIGN, 3):
            name = pattern.format(folder=archive.cluster, name=self.dice.choice(names))
            trace(f"      a foreign file: {name}")
            archive.foreign[name] = self.unique("not ddb's ")
            archive.place.put(name, archive.foreign[name])
            self.counts["foreign files"] += 1

    def copy_in_part(self, archive):
        """Returns the copy, and whether it has the newest manifests."""
        names, how = archive.place.names(), self.dice.choice(["at random", "by name", "backwards", "by age", "of data"])
        data = [name for name in names if "/commit/" not in name]
        cut = len(names) - self.dice.randint(1, max(1, len(names) // self.dice.choice([2, 10])))
        missing = {"at random": self.sample(names, len(names) - cut), "by name": sorted(names)[cut:],
                   "backwards": sorted(names, reverse=True)[cut:], "by age": names[cut:],
                   "of data": self.sample(data[-20:], self.dice.randint(1, 4))}[how]
        trace(f"      the copy lacks {len(missing)} of {len(names)} files, chosen {how}")
        twin = archive.copied_to(self.new_place())
        archive.place.copy_only(twin.place, sorted(set(names) - set(missing)))
        twin.is_whole = twin.has_whole_past = twin.has_stored = False
        twin.foreign = {name: text for name, text in twin.foreign.items() if name not in missing}
        self.counts["copies in part"] += 1
        return twin, not newest_commits(names) & set(missing)

    # --- recoveries ---

    def recover(self, archive, kit, reference=None):
        """Follows "All hosts are lost" in ddb-operate(7).  reference: a copy with the same manifests and more objects.

        Returns the new cluster, the exit status, and the tables.
        """
        cluster = self.new_cluster()
        if archive.keys and (not kit.keys or kit.setting != archive.place.setting):
            cluster.run("ddb-archive", "key", "--quiet")
        if kit.setting != archive.place.setting:
            cluster.run("ddb", "config", "set", "archive", archive.place.setting)
        cluster.run("ddb", "kit", "load", kit.path, quiet=True)
        trace(f"      {kit.path.name} is loaded; it lacks {len(archive.keys - kit.keys)} keys")
        self.counts["recoveries with an older kit"] += not archive.keys <= kit.keys
        plan = cluster.run("ddb-archive", "recover", "--json", "--dry-run", *reference.place.options,
                           allowed=RECOVER_STATUSES, quiet=True) if reference else None
        result = cluster.run("ddb-archive", "recover", "--json", allowed=RECOVER_STATUSES)
        if result.code == 2:  # it cannot read all folders, so it does not know which is the last
            require(not archive.keys <= kit.keys or not archive.has_whole_past, "recover asks for --cluster needlessly")
            named = archive.cluster if archive.keys <= kit.keys else kit.cluster
            result = cluster.run("ddb-archive", "recover", "--json", "--cluster", named, allowed=RECOVER_STATUSES)
            if named != archive.cluster:
                archive = dataclasses.replace(archive, stored={}, flushed=0)
        recovered = self.judge.recovery(cluster, archive, kit, result)
        if plan and plan.code == 0 and result.code == 0:
            require(plan_of(result) == plan_of(plan), f"no exit status 3, but the manifest has {plan_of(plan)}")
        return cluster, result.code, recovered

    def rehearse(self, archive, kit, reference=None):
        """Recovers on a spare machine, tries the backups, and deletes that cluster's folder."""
        cluster, code, recovered = self.recover(archive, kit, reference)
        has_keys = archive.keys <= kit.keys
        if not recovered:
            cluster.run("ddb-archive", "adopt", allowed=RECOVER_STATUSES)
        if recovered or archive.has_stored:
            for arn, may_fail in self.judge.inherited_backups(cluster, archive, kit, lambda arns: self.sample(arns, 3)):
                restored = self.restore_offered(cluster, arn, self.unique("restored"), may_fail, has_keys)
                self.counts["backups restored with an older kit"] += bool(restored) and not has_keys
        cluster.crash()
        archive.place.remove(cluster.id)

    def any_copy(self):
        """Returns a copy that nobody writes, and another one that is its reference, or None."""
        source = self.mirror if self.mirror and self.chance(0.6) else self.copy(self.archive, self.new_place())
        if self.chance(0.5):
            return source, None
        part, has_manifests = self.copy_in_part(source)
        return part, source if has_manifests else None

    def step_rehearse_kit(self):
        """An older kit, if possible one that has lost a key and can still read a backup."""
        backups = [self.archive.backups[arn] for arn in self.kept_backups()]
        older = [kit for kit in self.kits if not self.archive.keys <= kit.keys]
        useful = [kit for kit in older if any(backup.keys <= kit.keys for backup in backups)]
        if older:
            self.step_upgrade()  # in format 1, a kit must be able to read the definitions of all tables
        self.rehearse(self.archive, self.dice.choice(useful or older or self.kits))

    def step_rehearse_copy(self):
        self.step_upgrade()
        archive, reference = self.any_copy()
        self.rehearse(archive, self.kits[-1] if self.chance(0.8) else self.dice.choice(self.kits), reference)

    def recover_read_only(self, *options):
        """Follows "Rehearsing a disaster" in ddb-operate(7).  Returns the spare cluster, and the command."""
        self.step_flush()
        cluster = self.new_cluster()
        if self.archive.keys:
            cluster.run("ddb-archive", "key", "--add", self.cluster.home / "archive.key", quiet=True)
        return cluster, cluster.run("ddb-archive", "recover", "--json", *self.archive.place.options, *options,
                                    allowed=(0, 3))

    def step_rehearse_time(self):
        first, last = self.dice.choice(self.periods(self.history.find(MAIN, now())))
        time = self.dice.randint(min(first + 1000, last), last)
        cluster, result = self.recover_read_only("--to-time", seconds(time))
        pruned = self.pruned if self.archive.has_whole_past else max(self.pruned, self.recovered)
        self.judge.recovery_to_time(cluster, self.archive, result, time, pruned)
        cluster.crash()

    def step_rehearse_dropped(self):
        cluster, result = self.recover_read_only("--dropped", *["--apart"] * self.chance(0.5))
        self.judge.stored_writes(self.archive, self.judge.recovered_tables(cluster, result))
        cluster.crash()

    def abandon_recovery(self):
        """A cluster recovers only one table, and is lost as well."""
        cluster, begin, old = self.new_cluster(), now(), self.archive
        cluster.run("ddb", "kit", "load", self.kits[-1].path, quiet=True)
        result = cluster.run("ddb-archive", "recover", "--json", MAIN)
        source, _, items = self.judge.recovered_tables(cluster, result)[MAIN]
        table = Table(MAIN, Span(begin, now()), items, source.indexed, source.streamed, source.family)
        table.had_recovery = True
        self.history.tables.append(table)
        self.cluster, old.cluster, old.predecessors, old.owned = (
            cluster, cluster.id, old.predecessors + sorted(old.owned), {cluster.id})
        old.keys |= {self.unique("key")} if old.keys else set()
        self.save_kit()
        if self.chance(0.5):
            cluster.run("ddb", "down")
        cluster.crash()
        table.lost = now()
        self.counts["abandoned recoveries"] += 1

    def step_lose(self):
        """The cluster is lost, and its successor goes on."""
        self.step_upgrade()
        self.stop()
        for table in self.history.live():
            table.lost = now()
        if self.chance(0.2):
            self.abandon_recovery()
        lost = self.cluster
        archive, reference = self.any_copy() if self.chance(0.5) else (self.archive, None)
        own_kits = [kit for kit in self.kits if kit.cluster == archive.cluster]
        kit = self.kits[-1] if self.chance(0.7) else self.dice.choice(own_kits)
        begin = now()
        cluster, code, recovered = self.recover(archive, kit, reference)
        if not recovered or not self.has_adopted(cluster, archive):
            trace("      that attempt is given up")
            cluster.crash()
            archive.place.remove(cluster.id)
            archive, kit, begin = self.archive, self.kits[-1], now()
            cluster, code, recovered = self.recover(archive, kit)
        span = Span(begin, now())
        if not self.kits[-1].keys <= kit.keys:
            cluster.run("ddb-archive", "key", "--add", lost.home / "archive.key")
            cluster.run("ddb-archive", "adopt", "--cluster", archive.cluster,
                        allowed=(0,) if archive.is_whole else RECOVER_STATUSES)
        self.go_on(cluster, archive, recovered, span)

    def has_adopted(self, cluster, archive):
        """recover does not link a folder whose newest manifest is incomplete.  Status names each predecessor."""
        status = cluster.run("ddb", "status", "--json", allowed=(0, 1), quiet=True)
        return archive.has_stored or archive.cluster in status.out

    def go_on(self, cluster, old, recovered, span):
        """Makes the new cluster the operator's.  It archives beside the folders from which it has recovered."""
        if old is not self.archive:
            self.mirror = None
        whole = old.is_whole and old.has_whole_past
        keys = self.kits[-1].keys | {self.unique("key")} if self.kits[-1].keys else frozenset()
        self.cluster, self.recovered, self.users = cluster, span.begin, cluster.users()
        self.archive = Archive(old.place, cluster.id, {cluster.id}, old.predecessors + sorted(old.owned), keys,
                               dropped=old.dropped, foreign=old.foreign, has_whole_past=whole)
        for arn, backup in old.backups.items():
            if not backup.is_deleted:
                may_be_lost = backup.may_be_lost or not old.has_stored
                self.archive.backups[arn] = Backup(backup.folder, backup.keys, False, may_be_lost)
        for name, (source, time, items) in recovered.items():
            table = Table(name, span, items, source.indexed, source.streamed, source.family)
            self.history.tables.append(table)
            self.archive.dropped.pop(table.family, None)
            self.archive.stored[name] = table, 0
            has_recovery = cluster.recovery(name)["PointInTimeRecoveryStatus"] == "ENABLED"
            require(has_recovery or not (source.recovery_since and source.recovery_since < time),
                    f"{name} has lost its point-in-time recovery")
            require(source.had_recovery or not has_recovery, f"{name} has got point-in-time recovery")
            if has_recovery:
                self.await_recovery(table)
            elif name == MAIN:
                self.turn_recovery_on(table)
        if MAIN not in recovered:
            self.create(MAIN, True, True)
        self.save_kit()
        self.counts["successors"] += 1

    def finish(self):
        """Checks all that is still offered."""
        if not self.kept_backups():  # an incomplete copy may have lost them all
            self.step_backup()
        self.check_backups(8)
        self.step_restore_time()
        self.when_free("verify", allowed=self.statuses_of_checks())
        self.step_status()
        for table in self.history.live():
            self.judge.items(f"the live table {table.name}", self.cluster.items(table.name), [table.items])
        self.cluster.run("ddb", "down")
