"""docs/packages.md, "The tar file"."""
from manual import blocks


def test_a_node_runs_from_it(site):
    [host] = site.begin("db1")
    host.type("dpkg --purge matriarch")
    for command in blocks("docs/packages.md", "## The tar file")[0]:
        host.type(f"cd /src/build/packages && {command}")
    host.type("matriarch create")
    assert host.ask("SELECT current_setting('cluster_name'), pg_is_in_recovery(), current_setting('matriarch.commits_protected')") == "main|f|on"
