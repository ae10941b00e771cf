"""Somebody with a key and a clone of the present commit."""
import os
import re
import shutil
import subprocess

from base_system import PROJECT, run


class Releaser:
    def __init__(self, keyring):
        # Unlike those of whoever runs the tests: the packages must not depend on them.
        self.environment = os.environ | {"GNUPGHOME": keyring, "TZ": "Asia/Kathmandu", "LC_ALL": "POSIX"}
        self.key = self.new_key("Releaser of the tests")
        self.version = re.search(r"project\(matriarch VERSION ([\d.]+)", (PROJECT / "CMakeLists.txt").read_text())[1]
        self.tag = f"v{self.version}"
        self.clone = PROJECT / "build/release-test/clone"  # always here, for the compiler's cache
        shutil.rmtree(self.clone, ignore_errors=True)
        run("git", "clone", "--quiet", "--no-tags", PROJECT, self.clone)
        run("git", "-C", self.clone, "tag", self.tag)

    def gpg(self, *words):
        return run("gpg", "--batch", "--quiet", *words, env=self.environment, stdout=subprocess.PIPE, text=True).stdout

    def new_key(self, name):
        self.gpg("--passphrase", "", "--quick-generate-key", name, "rsa4096", "sign")
        return re.search(r"^fpr:+(\w+)", self.gpg("--with-colons", "--list-keys", name), re.M)[1]

    def publish_by_hand(self, package, directory):
        """The last release had no command for that."""
        (directory / "apt/pool").mkdir(parents=True)
        shutil.copy(package, directory / "apt/pool")
        (directory / "matriarch.asc").write_text(self.gpg("--armor", "--export", self.key))
        run("sh", "-ec", """
            for one in amd64 arm64; do mkdir -p $0/main/binary-$one; apt-ftparchive --arch $one packages pool > $0/main/binary-$one/Packages; done
            apt-ftparchive release $0 | gpg --local-user $1 --clearsign > $0/InRelease""", "dists/stable", self.key, cwd=directory / "apt", env=self.environment)

    def release(self, *words, shown=False):
        return subprocess.run([self.clone / "release", *words], env=self.environment, umask=0o077, capture_output=not shown, text=True)
