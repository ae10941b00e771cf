"""Two data centres and a witness in a third, by `create` and `join` (docs/multi-datacenter.md)."""
import json

from manual import blocks, join_lines, until


def test_each_of_three_sites_may_be_lost(site):
    first, second, witness = site.begin("db1", "db2", "db3")
    for_second, for_witness = join_lines(first.type("matriarch create --site A"))
    assert "specify this host's site with --site" in second.type(f"{for_second} 2>&1", may_fail=True)
    second.type(f"{for_second} --site 2")
    witness.type(f"{for_witness} --witness --site Zürich")
    first.type(blocks("docs/multi-datacenter.md")[0][0], "y\n")

    def survived():
        return [row["site"] for row in json.loads(first.type("matriarch doctor --json", may_fail=True, quiet=True))["sites"] if row["survived"]]
    until(lambda: survived() == ["2", "A", "Zürich"], 60, lambda: first.type("matriarch doctor", may_fail=True))
