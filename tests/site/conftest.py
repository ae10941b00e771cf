"""The site that a story begins with: see README.md."""
import pytest
from busy_site import add_app, add_repository, add_residents
from cluster import Cluster
from hosts import Site
from old_cluster import Pasts
from site_fixtures import installed_site, pytest_exception_interact, site  # noqa: F401
from traits import SHARED


def pytest_configure(config):
    config.addinivalue_line("markers", "long: runs in ./check --hunt; what has no marker runs in ./check --release")


@pytest.fixture(scope="module")
def cluster(site):  # noqa: F811
    return Cluster(site.begin("db1", "db2", "db3"))


@pytest.fixture(scope="module")
def repository(cluster):
    """Has the first backup, and gets the cluster's WAL."""
    return add_repository(cluster)


@pytest.fixture(scope="module")
def app(cluster):
    """The host of the routers and the clients."""
    return add_app(cluster)


@pytest.fixture(scope="module")
def residents(cluster, repository, app):
    """They come after the first backup, so all that they write must come back from the archive."""
    return add_residents(cluster, app)


@pytest.fixture(scope="session")
def saved_pasts():
    """At a site of their own, whose hosts have more programs."""
    with Site(in_memory=True) as own:
        own.install()
        yield Pasts(own, SHARED)


@pytest.fixture(scope="module")
def pasts(saved_pasts):
    """`cluster(VERSION, TRAITS)` gives an old cluster."""
    yield saved_pasts
    saved_pasts.site.clear()


def pytest_terminal_summary(terminalreporter):
    """The figures that tests have noted with `record_property`."""
    for outcome in ("passed", "failed"):
        for report in terminalreporter.getreports(outcome):
            for name, value in report.user_properties:
                terminalreporter.write_line(f"{name}: {value}")
