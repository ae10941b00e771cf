"""A repository on a host that is reached by ssh (docs/backups.md)."""
import contextlib
import shutil
import subprocess

import pytest
from herd import system
from herd.day_two import PROJECT, DayTwo

pytestmark = pytest.mark.long


@contextlib.contextmanager
def ssh_between(cluster):
    """One server on this machine stands for all hosts."""
    subprocess.run([PROJECT / "scripts/fetch-package", "sshd-9"], check=True)
    home, port = system.owned_directory(cluster.work / "ssh"), cluster.ports.take()
    subprocess.run([*system.unprivileged(), "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / "key"], check=True)
    (home / "known").write_text(f"[127.0.0.1]:{port} {(home / 'key.pub').read_text()}")
    (home / "server").write_text(f"ListenAddress 127.0.0.1:{port}\nHostKey {home}/key\nAuthorizedKeysFile {home}/key.pub\nStrictModes no\nPidFile none\n"
                                 f"SetEnv PATH={cluster.programs}:/usr/bin:/bin PGBACKREST_LOCK_PATH={home}/locks PGBACKREST_LOG_PATH={home}\n")
    (cluster.programs / "ssh").write_text(f'#!/bin/sh\nexec /usr/bin/ssh -F none -p {port} -i {home}/key -oUserKnownHostsFile={home}/known "$@"\n')
    (cluster.programs / "ssh").chmod(0o755)
    sshd = shutil.copy(PROJECT / "build/sshd-9/usr/sbin/sshd", cluster.programs)
    with subprocess.Popen([*system.unprivileged(), sshd, "-Dq", "-f", home / "server"]) as server:
        try:
            yield
        finally:
            server.kill()


def test_backups_are_taken_there_from_a_standby(build):
    with DayTwo(build) as cluster, ssh_between(cluster):
        cluster.start()
        assert "instead" not in cluster.do("backup", "setup", "--repo", f"ssh://postgres@127.0.0.1{cluster.repository}", "--force")
        assert "option-backup-standby=true" in next(cluster.repository.glob("backup/*/*F/backup.manifest")).read_text()
        assert "passed the restore test" in cluster.do("backup", "verify")
