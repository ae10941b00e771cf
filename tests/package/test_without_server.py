"""The package alone, as on an application's host, brings no server. `create` and `join` get one."""
import shutil

import pytest
from base_system import PROJECT, download_for
from hosts import Site
from manual import join_lines, streams, until

HAS_SERVER = "ls /usr/lib/postgresql/*/bin/postgres"


@pytest.fixture(scope="module")
def hosts():
    with Site() as site:
        [package] = (PROJECT / "build/packages").glob("matriarch_*.deb")
        site.shared.mkdir()
        shutil.copy(package, site.shared)
        download_for(site.layers[0], package)
        [image] = site.begin("image")
        image.type("apt-get install -qq /src/matriarch_*.deb", quiet=True)
        site.add_layer(image)
        yield site.begin("db1", "db2")


def test_the_package_brings_psql_and_no_server(hosts):
    assert "psql" in hosts[0].type("psql --version") and not hosts[0].type(HAS_SERVER, may_fail=True)


def test_no_server_is_installed_over_data_or_in_a_dry_run(hosts):
    assert "apt install postgresql" in hosts[0].type("matriarch create --dry-run 2>&1", may_fail=True)
    hosts[0].type("mkdir -p /var/lib/postgresql/15/main")
    assert "apt install postgresql" in hosts[0].type("matriarch create 2>&1", may_fail=True)
    assert not hosts[0].type(HAS_SERVER, may_fail=True)
    hosts[0].type("rm -r /var/lib/postgresql/15")


def test_create_and_join_install_one(hosts):
    said = hosts[1].type(join_lines(hosts[0].type("matriarch create"))[0])
    until(lambda: streams(hosts[0], 1), 30, "the standby streams")
    assert "will find no primary while db2 is the primary" in said
