"""Disks that are small, lose power or hang. One hangs when its block device is a file of another file system, which is frozen."""
import fcntl
import os
import struct
import subprocess
from contextlib import contextmanager
from pathlib import Path

from . import system
from .system import check


def is_possible():
    return os.geteuid() == 0 and subprocess.run(["losetup", "-f"], capture_output=True).returncode == 0


@contextmanager
def file_system(image, place):
    """One of its own on a block device, at `place`."""
    check("mkfs.ext4", "-q", "-F", image)
    place.mkdir()
    check("mount", "-o", "loop", image, place)
    try:
        yield place
    finally:
        check("umount", "-l", place)


@contextmanager
def small_disk(place, kilobytes):
    """In memory, for the user of the nodes."""
    owner = system.owned_directory(place).stat()
    check("mount", "-t", "tmpfs", "-o", f"size={kilobytes}k,uid={owner.st_uid},gid={owner.st_gid},mode=0700", "none", place)
    try:
        yield
    finally:
        check("umount", "-l", place)


def lose_power(place):
    """Nothing more reaches the image of that ext4."""
    shutdown, without_flushing_the_log = 0x8004587D, 2  # linux/ext4.h
    descriptor = os.open(place, os.O_RDONLY)
    try:
        fcntl.ioctl(descriptor, shutdown, struct.pack("I", without_flushing_the_log))
    finally:
        os.close(descriptor)


def unmount(image, place, deadline_s):
    """Until the loop device is free, a new mount would get the old state in memory."""
    def is_unmounted():
        system.run(["umount", place])
        return f" {place} " not in Path("/proc/self/mountinfo").read_text()
    system.wait_until(is_unmounted, deadline_s, f"{place} is unmounted", every_s=0.05)
    system.wait_until(lambda: not system.output("losetup", "--associated", image), deadline_s, f"{image} is free", every_s=0.05)


@contextmanager
def without_power(image, place):
    """Whoever uses that file system has to end inside. Afterwards it is mounted again."""
    lose_power(place)
    yield
    unmount(image, place, 20)
    check("mount", "-o", "loop", image, place)


@contextmanager
def disk(work, size_mb=300):
    """Below `work`: (its place, what hanging() takes)."""
    check("truncate", "-s", f"{size_mb + 200}M", work / "outer.image")
    with file_system(work / "outer.image", work / "outer") as outer:
        check("fallocate", "-l", f"{size_mb}M", outer / "image")
        with file_system(outer / "image", work / "disk") as inner:
            yield inner, outer


@contextmanager
def hanging(below):
    """The disk whose image lies there neither writes nor fails."""
    check("fsfreeze", "-f", below)
    try:
        yield
    finally:
        check("fsfreeze", "-u", below)


@contextmanager
def hanging_in_a_commit(place, below):
    """It stops while the journal writes what it knows of every file: who changes the time of one has to wait for that."""
    with hanging(below):
        commit = subprocess.Popen(["sh", "-c", 'find "$0" -type f -exec touch -c {} +; sync -f "$0"', place])
        yield
    commit.wait(30)
