"""The disk under t/bench/large: eviction from the page cache, the disk's own rate, and a slow disk."""
import contextlib
import json
import os
import shutil
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

from large_system import TOOLS, Failure, Unavailable, need, repeating, run

DATA_SUFFIXES = (".run", ".blob", ".sst")
EVICTED_BYTES_PER_S = 5e9  # of files, cached or not.  Gets that read 200 MB a second then keep 2 % of them cached
FIO_FILE_BYTES_MIN = 1 << 16


def data_files(folder: Path) -> dict[Path, int]:
    """The runs and blob files of ddb or RocksDB, with their sizes.  Compaction may remove any of them at any time."""
    sizes = {}
    for parent, _, names in os.walk(folder):
        for path in (Path(parent, name) for name in names if name.endswith(DATA_SUFFIXES)):
            with contextlib.suppress(FileNotFoundError):
                sizes[path] = path.stat().st_size
    return sizes


def data_bytes(folder: Path) -> int:
    return sum(data_files(folder).values())


def evict_file(path: Path) -> None:
    with contextlib.suppress(FileNotFoundError), path.open("rb", buffering=0) as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def evict(folder: Path) -> None:
    run("sync", "-f", folder)  # dirty pages would stay
    for path in data_files(folder):
        evict_file(path)


@contextlib.contextmanager
def evicting(folder: Path) -> Iterator[None]:
    """Keeps the data out of the page cache.  The files take turns, because one burst would take a core from the server for long."""
    def one_pass(over: threading.Event) -> None:
        sizes = data_files(folder)
        pause = min(max(sum(sizes.values()) / EVICTED_BYTES_PER_S, 0.02), 1) / (len(sizes) + 1)
        for path in sizes:
            over.wait(pause)
            evict_file(path)
        over.wait(pause)

    evict(folder)
    with repeating(one_pass):
        yield


def cache(folder: Path) -> None:
    """Reads the data into the page cache."""
    space = bytearray(1 << 20)
    for path in data_files(folder):
        with contextlib.suppress(FileNotFoundError), path.open("rb", buffering=0) as file:
            while file.readinto(space):
                pass


def device_reads(folder: Path) -> int:
    """The read requests that the folder's device has served, for any process."""
    device = folder.stat().st_dev
    try:
        return int(Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[0])
    except FileNotFoundError:
        raise Unavailable(f"{folder} is not on a block device whose reads can be counted; give --dir on ext4 or XFS") from None


@contextlib.contextmanager
def fio_command(folder: Path, depth: int) -> Iterator[tuple[str, ...]]:
    """For random direct reads of 4 KB, from the very files of the folder."""
    need("fio", "fio")
    links = folder.with_name("fio")
    shutil.rmtree(links, ignore_errors=True)
    links.mkdir()
    try:
        for number, (path, size) in enumerate(data_files(folder).items()):
            if size >= FIO_FILE_BYTES_MIN:
                with contextlib.suppress(FileNotFoundError):
                    os.link(path, links / str(number))
        yield ("fio", "--readonly", "--output-format=json", "--name=reads", f"--opendir={links}", "--rw=randread", "--bs=4k", "--direct=1",
               "--ioengine=libaio", f"--iodepth={depth}", "--file_service_type=random", "--norandommap", "--randrepeat=0", "--invalidate=0",
               "--time_based")
    finally:
        shutil.rmtree(links)


def fio_rate(folder: Path, depth: int, seconds: float) -> float:
    """Reads a second."""
    with fio_command(folder, depth) as command:
        report = run(*command, f"--runtime={round(seconds * 1000)}ms")
    return float(json.loads(report[report.index("{"):])["jobs"][0]["read"]["iops"])


@contextlib.contextmanager
def fio_reading(folder: Path, depth: int, rate: float) -> Iterator[None]:
    """Keeps the disk busy with so many reads a second."""
    with fio_command(folder, depth) as command, \
         subprocess.Popen((*command, "--thread", "--runtime=24h", f"--rate_iops={max(round(rate), 1)}"), stdout=subprocess.DEVNULL) as fio:
        try:
            yield
            if fio.poll() is not None:
                raise Failure(f"fio has ended early, with exit status {fio.returncode}")
        finally:
            fio.terminate()


@contextlib.contextmanager
def slow_disk(folder: Path, size: int) -> Iterator[Path]:
    """An empty ext4 on a disk whose reads take 1 ms: a loop device over the file of t/bench/slow-disk.c."""
    if os.geteuid() != 0 or not Path("/dev/fuse").exists() or not Path("/dev/loop-control").exists():
        raise Unavailable("needs root, FUSE and loop devices")
    need("mkfs.ext4", "e2fsprogs")
    image, file, mounted = folder / "slow.image", folder / "slow.file", folder / "slow"
    if mounted.is_mount():
        raise Failure(f"{mounted} is still mounted from an earlier run; unmount it")
    with contextlib.ExitStack() as stack:
        stack.callback(image.unlink, missing_ok=True)
        image.write_bytes(b"")
        os.truncate(image, size - size % 4096)
        run("mkfs.ext4", "-q", "-m", "0", "-T", "largefile", "-E", "assume_storage_prezeroed=1", image)
        file.touch()
        stack.callback(file.unlink)
        mounted.mkdir(exist_ok=True)
        stack.callback(mounted.rmdir)
        server = stack.enter_context(subprocess.Popen([TOOLS / "bench/slow-disk", image, file], stdout=subprocess.PIPE))
        if not server.stdout or not server.stdout.readline():
            raise Unavailable("cannot mount a FUSE file system")
        # The file and the device are detached early.  Each then lasts until its user ends, so one unmount ends all.
        try:
            device = run("losetup", "--direct-io=on", "--find", "--show", file).strip()
        finally:
            run("umount", "--lazy", file)
        try:
            if Path(f"/sys/block/{Path(device).name}/loop/dio").read_text().strip() != "1":
                raise Unavailable("this kernel's loop devices have no direct I/O on FUSE")
            run("mount", "-o", "noatime,noinit_itable", device, mounted)
        finally:
            run("losetup", "--detach", device)
        stack.callback(run, "umount", "--lazy", mounted)
        yield mounted
