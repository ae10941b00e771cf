"""What ./package makes, and what its programs ask of a system."""
import re

import pytest
from base_system import PROJECT, output, run

PACKAGES = PROJECT / "build/packages"
# What RHEL 9.0 has, the oldest system that is promised.
LIBRARIES = {"libc.so.6", "libm.so.6", "ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1", "libssl.so.3", "libcrypto.so.3", "libpq.so.5"}
NEWEST = {"GLIBC": (2, 34), "OPENSSL": (3, 0, 0)}


@pytest.fixture(scope="module", params=[("amd64", "x86_64", "X86-64"), pytest.param(("arm64", "aarch64", "AArch64"), marks=pytest.mark.arm64)], ids=("amd64", "arm64"))
def architecture(request):
    return dict(zip(("deb", "rpm", "elf"), request.param))


@pytest.fixture(scope="module")
def directory(architecture):
    return PACKAGES if architecture["deb"] == "amd64" else PACKAGES / "arm64"


@pytest.fixture(scope="module")
def trees(architecture, directory, tmp_path_factory):
    """The /usr of the deb, the rpm and the tar file."""
    unpack = (f"dpkg-deb -x {directory}/matriarch_*_{architecture['deb']}.deb .",
              f"rpm2archive - < {directory}/matriarch-*.{architecture['rpm']}.rpm | tar -xz",
              f"mkdir usr; tar -xf {directory}/matriarch-*-{architecture['deb']}.tar.gz --strip-components=1 -C usr")
    places = [tmp_path_factory.mktemp("tree") for _ in unpack]
    for command, place in zip(unpack, places):
        run("bash", "-ec", command, cwd=place)
    return [place / "usr" for place in places]


def test_every_file_has_its_checksum(directory):
    checked = run("sha256sum", "--check", "SHA256SUMS", cwd=directory, capture_output=True, text=True).stdout
    assert checked.count(": OK") == len(list(directory.glob("matriarch*"))) == 6


@pytest.mark.parametrize("program", ["matriarch", "matriarch-guardian"])
def test_all_formats_hold_the_same_build(architecture, trees, program):
    headers = [output("readelf", "--file-header", "--notes", tree / "bin" / program) for tree in trees]
    assert all(architecture["elf"] in header for header in headers)
    assert len({re.search(r"Build ID: (\w+)", header)[1] for header in headers}) == 1


def test_all_formats_hold_the_libraries_and_their_source(architecture, trees):
    versions = {13, 15, 17, 18, 19} | ({14, 16} if architecture["deb"] == "amd64" else set())
    for tree in trees:
        assert (tree / "share/matriarch/preload/Makefile").exists()
        for version in versions:
            said = output("readelf", "--file-header", "--version-info", "--wide", tree / f"lib/matriarch/matriarch_commits-{version}.so")
            assert architecture["elf"] in said and all(int(minor) <= 34 for minor in re.findall(r"GLIBC_2\.(\d+)", said))


def test_the_program_needs_only_glibc_2_34_openssl_3_and_libpq(trees):
    said = output("readelf", "--dynamic", "--version-info", "--wide", trees[0] / "bin/matriarch")
    assert {"libpq.so.5"} < set(re.findall(r"Shared library: \[(.*)\]", said)) <= LIBRARIES
    assert "RUNPATH" not in said and "RPATH" not in said
    versions = re.findall(r"Name: (\S+)", said)
    assert "GLIBC_2.34" in versions
    for name, _, number in (version.partition("_") for version in versions):
        assert tuple(map(int, number.split("."))) <= NEWEST[name], f"{name} {number}"


def test_the_program_is_hardened(trees):
    said = output("readelf", "--dynamic", "--segments", "--dyn-syms", "--wide", trees[0] / "bin/matriarch")
    for mark in (" PIE", "GNU_RELRO", "BIND_NOW", "__stack_chk_fail", "printf_chk"):
        assert mark in said


def test_the_guardian_needs_no_library(trees):
    assert "no dynamic section" in output("readelf", "--dynamic", trees[0] / "bin/matriarch-guardian")


def test_the_rpm_asks_for_those_libraries_and_owns_no_directory_of_the_system(architecture, directory):
    [rpm] = directory.glob(f"*.{architecture['rpm']}.rpm")
    wanted = {line.split("(")[0] for line in output("rpm", "-qp", "--requires", rpm).splitlines()}
    assert "libpq.so.5" in wanted and wanted - LIBRARIES - {"rtld"} == {"/bin/sh", "rpmlib", "shadow-utils", "util-linux"}
    assert all("matriarch" in path for path in output("rpm", "-qpl", rpm).splitlines())


def test_the_licences_of_linked_libraries_come_along(trees):
    for tree in trees:
        for library in ("libraft", "libuv1", "libc-ares", "libyaml-cpp", "libfmt", "libspdlog", "liblz4", "libutf8proc", "libstdc++6", "libc6"):
            assert "Copyright" in (tree / "share/doc/matriarch/licenses" / library / "copyright").read_text()
