"""A context that leads to another cluster than in the last deployment."""

from __future__ import annotations

import json

import pytest

from bevel_tui.plan.running.cluster_identities import KEY, describe_other_cluster, find_namesakes, recorded_uids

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


def test_inventories_of_earlier_versions_have_no_identities() -> None:
    earlier, edited = {"network.yaml": "kind: Network"}, {KEY: "east"}
    assert recorded_uids([earlier, edited]) == {}
    assert recorded_uids([earlier, {KEY: json.dumps(RECORDED)}]) == RECORDED


@pytest.mark.parametrize(
    ("known_in_west", "west_uid", "namesakes"),
    [
        (RECORDED, "uid-2", []),
        ({"east": "uid-3", "west": "uid-4"}, "uid-4", ["west"]),
        ({"east": "uid-3", "west": "uid-4"}, "", ["west"]),  # the user may not read namespace kube-system
        ({"west": "uid-4"}, "uid-4", ["west"]),  # the namesake has only this cluster
        ({"east": "uid-1", "west": "uid-4"}, "uid-4", []),  # a replacement, whose deployment has not reached east yet
        (RECORDED, "uid-4", []),  # another program has copied the cluster with its records
    ],
)
def test_records_of_a_namesake_are_recognized(known_in_west, west_uid, namesakes) -> None:
    assert find_namesakes({"east": RECORDED, "west": known_in_west}, {"east": "uid-1", "west": west_uid}) == namesakes
