"""Runs commands on an adopted network, and checks which objects have changed."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import yaml

from bevel_tui import api
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy.plan_diff import Change
from bevel_tui.plan.observed.installed_values import running
from bevel_tui.records.events import AnyEvent, CheckDone, Notice, ReleaseApplied, RunFinished
from bevel_tui.records.steps import ObjectRef
from tests.interop.adoption.manual_installation import HelmUser

#: the kinds of objects that a deployed network consists of
KINDS = [
    ("v1", "Namespace"), ("v1", "ConfigMap"), ("v1", "Secret"), ("v1", "Service"), ("v1", "Pod"),
    ("v1", "PersistentVolumeClaim"), ("apps/v1", "StatefulSet"), ("apps/v1", "Deployment"), ("batch/v1", "Job"),
    ("storage.k8s.io/v1", "StorageClass"), ("getambassador.io/v3alpha1", "Mapping"),
    ("getambassador.io/v3alpha1", "TCPMapping"),
]  # fmt: skip

Versions = dict[tuple[str, str, str, str], str]


class Operator:
    """Runs commands on the preset of an adopted network."""

    def __init__(self, user: HelmUser, network: Network) -> None:
        self.person = user
        self.network = network
        self.options = RunOptions(kubeconfig=user.kubeconfig, journal=False)

    @property
    def document(self) -> dict[str, Any]:
        """The preset as data."""
        found: dict[str, Any] = yaml.safe_load(dump(self.network))
        return found

    def edit(self, document: Mapping[str, Any]) -> None:
        """Save a changed preset. An adopted network is open, so its first edit must choose its access."""
        self.network = parse(yaml.safe_dump({"access": "public", **document}))

    async def diff(self) -> list[Change]:
        """``plan --diff``"""
        return await api.changes(self.network, self.options)

    async def check(self) -> list[str]:
        """``check``: what failed, except for exposure, which fails on any network that Bevel has left open."""
        events = [event async for event in api.check(self.network, self.options)]
        end = events[-1]
        assert isinstance(end, RunFinished)
        assert end.outcome in ("ok", "unreachable"), end.error
        return [line for line in failed(events) if not line.startswith(("exposure-", "access"))]

    async def deploy(self, *known: str) -> dict[str, str]:
        """``deploy``: releases with what was done to them. The run has to end well, except for these checks (by id), which
        the network did not pass before either."""
        events = [event async for event in api.deploy(self.network, self.options)]
        end = events[-1]
        assert isinstance(end, RunFinished)
        assert end.outcome in ("ok", "unreachable"), end.error
        wrong = [line for line in failed(events) if line.partition(" ")[0] not in known]
        assert end.exit_code == 0 or (end.outcome == "unreachable" and known and not wrong), (end.error, failed(events))
        return {event.release: event.action for event in events if isinstance(event, ReleaseApplied)}

    async def destroy(self, *, purge: bool = False) -> tuple[dict[str, str], list[str]]:
        """``destroy``: releases with what was done to them, and warnings. The run has to end well."""
        options = replace(self.options, purge_data=purge)
        events = [event async for event in api.destroy(self.network, options)]
        end = events[-1]
        assert isinstance(end, RunFinished)
        assert end.exit_code == 0, end.error
        warnings = [event.text for event in events if isinstance(event, Notice) and event.level == "warning"]
        return {event.release: event.action for event in events if isinstance(event, ReleaseApplied)}, warnings

    async def values(self, context: str, namespace: str, release: str, revision: int = 1) -> Mapping[str, Any]:
        """``helm get values``"""
        record = ObjectRef("v1", "Secret", f"sh.helm.release.v1.{release}.v{revision}", namespace)
        secret = await self.person.box.clients[context].get(record)
        assert secret is not None, record
        return running(secret).given


def failed(events: list[AnyEvent]) -> list[str]:
    """Checks that failed, each with its sentence."""
    results = [event.result for event in events if isinstance(event, CheckDone)]
    assert results
    return [f"{one.id} {one.target}: {one.summary}" for one in results if one.status == "failed"]


async def read_resource_versions(user: HelmUser) -> Versions:
    """The resourceVersion of every object that a network could have, by context, kind, namespace and name."""
    found: Versions = {}
    for context, client in user.box.clients.items():
        for api_version, kind in KINDS:
            try:
                listed = await client.list(api_version, kind)
            except ApiError as error:
                assert error.status == 404
                continue
            for obj in listed:
                meta = obj["metadata"]
                if meta.get("namespace") not in {"kube-system", "kube-node-lease"}:
                    found[context, kind, meta.get("namespace", ""), meta["name"]] = meta["resourceVersion"]
    return found


def list_changed_objects(before: Versions, after: Versions) -> set[str]:
    """The objects that were added, changed or deleted, as ``Kind namespace/name``."""
    keys = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}
    return {f"{kind} {namespace}/{name}" for _, kind, namespace, name in keys}
