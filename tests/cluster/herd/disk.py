"""A disk that can be made to hang: a file system whose block device is a file of another one, which is frozen."""
import fcntl
import os
import struct
import subprocess
from contextlib import contextmanager

from . import system


def is_possible():
    return os.geteuid() == 0 and subprocess.run(["losetup", "-f"], capture_output=True).returncode == 0


def run(*command):
    return subprocess.run([str(word) for word in command], check=True)


@contextmanager
def file_system(image, place):
    """One of its own on a block device, at `place`."""
    run("mkfs.ext4", "-q", "-F", image)
    place.mkdir()
    run("mount", "-o", "loop", image, place)
    try:
        yield place
    finally:
        run("umount", "-l", place)


@contextmanager
def without_power(image, place):
    """Nothing more reaches that file system. Whoever uses it has to end inside. Afterwards it is mounted again."""
    shutdown, without_flushing_the_log = 0x8004587D, 2  # linux/ext4.h
    descriptor = os.open(place, os.O_RDONLY)
    fcntl.ioctl(descriptor, shutdown, struct.pack("I", without_flushing_the_log))
    os.close(descriptor)
    yield
    system.wait_until(lambda: subprocess.run(["umount", place]).returncode == 0, 20, "it is unmounted")
    system.wait_until(lambda: not subprocess.check_output(["losetup", "-j", image]), 20, "its loop device is free")
    run("mount", "-o", "loop", image, place)


@contextmanager
def disk(work, size_mb=300):
    """Below `work`: (its place, what hanging() takes)."""
    run("truncate", "-s", f"{size_mb + 200}M", work / "outer.image")
    with file_system(work / "outer.image", work / "outer") as outer:
        run("fallocate", "-l", f"{size_mb}M", outer / "image")
        with file_system(outer / "image", work / "disk") as inner:
            yield inner, outer


@contextmanager
def hanging(below):
    """The disk whose image lies there neither writes nor fails."""
    run("fsfreeze", "-f", below)
    try:
        yield
    finally:
        run("fsfreeze", "-u", below)


@contextmanager
def hanging_in_a_commit(place, below):
    """It stops while the journal writes what it knows of every file: who changes the time of one has to wait for that."""
    with hanging(below):
        commit = subprocess.Popen(["sh", "-c", 'find "$0" -type f -exec touch -c {} +; sync -f "$0"', place])
        yield
    commit.wait(30)
