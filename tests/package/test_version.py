"""A later build is an upgrade for apt."""
import os
import re

from base_system import PROJECT, output, run


def test_the_package_has_the_version_of_its_program():
    [package] = (PROJECT / "build/packages").glob("matriarch_*.deb")
    version = output("dpkg-deb", "--field", package, "Version")
    assert output(PROJECT / "build/release/matriarch", "--version") == f"matriarch {version}"
    run("dpkg", "--compare-versions", version, "gt", "0.1.0")


def test_later_sources_have_a_higher_version(tmp_path):
    tree, stamped = tmp_path / "tree", tmp_path / "stamped"

    def version(source):
        run("cmake", "-DRELEASE=0.2.0", f"-DSOURCE={source}", f"-DOUTPUT={stamped}", "-P", PROJECT / "cmake/stamp.cmake")
        return re.search(r'= "(.*)"', (stamped / "version.cpp").read_text())[1]

    def commit(date):
        run("git", "-C", tree, "add", ".")
        run("git", "-C", tree, "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-qm", "next", "--allow-empty",
            env=os.environ | {"GIT_COMMITTER_DATE": f"{date}T00:00:00Z"})
        return version(tree)

    run("git", "init", "-q", tree)
    versions = [commit("2026-01-01") for _ in range(4)]
    (tree / "src").mkdir()
    (tree / "src/new.cpp").touch()
    versions.append(version(tree))
    commit("2026-01-02")
    run("git", "clone", "-q", "--depth=1", tree.as_uri(), tmp_path / "shallow")
    versions.append(version(tmp_path / "shallow"))
    commit("2026-01-03")
    run("git -C tree archive --prefix=archive/ HEAD | tar x", shell=True, cwd=tmp_path)
    versions.append(version(tmp_path / "archive"))
    for earlier, later in zip(versions, versions[1:]):
        run("dpkg", "--compare-versions", earlier, "lt", later)

    written = (stamped / "version.cpp").stat().st_mtime_ns
    version(tmp_path / "archive")
    assert (stamped / "version.cpp").stat().st_mtime_ns == written, "the same version is not compiled again"
