"""A cluster on one host, and its processes."""
import re
from pathlib import Path

from shell import Command, kill, wait_for

HEARTBEAT = "500ms"  # prune and take-over wait for two of them, and a second


class Cluster:
    def __init__(self, home):
        self.home, self.id = home, None

    def start(self, *words, **options):
        return Command(*words, env={"DDB_HOME": str(self.home)}, **options)

    def run(self, *words, allowed=(0,), **options):
        return self.start(*words, **options).wait(allowed)

    def ask(self, *words):
        return self.run(*words, quiet=True).rows()

    def up(self, *options):
        self.run("ddb", "up", "-d", "--port", "0", "--replicas", "1", "--no-throttle", *options)
        if self.id is None:
            self.id = re.search(r"^cluster (\w+)", (self.home / "cluster").read_text(), re.MULTILINE)[1]
            self.run("ddb", "config", "set", "archive-heartbeat", HEARTBEAT, quiet=True)

    def items(self, table, *options):
        return by_key(self.ask("ddb", "scan", table, "--typed", *(options or ["--consistent"])))

    def backups(self):
        """The ARNs of those that are offered."""
        listed = self.ask("ddb", "backup", "--list", "--system", "--json")
        return [backup["BackupArn"] for backup in listed if backup["BackupStatus"] == "AVAILABLE"]

    def users(self):
        return {user["user"] for user in self.ask("ddb", "user", "list", "--json")}

    def recovery(self, table):
        return self.ask("ddb", "recovery", table, "--json")[0]["PointInTimeRecoveryDescription"]

    def processes(self):
        """The command lines by process id.  All that start() has started, and their children, inherit DDB_HOME."""
        found = {}
        for path in Path("/proc").glob("[0-9]*"):
            try:
                if f"DDB_HOME={self.home}".encode() in (path / "environ").read_bytes().split(b"\0"):
                    found[int(path.name)] = (path / "cmdline").read_text().replace("\0", " ")
            except OSError:
                pass  # it has ended, or belongs to another user
        return found

    def crash(self):
        """Kills all processes.  The supervisor is the first, so that it restarts nothing."""
        def kill_all():
            processes = self.processes()
            for pid in sorted(processes, key=lambda pid: "--ready-fd" in processes[pid]):
                kill(pid)
            return not processes
        wait_for(f"the processes of {self.home} end", kill_all)


def by_key(items):
    found = {item["id"]["S"]: item for item in items}
    return found if len(found) == len(items) else found | {"a key occurs twice": {}}
