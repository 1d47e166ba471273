"""A context that leads to another cluster than in the last deployment."""

from __future__ import annotations

import json

import pytest

from bevel_tui.plan.observed.cluster_identities import KEY, Home, describe_other_cluster, format_homes, read_homes

RECORDED = {"east": "uid-1", "west": "uid-2"}


@pytest.mark.parametrize(
    ("uid", "recorded", "expected"),
    [
        ("uid-1", RECORDED, ""),
        ("uid-2", RECORDED, "cluster west of this network"),
        ("uid-3", RECORDED, "another cluster"),
        ("uid-1", {}, ""),  # an earlier version wrote the inventory
        ("", RECORDED, ""),  # the user may not read namespace kube-system
    ],
)
def test_another_cluster_is_recognized_by_its_uid(uid: str, recorded: dict[str, str], expected: str) -> None:
    assert describe_other_cluster("east", uid, recorded) == expected


def test_records_of_earlier_versions_have_no_homes_or_no_moves() -> None:
    assert read_homes({"network.yaml": "kind: Network"}) == read_homes({KEY: "east"}) == {}
    assert read_homes({KEY: json.dumps(RECORDED)}) == {"east": Home("uid-1"), "west": Home("uid-2")}


def test_a_network_that_never_moved_is_stored_as_before() -> None:
    assert format_homes({"east": Home("uid-1"), "west": Home("uid-2")}) == {KEY: json.dumps(RECORDED)}
    moved = {"east": Home("uid-1"), "west": Home("uid-3", 2)}
    assert read_homes(format_homes(moved)) == moved
