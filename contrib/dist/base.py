"""What the parts of contrib/dist/make share."""
import os
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
CACHE = ROOT / "build/dist/inputs"


class Arch(NamedTuple):
    name: str           # as `uname -m` says
    npm: str
    conda: str
    machine: str        # as readelf says
    loader: str
    page_bytes_max: int

    @property
    def triple(self) -> str:
        return f"{self.name}-conda-linux-gnu"


ARCHES = [
    Arch("x86_64", "x64", "linux-64", "X86-64", "/lib64/ld-linux-x86-64.so.2", 4096),
    Arch("aarch64", "arm64", "linux-aarch64", "AArch64", "/lib/ld-linux-aarch64.so.1", 65536),
]


class Failure(Exception):
    """Ends the build.  Its text is for the user."""


def run(*command: str | Path, cwd: Path | None = None, **env: str) -> str:
    """Returns the standard output.  The command gets none of the flags that are meant for ddb's own sources."""
    inherited = {name: value for name, value in os.environ.items() if not name.endswith("FLAGS")}
    done = subprocess.run(command, cwd=cwd, env={**inherited, "LC_ALL": "C", **env}, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure("\n".join([f"this failed: {' '.join(map(str, command))}", *(done.stdout + done.stderr).splitlines()[-30:]]))
    return done.stdout


def fresh(folder: Path) -> Path:
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    return folder
