"""Hosts for pytest, here and in tests/package."""
import pytest
from base_system import PROJECT
from hosts import Site


@pytest.fixture(scope="session")
def installed_site():
    with Site() as site:
        site.install()
        yield site


@pytest.fixture(scope="module")
def site(installed_site):
    """Each file begins without hosts."""
    yield installed_site
    installed_site.clear()


def pytest_exception_interact(node, report):
    """Hosts go with their tests, so their logs are kept at a failure."""
    fixtures = getattr(node, "funcargs", {})
    site = fixtures["saved_pasts"].site if "saved_pasts" in fixtures else fixtures.get("installed_site")
    if site is None:
        return
    kept = PROJECT / "build/site/logs" / node.name.replace("/", "_")
    kept.mkdir(parents=True, exist_ok=True)
    site.keep_logs(kept)
    report.sections.append(("logs of the hosts", str(kept)))
