"""The places that hold an archive or a copy of it: directories, or prefixes of a bucket.

start_copy uses the commands of "Keeping a second copy" in ddb-backups(7).
"""
import os
import shutil
from pathlib import Path

from shell import Command


class Directory:
    follows_all_tables = False
    COPY_STATUSES = (0, 24)  # 24: files have vanished meanwhile

    def __init__(self, path):
        self.path = Path(path)
        self.path.mkdir(parents=True)
        self.setting = f"dir:{self.path}"
        self.options = ["--repo", self.setting]

    def sibling(self, name):
        return Directory(self.path.with_name(name))

    def start_copy(self, target, deletions=True):
        return Command("rsync", "-a", *["--delete-after"] * deletions, f"{self.path}/", f"{target.path}/")

    def copy_only(self, target, names):
        Command("rsync", "-a", "--files-from=-", f"{self.path}/", f"{target.path}/", stdin="\n".join(names)).wait()

    def names(self):
        """Oldest first."""
        files = [path for path in self.path.rglob("*") if path.is_file()]
        return [str(path.relative_to(self.path)) for path in sorted(files, key=lambda path: path.stat().st_mtime_ns)]

    def put(self, name, text):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(text)

    def get(self, name):
        return (self.path / name).read_text() if (self.path / name).exists() else ""

    def remove(self, folder=""):
        shutil.rmtree(self.path / folder, ignore_errors=True)


class Bucket:
    """Without a final slash, rclone takes a prefix in a versioned bucket of SeaweedFS for an object."""
    follows_all_tables = True
    COPY_STATUSES = (0, 1, 3, 4)  # objects have vanished meanwhile

    def __init__(self, path, endpoint):
        """path: BUCKET/PREFIX"""
        self.path, self.endpoint = path, endpoint
        self.setting = f"s3://{path} endpoint {endpoint} path-style"
        self.options = ["--repo", f"s3://{path}", "--endpoint", endpoint, "--path-style"]

    def rclone(self, *words, **options):
        remote = {"TYPE": "s3", "PROVIDER": "Other", "ENDPOINT": self.endpoint, "NO_CHECK_BUCKET": "true",
                  "REGION": os.environ["AWS_REGION"], "ACCESS_KEY_ID": os.environ["AWS_ACCESS_KEY_ID"],
                  "SECRET_ACCESS_KEY": os.environ["AWS_SECRET_ACCESS_KEY"]}
        env = {f"RCLONE_CONFIG_{name}_{key}": value for name in ("MAIN", "OTHER") for key, value in remote.items()}
        env |= {"RCLONE_CONFIG": "/dev/null", "RCLONE_RETRIES": "1", "RCLONE_FAST_LIST": "true",
                "RCLONE_USE_SERVER_MODTIME": "true", "RCLONE_CHECKSUM": "true"}
        return Command("rclone", *words, env=env, **options)

    def sibling(self, name):
        return Bucket(f"{self.path.rpartition('/')[0]}/{name}", self.endpoint)

    def start_copy(self, target, deletions=True):
        verb = ["sync", "--delete-after"] if deletions else ["copy"]
        return self.rclone(*verb, f"main:{self.path}/", f"other:{target.path}/")

    def copy_only(self, target, names):
        self.rclone("copy", "--files-from=-", f"main:{self.path}/", f"other:{target.path}/",
                    stdin="\n".join(names)).wait()

    def names(self):
        """Oldest first."""
        listing = self.rclone("lsf", "-R", "--files-only", "--format=tp", f"main:{self.path}/", quiet=True).wait()
        return [line.partition(";")[2] for line in sorted(listing.out.splitlines())]

    def put(self, name, text):
        self.rclone("rcat", f"main:{self.path}/{name}", stdin=text, quiet=True).wait()

    def get(self, name):
        return self.rclone("cat", f"main:{self.path}/{name}", quiet=True).wait((0, 3)).out

    def remove(self, folder=""):
        self.rclone("delete", f"main:{Path(self.path, folder)}/", quiet=True).wait((0, 3))
