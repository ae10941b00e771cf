"""The Debian that every host begins with. Made once, from where this machine's apt takes its packages, and kept below build/."""
import fcntl
import hashlib
import shutil
import sys
from contextlib import contextmanager
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))  # whoever uses a site imports this file before `herd`
from herd.system import PROJECT, check as run, output  # noqa: E402

CACHE = PROJECT / "build/site"
# Neither Matriarch nor a PostgreSQL server: those are installed as the README says.
INSTALLED = ("systemd systemd-sysv systemd-container dbus ca-certificates procps iproute2 man-db curl socat strace libfaketime "
             "pgbackrest pgbouncer haproxy python3-psycopg2")
FINISH = """
systemctl -q enable systemd-networkd
systemctl -q disable haproxy pgbouncer
rm -f /etc/systemd/system/timers.target.wants/* /etc/systemd/system/*.wants/pgbackrest.service /var/lib/man-db/auto-update
echo LANG=C.UTF-8 > /etc/default/locale
mkdir -p /var/log/journal /src
"""


def digest(text):
    return hashlib.sha256(text.encode()).hexdigest()[:12]


@contextmanager
def alone():
    """Several sites may run at once, and share what lies below build/."""
    CACHE.parent.mkdir(exist_ok=True)
    with open(CACHE.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@alone()
def base_root(suite="bookworm"):
    cache = CACHE if suite == "bookworm" else CACHE.with_name(f"site-{suite}")
    root = cache / f"debian-{digest(INSTALLED + FINISH)}"
    if root.exists():
        return root
    shutil.rmtree(cache, ignore_errors=True)  # of another recipe, or half made
    cache.mkdir(parents=True)
    (cache / "apt.conf").write_text(output("apt-config", "dump", "--format", '%F "%v";%n', "Acquire") + "\n")  # such as a proxy
    sources = output("bash", "-c", 'source "$0"; debian_sources', PROJECT / "scripts/apt.sh").replace(" bookworm", f" {suite}")
    run("unshare", "--mount", "mmdebstrap", "--quiet", "--variant=minbase", f"--include={INSTALLED}", f"--aptopt={cache}/apt.conf",
        "--dpkgopt=force-unsafe-io", "", cache / "new", "-", input=sources + "\n", text=True)
    run("chroot", cache / "new", "sh", "-ec", FINISH)
    return (cache / "new").rename(root)


def download_for(root, package):
    """Hosts have no internet: what apt will want for that package lies in its cache."""
    download(root, ", ".join(filter(None, (output("dpkg-deb", "--field", package, field) for field in ("Depends", "Recommends", "Suggests")))))


@alone()
def download(root, wanted):
    done = root / f"var/cache/apt/downloaded-{digest(wanted)}"
    if done.exists():
        return
    shutil.copy("/etc/resolv.conf", root / "etc/resolv.conf")
    run("chroot", root, "apt-get", "update", "-qq")
    run("chroot", root, "apt-get", "satisfy", "-qq", "--download-only", wanted)
    done.touch()


def packages_of(commit):
    """Of an earlier commit, built once below build/; of the present sources without one."""
    if not commit:
        return PROJECT / "build/packages"
    place = PROJECT / "build" / commit
    if not any(place.glob("build/packages/matriarch_*.deb")):
        run(PROJECT / "scripts/build-commit", commit)
        run(place / "package", "native", "deb")
    return place / "build/packages"
