"""A remedy does not depend on whether the log could be read."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui import api
from bevel_tui.diagnosis.snapshot_file import from_tree
from tests.diagnosis.fixture_files import FIXTURES, read_fixture


def test_a_node_that_exits_with_0_gets_the_same_remedy_without_its_log():
    snapshot = from_tree(read_fixture(FIXTURES / "pod-crash" / "must-ended-well.yaml")["snapshot"])
    (cluster,) = snapshot.clusters
    assert cluster.logs
    (unread,) = api.diagnose(replace(snapshot, clusters=(replace(cluster, logs={}),))).roots
    (empty,) = api.diagnose(replace(snapshot, clusters=(replace(cluster, logs=dict.fromkeys(cluster.logs, ())),))).roots
    assert unread.remedy == empty.remedy
    assert (unread.effect, empty.effect) == ("reads", "restarts")
