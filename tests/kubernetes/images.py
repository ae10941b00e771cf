"""The images that the hosts are given, as archives in build/images. Each is built again when what it is made of has changed."""
import hashlib
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

from herd.system import PROJECT, output

RELEASE = "21e7e9f5"
SANDBOX, CURRENT, RELEASED = "localhost/sandbox:1", "localhost/matriarch:latest", f"localhost/matriarch:{RELEASE}"
WITH_BOTH = "localhost/matriarch:15-17"
INIT = Path("/usr/bin/catatonit")  # linked statically


def archive(name, sources, build):
    """`build` is given a scratch directory and the environment of a podman with a storage of its own."""
    digest = hashlib.sha256(b"".join(source.read_bytes() for source in sorted(sources) if source.is_file())).hexdigest()
    file = PROJECT / "build/images" / Path(name).name.replace(":", "-") / f"{digest[:16]}.tar"
    if file.exists():
        return file
    if file.parent.exists():
        shutil.rmtree(file.parent)
    file.parent.mkdir(parents=True)
    with tempfile.TemporaryDirectory(prefix="image-", dir="/var/tmp") as work:
        Path(work, "storage.conf").write_text(f'[storage]\ndriver = "vfs"\ngraphroot = "{work}/storage"\nrunroot = "{work}/run"\n')
        environment = os.environ | {"CONTAINERS_STORAGE_CONF": f"{work}/storage.conf"}
        build(Path(work), environment)
        subprocess.run(["podman", "save", "--quiet", "--output", file.with_suffix(".new"), name], env=environment, check=True)
    return file.with_suffix(".new").rename(file)


def sandbox():
    """Of the process that holds the namespaces of a Pod."""
    def build(work, environment):
        with tarfile.open(work / "root.tar", "w", dereference=True) as root:
            root.add(INIT, "init")
        subprocess.run(["podman", "import", "--quiet", "--change", 'ENTRYPOINT ["/init", "-P"]', work / "root.tar", SANDBOX], env=environment, check=True)
    return archive(SANDBOX, [INIT], build)


def current(name=CURRENT, *options):
    sources = [*PROJECT.glob("build/packages/matriarch_*.deb"), *PROJECT.glob("packaging/container/*")]
    return archive(name, sources, lambda _, environment: subprocess.run([PROJECT / "packaging/container/build", *options, name], env=environment, check=True))


def with_both():
    return current(WITH_BOTH, "--postgresql", "15,17")


def released():
    """An image with PostgreSQL 15, and the programs of the last release in it."""
    built = Path(output(PROJECT / "scripts/build-commit", RELEASE))
    programs, base = [built / "matriarch", built / "matriarch-guardian"], with_both()

    def build(work, environment):
        context = work / "context"
        subprocess.run(["install", "-D", "--strip", "-t", context / "usr/bin", *programs], check=True)
        libraries = re.findall(r"=> (/\S+)", subprocess.check_output(["ldd", programs[0]], text=True))
        subprocess.run(["install", "-D", "-t", context / "usr/lib", *libraries], check=True)  # where the loader looks last
        (context / "Containerfile").write_text(f"FROM docker-archive:{base}\nCOPY usr /usr\n")
        subprocess.run(["podman", "build", "--quiet", "--format", "docker", "--tag", RELEASED, context], env=environment, check=True)
    return archive(RELEASED, [*programs, base], build)
