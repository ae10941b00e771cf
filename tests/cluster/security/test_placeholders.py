"""The CHANGE-ME of the samples, where a secret belongs."""

import pytest
from herd import system
from herd.day_two import DayTwo

pytestmark = pytest.mark.long


def test_no_cluster_is_founded_with_one(build):
    with DayTwo(build, size=1) as cluster:
        [node] = cluster.nodes
        node.extra["restapi"] = {"authentication": {"username": "operator", "password": "CHANGE-ME"}}
        code, said = node.run_to_its_end()
        assert code != 0 and not (node.data / "PG_VERSION").exists()
        assert "restapi.authentication.password" in said.partition("cannot initialize a cluster")[2]


def test_a_cluster_that_has_one_serves_at_risk(build):
    with DayTwo(build, size=1) as cluster:
        cluster.start()
        [node] = cluster.nodes
        node.stop()
        node.extra["restapi"] = {"authentication": {"username": "operator", "password": "CHANGE-ME"}}
        del node.write_settings
        node.start()
        cluster.wait_healthy()

        def causes():
            return {cause["code"]: cause["severity"] for cause in cluster.report()["because"]}
        system.wait_until(lambda: causes().get("placeholder_secret") == "risk", 30, causes)
