"""Compilers, libraries and sources of others.  Each is fetched once into build/dist/inputs, and again when its version here changes."""
import json
import os
import platform
import shutil
import sys
from collections.abc import Callable
from pathlib import Path

from base import CACHE, Arch, Failure, fresh, run

# From conda-forge.  expat is there for its headers, which serve both processors.
TOOLS = ["patchelf=0.19.2", "expat=2.8.5"]
GLIBC = "2.28"
LIBRARIES = ["libexpat=2.8.5", "libuv=1.52.1", "libzlib=1.3.2", "yaml=0.2.5", "zlib=1.3.2", "zstd=1.5.7"]
# These are the newest versions with which each processor's build has been tested.  The builds of SQLite are those without ICU.
GCC = {"x86_64": "16.2.0", "aarch64": "15.2.0"}
LIBRARIES_OF = {
    "x86_64": ["libdeflate=1.26", "openssl=4.0.1", "libsqlite=3.54.1=h0737f62_100"],
    "aarch64": ["libdeflate=1.25", "openssl=3.6.5", "libsqlite=3.53.4=hd26f1b6_102"],
}

# From this release of Debian, whichever the machine runs.  Only headers and C sources are used.
SUITE = "bookworm"
DEBIAN = {"llhttp": "node-llhttp", "uthash": "uthash-dev", "curl": "libcurl4-openssl-dev"}
UTIL_LINUX = "2.38.1"

# The prefix that the libraries know.  OpenSSL looks there for its configuration, modules and certificates, and only root can create it.
PREFIX = "/nonexistent"


def check_machine() -> None:
    if platform.machine() != "x86_64" or not shutil.which("apt-get"):
        raise Failure("needs Debian on x86-64, which builds for both processors")
    if not shutil.which("micromamba"):
        raise Failure("needs micromamba on PATH, for the compilers and libraries of conda-forge; see INSTALL")


def cached(name: str, versions: list[str], make: Callable[[Path], None]) -> Path:
    folder = CACHE / name
    stamp = folder / "complete"
    wanted = " ".join([str(folder), *versions])
    if not stamp.exists() or stamp.read_text() != wanted:
        print(f"dist: preparing {name}", file=sys.stderr)
        shutil.rmtree(folder, ignore_errors=True)
        make(folder)
        stamp.write_text(wanted)
    return folder


def conda(name: str, arguments: list[str]) -> Path:
    def install(folder: Path) -> None:
        run("micromamba", "create", "-y", "-p", folder, "--override-channels", "-c", "conda-forge", *arguments,
            MAMBA_ROOT_PREFIX=str(CACHE / "mamba"), CONDA_PKGS_DIRS=str(CACHE / "mamba/pkgs"), CONDA_OVERRIDE_GLIBC=GLIBC)
    return cached(name, arguments, install)


def tools() -> Path:
    return conda("tools", TOOLS)


def compiler(arch: Arch) -> Path:
    return conda(f"compiler-{arch.name}", [f"gcc_impl_{arch.conda}={GCC[arch.name]}", f"sysroot_{arch.conda}={GLIBC}"])


def tool(arch: Arch, name: str) -> Path:
    return compiler(arch) / "bin" / f"{arch.triple}-{name}"


def libraries(arch: Arch) -> Path:
    packages = [*LIBRARIES, *LIBRARIES_OF[arch.name]]
    return conda(f"libraries-{arch.name}", ["--platform", arch.conda, "--no-deps", "--relocate-prefix", PREFIX, *packages])


def origin(arch: Arch, library: Path) -> tuple[str, str, str, list[Path]]:
    """The package that has this file of libraries(): its name, version, licence and the licence's texts."""
    for record in (libraries(arch) / "conda-meta").glob("*.json"):
        package = json.loads(record.read_text())
        if f"lib/{library.name}" in package["files"]:
            texts = sorted(Path(package["extracted_package_dir"]).glob("info/licenses/*"))
            return package["name"], package["version"], package["license"], texts
    raise Failure(f"{library}: no package has it, so its licence is not known")


def debian_mirror() -> str:
    mirrors = (os.environ.get("DEBIAN_MIRROR") or run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian")).split()
    if not mirrors:
        raise Failure("apt knows no mirror of Debian; run `apt-get update`, or set DEBIAN_MIRROR to the URL of one")
    return mirrors[0]


def debian() -> Path:
    """The packages, unpacked.  apt checks Debian's signatures; it has lists of its own here, so it needs no root."""
    def download(folder: Path) -> None:
        state = fresh(folder / "apt")
        (state / "lists/partial").mkdir(parents=True)
        source = f"[arch=amd64 signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] {debian_mirror()} {SUITE} main"
        (state / "sources.list").write_text(f"deb {source}\ndeb-src {source}\n")
        apt = ["apt-get", f"-oDir::Etc::SourceList={state}/sources.list", "-oDir::Etc::SourceParts=-", f"-oDir::State::Lists={state}/lists",
               "-oDir::State::Status=/dev/null", f"-oDir::Cache={state}", "-oAcquire::Languages=none"]
        run(*apt, "--error-on=any", "update")
        run(*apt, "download", *DEBIAN.values(), cwd=folder)
        run(*apt, "source", "--download-only", "util-linux", cwd=folder)
        for package in folder.glob("*.deb"):
            run("dpkg-deb", "--extract", package, folder)
        shutil.rmtree(state)
    return cached("debian", [SUITE, *DEBIAN.values()], download)


def smartcols_source() -> Path:
    return debian() / f"util-linux_{UTIL_LINUX}.orig.tar.xz"


def smartcols(arch: Arch) -> Path:
    """The source of util-linux, with libsmartcols built and installed below usr/."""
    def build(folder: Path) -> None:
        run("tar", "-xf", smartcols_source(), "--strip-components=1", "--no-same-owner", "-C", fresh(folder))
        path = f"{compiler(arch)}/bin:{os.environ['PATH']}"
        run("./configure", f"--host={arch.triple}", "--disable-all-programs", "--enable-libsmartcols", "--disable-static", "--disable-nls",
            "--without-python", "--without-systemd", "--without-tinfo", "--without-ncursesw", "PKG_CONFIG=false",
            f"CC={arch.triple}-gcc", "CFLAGS=-O2 -std=gnu11 -fstack-protector-strong", cwd=folder, PATH=path)
        run("make", f"-j{os.cpu_count()}", "libsmartcols.la", cwd=folder, PATH=path)
        shutil.copy(folder / "libsmartcols/src/libsmartcols.h", fresh(folder / "usr/include/libsmartcols"))
        (folder / "usr/lib").symlink_to("../.libs")
    return cached(f"smartcols-{arch.name}", [UTIL_LINUX, GCC[arch.name], GLIBC], build)
