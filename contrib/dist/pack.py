"""Writes tarballs, npm packages and wheels.  The same files give the same bytes: order, owners, modes and times are fixed."""
import base64
import functools
import gzip
import hashlib
import io
import json
import os
import stat
import tarfile
import time
import zipfile
from pathlib import Path

from base import ROOT, Arch, run

Files = dict[str, bytes]
PROGRAMS = sorted(main.parent.name for main in ROOT.glob("cmd/*/main.c"))
ZIP_EPOCH = 315532800       # 1980, the earliest time that a zip file can have
LICENCES = "share/doc/ddb/licences"


@functools.cache
def timestamp() -> int:
    given = os.environ.get("SOURCE_DATE_EPOCH") or (run("git", "log", "-1", "--format=%ct") if (ROOT / ".git").exists() else "0")
    return max(int(given), ZIP_EPOCH)


def read(folder: Path, prefix: str = "") -> Files:
    return {f"{prefix}{f.relative_to(folder)}": f.read_bytes() for f in sorted(folder.rglob("*")) if f.is_file() and f.suffix != ".pyc"}


def mode(data: bytes) -> int:
    return 0o755 if data.startswith((b"\x7fELF", b"#!")) else 0o644


def write_tar(path: Path, top: str, files: Files) -> None:
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode="w") as tar:
        for name, data in sorted(files.items()):
            entry = tarfile.TarInfo(f"{top}/{name}")
            entry.size, entry.mode, entry.mtime = len(data), mode(data), timestamp()
            tar.addfile(entry, io.BytesIO(data))
    path.write_bytes(gzip.compress(plain.getvalue(), compresslevel=6, mtime=0))


def tarball(out: Path, version: str, arch: Arch, top: Path) -> None:
    name = f"ddb-{version}-linux-{arch.name}"
    write_tar(out / f"{name}.tar.gz", name, read(top))


def npm_file(version: str, arch: Arch) -> str:
    return f"npm-ddb-{version}-linux-{arch.npm}.tgz"


def npm_platform(out: Path, version: str, arch: Arch, top: Path) -> None:
    manifest = {
        "name": f"@ddb/linux-{arch.npm}", "version": version, "description": f"The programs of ddb for Linux on {arch.npm}",
        "license": f"SEE LICENSE IN {LICENCES}/NOTICE", "os": ["linux"], "cpu": [arch.npm], "libc": ["glibc"], "preferUnplugged": True,
    }
    write_tar(out / npm_file(version, arch), "package", {**read(top), "package.json": json.dumps(manifest, indent=2).encode()})


def npm_launcher(out: Path, version: str, arches: list[Arch]) -> None:
    files = read(ROOT / "contrib/npm")
    manifest = json.loads(files["package.json"])
    manifest["version"] = version
    manifest["bin"] = {name: f"bin/{name}.js" for name in PROGRAMS}
    # npm looks for these beside the launcher's file.  For a version it would ask the registry, where anybody may have the name.
    manifest["optionalDependencies"] = {f"@ddb/linux-{arch.npm}": f"file:{npm_file(version, arch)}" for arch in arches}
    files["package.json"] = json.dumps(manifest, indent=2).encode()
    files["LICENSE"] = (ROOT / "LICENSE").read_bytes()
    for name in PROGRAMS:
        files[f"bin/{name}.js"] = f'#!/usr/bin/env node\nrequire("../lib/launch.js").launch("{name}", process.argv.slice(2));\n'.encode()
    write_tar(out / f"ddb-{version}.tgz", "package", files)


def wheel(out: Path, version: str, platform: str, top: Path | None) -> None:
    """Without a tree, this is the wheel for all other systems, whose commands name the container image."""
    info, tag = f"ddb-{version}.dist-info", f"py3-none-{platform}"
    files = read(ROOT / "contrib/python")
    files[f"{info}/METADATA"] = files.pop("METADATA").replace(b"@VERSION@", version.encode())
    files["ddb_programs/__init__.py"] = files["ddb_programs/__init__.py"].replace(b"@VERSION@", version.encode())
    files[f"{info}/licenses/LICENSE"] = (ROOT / "LICENSE").read_bytes()
    if top:
        files |= read(top / "bin", "ddb_programs/bin/") | read(top / "lib/ddb", "ddb_programs/lib/ddb/")
        files |= read(top / "share", f"ddb-{version}.data/data/share/") | read(top / LICENCES, f"{info}/licenses/")
    scripts = "".join(f"{name} = ddb_programs:commands.{name.replace('-', '_')}\n" for name in PROGRAMS)
    files[f"{info}/entry_points.txt"] = f"[console_scripts]\n{scripts}\n[pytest11]\nddb = ddb_testing.fixtures\n".encode()
    files[f"{info}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: ddb\nRoot-Is-Purelib: {'false' if top else 'true'}\nTag: {tag}\n".encode()
    record = [f"{name},sha256={base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip('=')},{len(data)}\n"
              for name, data in files.items()]
    files[f"{info}/RECORD"] = "".join([*record, f"{info}/RECORD,,\n"]).encode()
    with zipfile.ZipFile(out / f"ddb-{version}-{tag}.whl", "w") as packed:
        for name in sorted(files, key=lambda name: name.startswith(info)):
            entry = zipfile.ZipInfo(name, time.gmtime(timestamp())[:6])
            entry.external_attr = (stat.S_IFREG | mode(files[name])) << 16
            packed.writestr(entry, files[name], zipfile.ZIP_DEFLATED)
