"""The relocatable tree of one processor, from which all its packages are made."""
import os
import shutil
import subprocess
from pathlib import Path

import elf
import inputs
import licences
from base import ROOT, Arch, Failure, fresh, run

SMARTCOLS = "libsmartcols.so.1"


def install(arch: Arch, work: Path) -> Path:
    libraries, debian, smartcols = inputs.libraries(arch), inputs.debian() / "usr", inputs.smartcols(arch) / "usr"
    links = fresh(work / "links")
    (links / "libexpat.so").symlink_to(libraries / "lib/libexpat.so.1")
    includes = [libraries / "include", smartcols / "include", inputs.tools() / "include", debian / "include", debian / "include/x86_64-linux-gnu"]
    settings = {
        "build": work / "objects", "bin": work / "bin", "DESTDIR": fresh(work / "root"), "PREFIX": "/usr/local",
        "CC": inputs.tool(arch, "gcc"), "AR": inputs.tool(arch, "gcc-ar"), "LLHTTP": os.path.relpath(debian / "share/llhttp"),
        "CPPFLAGS": " ".join(["-fPIE", *(f"-I{os.path.relpath(folder)}" for folder in includes)]),
        "LDFLAGS": f"-pie -s -L{links} -L{libraries}/lib -L{smartcols}/lib", "LDLIBS": "-lrt",
        "gcc_needed": inputs.GCC[arch.name].split(".")[0],
    }
    jobs = [] if "jobserver" in os.environ.get("MAKEFLAGS", "") else [f"-j{os.cpu_count()}"]
    command = ["make", "--no-print-directory", *jobs, "install", *(f"{name}={value}" for name, value in settings.items())]
    if subprocess.run(command, close_fds=False).returncode != 0:        # make's jobserver is a descriptor
        raise Failure(f"the programs do not build for {arch.name}; the reason is above")
    return work / "root/usr/local"


def find_libraries(arch: Arch, programs: list[Path]) -> dict[str, Path]:
    """The files of conda-forge that the programs need, by their sonames.  The audit names those that are missing."""
    found: dict[str, Path] = {}
    unread = list(programs)
    while unread:
        for name in elf.needed(arch, unread.pop()):
            file = inputs.libraries(arch) / "lib" / name
            if name not in found and file.exists():
                found[name] = file
                unread.append(file)
    return dict(sorted(found.items()))


def private(soname: str) -> str:
    return soname.replace("lib", "libddb-", 1)


def bundle(arch: Arch, top: Path, libraries: dict[str, Path], work: Path) -> None:
    """Copies the libraries, and gives them and their symbols private names (contrib/dist/DESIGN, Libraries)."""
    patchelf, strip, lib = inputs.tools() / "bin/patchelf", inputs.tool(arch, "strip"), fresh(top / "lib/ddb")
    run(strip, "-o", lib / SMARTCOLS, inputs.smartcols(arch) / "usr/lib" / SMARTCOLS)
    for name, file in libraries.items():
        run(strip, "-o", lib / private(name), file)
        run(patchelf, "--set-soname", private(name), lib / private(name))
    renames = work / "symbols"
    renames.write_text("".join(f"{symbol} ddb_{symbol}\n" for file in libraries.values() for symbol in sorted(elf.exported(file))))
    replacements = [word for name in libraries for word in ("--replace-needed", name, private(name))]
    for folder, runpath in elf.RUNPATHS.items():
        for file in (top / folder).iterdir():
            run(patchelf, "--set-rpath", runpath, file)
            run(patchelf, *replacements, file)
            run(patchelf, "--rename-dynamic-symbols", renames, file)


def build(arch: Arch, work: Path) -> tuple[Path, str]:
    """Returns the tree, and the version of its programs."""
    top = install(arch, work)
    libraries = find_libraries(arch, list((top / "bin").iterdir()))
    bundle(arch, top, libraries, work)
    elf.audit(arch, top)
    licences.write(arch, fresh(top / "share/doc/ddb/licences"), {private(name): file for name, file in libraries.items()})
    for name in "README.md", "INSTALL", "LICENSE":
        shutil.copy(ROOT / name, top / "share/doc/ddb")
    return top, (work / "objects/version.txt").read_text().strip()
