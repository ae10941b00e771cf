"""One release of the present commit, signed by a key that is made for it, into a directory that has the release before."""
import shutil
import sys
import tempfile
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[1] / "site"))
from base_system import PROJECT, download_for, output, run  # noqa: E402
from hosts import Site  # noqa: E402
from releaser import Releaser  # noqa: E402
from site_fixtures import pytest_exception_interact, site  # noqa: E402, F401


def pytest_addoption(parser):
    parser.addoption("--earlier", default="21e7e9f5", help="the commit of the release before")
    parser.addoption("--native", action="store_true", help="leave arm64 out, which halves the time")


@pytest.fixture(scope="session")
def releaser():
    with tempfile.TemporaryDirectory() as keyring:
        yield Releaser(keyring)
        run("gpgconf", "--homedir", keyring, "--kill", "all")


@pytest.fixture(scope="session")
def earlier_package(request):
    tree = Path(output(PROJECT / "scripts/build-commit", request.config.getoption("--earlier"))).parents[1]
    run(tree / "package", "native", "deb")
    [package] = tree.glob("build/packages/matriarch_*.deb")
    return package


@pytest.fixture(scope="session")
def architectures(request):
    return ["amd64"] if request.config.getoption("--native") else ["amd64", "arm64"]


@pytest.fixture(scope="session")
def published(releaser, earlier_package, architectures):
    directory = PROJECT / "build/release-test/published"
    shutil.rmtree(directory, ignore_errors=True)
    releaser.publish_by_hand(earlier_package, directory)
    shutil.copy(earlier_package, directory / "apt/pool/planted_1_amd64.deb")
    (releaser.clone / "docs/uncommitted.md").write_text("not of the tag")
    done = releaser.release(releaser.tag, "--key", releaser.key, "--into", directory, *(["--native"] if len(architectures) == 1 else []), shown=True)
    assert done.returncode == 0
    return directory


@pytest.fixture(scope="session", params=["bookworm", "trixie"])
def installed_site(request, published):
    """Its hosts have neither Matriarch nor a server. They see the release as /src/published."""
    with Site(request.param) as fresh:
        shutil.copytree(published, fresh.shared / "published", ignore=shutil.ignore_patterns("*-image-*"))
        shutil.copytree(PROJECT / "tests/site/programs", fresh.shared / "programs")
        for package in published.glob("apt/pool/matriarch_*_amd64.deb"):
            download_for(fresh.layers[0], package)
        yield fresh


@pytest.fixture(scope="module")
def url(site):  # noqa: F811
    [server] = site.begin("backup")
    server.serve("web", "/usr/bin/python3 -m http.server --directory /src/published 80")
    server.type("curl -fsS --retry 10 --retry-connrefused --retry-delay 1 -o /dev/null http://localhost/matriarch.asc")
    return f"http://{server.address}"
