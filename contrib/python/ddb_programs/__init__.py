"""Finds and runs the programs of ddb.  Every command loads this module, so it imports little."""
from __future__ import annotations

import os
import signal
import sys
from collections.abc import Callable

VERSION = "@VERSION@"
EXIT_USAGE = 2


class Error(Exception):
    """ddb is not available, or has failed.  The text says why."""


def path(name: str) -> str:
    """The path of a program, such as ddb-wal."""
    chosen = os.environ.get("DDB_BIN")
    file = os.path.abspath(os.path.join(chosen or os.path.join(os.path.dirname(__file__), "bin"), name))
    if os.path.exists(file):
        return file
    if chosen:
        raise Error(f"there is no {file}; correct or unset DDB_BIN")
    raise Error("this wheel has no programs; those for Linux with glibc 2.28 on x86-64 or arm64 are in the manylinux wheels.\n"
                f"On macOS, Windows and other systems, use the container image ddb:{VERSION}, which `make image` builds:\n"
                f"    docker load -i ddb-{VERSION}.tar\n    docker run -p 127.0.0.1:8000:8000 ddb:{VERSION}")


def _execute(name: str) -> int:
    try:
        file = path(name)
        for number in signal.SIGPIPE, signal.SIGXFSZ:       # Python ignores them, and the program would inherit that
            signal.signal(number, signal.SIG_DFL)
        os.execv(file, [file, *sys.argv[1:]])
    except (Error, OSError) as error:
        print(f"{name}: {error}", file=sys.stderr)
    return EXIT_USAGE


class _Commands:
    """The wheel's entry points: commands.ddb_wal() replaces this process with ddb-wal."""

    def __getattr__(self, name: str) -> Callable[[], int]:
        if not name.startswith("ddb"):
            raise AttributeError(name)
        return lambda: _execute(name.replace("_", "-"))


commands = _Commands()
