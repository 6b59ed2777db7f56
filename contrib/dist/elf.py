"""Reads programs and libraries, and judges whether they run wherever glibc 2.28 is."""
import re
from collections.abc import Iterator
from pathlib import Path

from base import ROOT, Arch, Failure, run

GLIBC_MAX = (2, 28)
GLIBC_LIBRARIES = {"libc.so.6", "libdl.so.2", "libm.so.6", "libpthread.so.0", "librt.so.1", "libutil.so.1"}
RUNPATHS = {"bin": "$ORIGIN/../lib/ddb", "lib/ddb": "$ORIGIN"}


def needed(arch: Arch, file: Path) -> list[str]:
    """The libraries that the file names, but for those of glibc."""
    names = re.findall(r"\(NEEDED\).*\[(.*)\]", run("readelf", "-dW", file))
    return [name for name in names if name not in GLIBC_LIBRARIES and name != Path(arch.loader).name]


def exported(file: Path) -> set[str]:
    symbols = re.findall(r" (?:I?FUNC|OBJECT|TLS) +(?:GLOBAL|WEAK) +\w+ +\d+ (\w+)", run("readelf", "--dyn-syms", "-W", file))
    return set(symbols) - {"_init", "_fini"}


def faults(arch: Arch, top: Path, file: Path, runpath: str) -> Iterator[str]:
    text = run("readelf", "-hldVW", file)
    if not re.search(f"Machine:.*{arch.machine}", text):
        yield f"is not for {arch.name}"
    for version in sorted(set(re.findall(r"Name: GLIBC_(\S+)", text))):
        if not version[0].isdigit() or tuple(map(int, version.split("."))) > GLIBC_MAX:
            yield f"needs GLIBC_{version}"
    for name in needed(arch, file):
        if not (top / "lib/ddb" / name).is_file():
            yield f"needs {name}, which is not in lib/ddb"
    if re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", text) != [runpath]:
        yield f"does not look for libraries in {runpath} alone"
    for loader in re.findall(r"program interpreter: (.*)\]", text):
        if loader != arch.loader:
            yield f"needs the loader {loader}"
    if any((int(address, 16) - int(offset, 16)) % arch.page_bytes_max for offset, address in re.findall(r" LOAD +(\w+) (\w+)", text)):
        yield f"cannot be loaded with pages of {arch.page_bytes_max} bytes"
    if bytes(ROOT / "build") in file.read_bytes():
        yield f"names {ROOT}/build"


def audit(arch: Arch, top: Path) -> None:
    found = [f"{file} {fault}" for folder, runpath in RUNPATHS.items() for file in sorted((top / folder).iterdir())
             for fault in faults(arch, top, file, runpath)]
    if found:
        raise Failure("\n".join(["nothing was packed, because these files would not run everywhere:", *found]))
