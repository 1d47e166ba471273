"""Rights: everything that is missing at once, with roles that grant exactly that."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import yaml

from bevel_tui.clusters.survey.permissions import find_missing_permissions
from bevel_tui.plan.observed.rbac import Permission, describe_needs, render_roles

NEEDS = (
    Permission("org", "apps", "statefulsets", "create"),
    Permission("org", "apps", "statefulsets", "patch"),
    Permission("org", "", "secrets", "create"),
    Permission("other", "batch", "jobs", "create"),
    Permission(None, "", "namespaces", "create"),
)


class Reviewer:
    """An API server that allows what `allowed` says, and counts."""

    def __init__(self, *allowed: Permission) -> None:
        self.allowed = set(allowed)
        self.asked: list[Permission] = []

    async def create(self, obj: Mapping[str, Any]) -> dict[str, Any]:
        want = obj["spec"]["resourceAttributes"]
        need = Permission(want.get("namespace"), want["group"], want["resource"], want["verb"])
        self.asked.append(need)
        return {**obj, "status": {"allowed": need in self.allowed}}


async def test_an_administrator_is_asked_one_question() -> None:
    reviewer = Reviewer(Permission(None, "*", "*", "*"))
    assert await find_missing_permissions(reviewer, NEEDS) == ()
    assert len(reviewer.asked) == 1


async def test_a_namespaces_administrator_is_asked_about_the_rest_only() -> None:
    reviewer = Reviewer(Permission("org", "*", "*", "*"), Permission("other", "batch", "jobs", "create"))
    assert await find_missing_permissions(reviewer, NEEDS) == (Permission(None, "", "namespaces", "create"),)
    assert not any(need.namespace == "org" and need.verb != "*" for need in reviewer.asked)


async def test_every_missing_right_is_listed_and_none_that_is_there() -> None:
    denied = {NEEDS[1], NEEDS[4]}
    found = await find_missing_permissions(Reviewer(*(set(NEEDS) - denied)), NEEDS)
    assert set(found) == denied
    assert describe_needs(found) == ("cluster-wide: create namespaces", "namespace org: patch statefulsets.apps")


async def test_nothing_needed_is_nothing_asked() -> None:
    reviewer = Reviewer()
    assert await find_missing_permissions(reviewer, ()) == ()
    assert reviewer.asked == []


def test_roles_are_yaml_that_grants_exactly_the_needs() -> None:
    granted = set()
    for role in yaml.safe_load_all(render_roles(NEEDS, "bevel-tui-x")):
        assert role["kind"] == ("Role" if role["metadata"].get("namespace") else "ClusterRole")
        for rule in role["rules"]:
            granted |= {
                Permission(role["metadata"].get("namespace"), group, resource, verb)
                for group in rule["apiGroups"]
                for resource in rule["resources"]
                for verb in rule["verbs"]
            }
    assert granted == set(NEEDS)
    assert render_roles((), "x") == ""
