"""The licences of all that the programs contain or bring with them."""
import shutil
from pathlib import Path

import inputs
from base import ROOT, Arch, Failure, fresh

COMMON = Path("/usr/share/common-licenses")
NOTICE = """\
ddb comes with the software below.  The folder of each name has its licence.

{rows}

The files libddb-* are conda-forge's builds.  Their names, the names of their symbols and their search paths were changed.

libsmartcols was built from {source} without changes, by ddb's contrib/dist/inputs.py.
That source is distributed beside this package; pass it on with the package.
You may replace lib/ddb/libsmartcols.so.1 with another build, or remove it to use the system's.
"""


def write(arch: Arch, folder: Path, libraries: dict[str, Path]) -> None:
    rows = []

    def add(name: str, what: str, texts: list[Path]) -> None:
        if not texts:
            raise Failure(f"{name}: its package has no text of its licence; add one in contrib/dist/licences.py")
        fresh(folder / name)
        for text in texts:
            shutil.copyfile(text, folder / name / text.name)
        rows.append(f"{name:14}{what}")

    compiler, smartcols = inputs.compiler(arch), inputs.smartcols(arch)
    add("ddb", "BSD-2-Clause: the programs", [ROOT / "LICENSE"])
    for bundled, file in libraries.items():
        name, version, licence, texts = inputs.origin(arch, file)
        if licence == "blessing":       # SQLite's dedication to the public domain is the first comment of its header
            header = (inputs.libraries(arch) / "include/sqlite3.h").read_text()
            texts = [inputs.libraries(arch) / "BLESSING"]
            texts[0].write_text(header[:header.index("*****")] + "*/\n")
        add(name, f"{version}, {licence}: lib/ddb/{bundled}", texts)
    add("libsmartcols", f"{inputs.UTIL_LINUX}, LGPL-2.1-or-later: lib/ddb/libsmartcols.so.1",
        [smartcols / "libsmartcols/COPYING", smartcols / "README.licensing", *(smartcols / "Documentation/licenses").iterdir()])
    for name, package in inputs.DEBIAN.items():
        add(name, "sources or headers, compiled into the programs", [inputs.debian() / "usr/share/doc" / package / "copyright"])
    add("glibc", f"{inputs.GLIBC}: start files and headers, in the programs",
        list((compiler / arch.triple / "sysroot/usr/share/licenses/glibc").iterdir()))
    add("gcc", f"{inputs.GCC[arch.name]}, GPL-3.0 with the runtime exception: parts of libgcc, in the programs",
        [compiler / "share/licenses/gcc/RUNTIME.LIBRARY.EXCEPTION", COMMON / "GPL-3"])
    (folder / "NOTICE").write_text(NOTICE.format(rows="\n".join(rows), source=inputs.smartcols_source().name))
