"""Taking a network down: the safe order, what stays, and doing it twice."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from bevel_tui.clusters.helm.driver import HelmOutcome
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.operations.deploy.remove.destroy import (
    CLAIM_DELETION_TIMEOUT_SECONDS,
    CRD_DELETION_TIMEOUT_SECONDS,
    Removal,
)
from bevel_tui.plan.removal_order import removal_needs
from bevel_tui.plan.step_queries import put_needs_first
from bevel_tui.records.events import DATA_KEPT
from bevel_tui.records.steps import Expected, NamespaceStep, ObjectRef, ReleaseStep
from tests.sampling import count_examples

pytestmark = pytest.mark.looptime(start=0)


def verbs(harness: Any, since: int) -> list[str]:
    return [name for verb, name in harness.helm.verbs()[since:] if verb == "uninstall"]


async def test_releases_are_removed_in_reverse_and_gateways_last(harness: Any) -> None:
    await harness.run()
    done = len(harness.helm.operations)
    events = await harness.run("destroy")
    assert events[0].command == "destroy"
    assert (events[-1].outcome, events[-1].exit_code) == ("ok", 0), events[-1].error
    gone = verbs(harness, done)
    assert sorted(gone) == sorted(s.id for s in harness.plan.steps if s.kind == "release")
    at = {name: index for index, name in enumerate(gone)}
    assert at["east/alpha/validator-1"] < at["east/alpha/genesis"]
    assert at["west/beta/member"] < at["west/beta/genesis"]
    assert at["east/alpha/genesis"] < at["east/gateway-ns/gateway"]


async def test_destroy_keeps_ledger_data_and_skips_key_hooks(harness: Any) -> None:
    await harness.run()
    east = harness.clusters["east"]
    east.put(
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": "data-validator-1-0", "namespace": "alpha"},
        }
    )
    await harness.run("destroy")
    assert all(not o.keep_hooks for o in harness.helm.operations if o.verb == "uninstall")
    there = {key[1:] for key in east.objects}
    assert ("PersistentVolumeClaim", "alpha", "data-validator-1-0") in there
    assert ("Secret", "alpha", "validator-keys") in there
    assert ("ConfigMap", "alpha", "besu-genesis") in there
    assert ("Namespace", None, "alpha") in there
    assert ("ConfigMap", "bevel-tui", "bevel-tui-supply") not in there
    assert ("Secret", "alpha", "roottoken") not in there
    assert ("Job", "alpha", "validator-1-hook") not in there
    assert not any(kind == "Lease" for kind, *_ in there)


async def test_destroy_removes_hooks_of_an_earlier_version(harness: Any) -> None:
    hook = ObjectRef("batch/v1", "Job", "earlier-hook", "alpha")
    steps = [replace(s, earlier_hooks=(hook,)) if s.id == "east/alpha/validator-1" else s for s in harness.plan.steps]
    harness.plan = replace(harness.plan, steps=tuple(steps))
    await harness.run()
    east = harness.clusters["east"]
    east.put({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": hook.name, "namespace": "alpha"}})
    await harness.run("destroy")
    assert ("Job", "alpha", hook.name) not in {key[1:] for key in east.objects}


async def test_destroy_says_at_its_end_what_is_left(harness: Any) -> None:
    await harness.run()
    for purge in (False, True):
        events = await harness.run("destroy", purge_data=purge)
        left = [event for event in events[-4:] if event.type == "notice"]
        assert any(notice.code == DATA_KEPT and "east/alpha" in notice.text for notice in left) == (not purge)
        assert any(notice.cluster == "east" and "east.example.com" in notice.text for notice in left)


async def test_purge_removes_data_and_the_namespaces_that_are_ours(harness: Any) -> None:
    beta = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "beta"}}
    harness.clusters["west"].put(beta)  # somebody else's
    await harness.run()
    claims = ("data-validator-1-0", "data-other-0")
    for name in claims:
        harness.clusters["east"].put(
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name, "namespace": "alpha"}}
        )
    events = await harness.run("destroy", purge_data=True)
    assert events[-1].exit_code == 0, events[-1].error
    assert all(o.keep_hooks for o in harness.helm.operations if o.verb == "uninstall")
    east = {key[1:] for key in harness.clusters["east"].objects}
    west = {key[1:] for key in harness.clusters["west"].objects}
    assert ("Namespace", None, "alpha") not in east
    assert ("Namespace", None, "bevel-tui") not in east
    assert ("Namespace", None, "beta") in west


@pytest.mark.parametrize(("pod_ends_after", "stays"), [(30, False), (2 * CLAIM_DELETION_TIMEOUT_SECONDS, True)])
async def test_purge_waits_for_claims_in_a_namespace_that_stays(harness, pod_ends_after, stays):
    east, key = harness.clusters["east"], ("v1", "PersistentVolumeClaim", "alpha", "data-validator-1-0")
    east.put({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "alpha"}})
    await harness.run()
    claim = {"apiVersion": "v1", "kind": key[1], "metadata": {"name": key[3], "namespace": "alpha"}}
    east.put(claim)
    delete = east.delete

    async def protect_claims(ref, **options):
        if ref.kind != key[1]:
            return await delete(ref, **options)
        east.put({**claim, "metadata": {**claim["metadata"], "deletionTimestamp": "2026-01-01T00:00:00Z"}})
        asyncio.get_running_loop().call_later(pod_ends_after, east.remove, *key)
        return True

    east.delete = protect_claims
    events = await harness.run("destroy", purge_data=True)
    assert events[-1].exit_code == 0, events[-1].error
    assert (key in east.objects) == stays
    assert any(e.type == "notice" and e.code == "claim-stays" for e in events) == stays


async def test_a_removal_hook_that_fails_does_not_stop_a_purge(harness: Any) -> None:
    await harness.run()
    run = harness.helm.run

    async def broken(operation: Any, *, cancel: Any = None) -> HelmOutcome:
        if operation.verb == "uninstall" and operation.keep_hooks and operation.release == "member":
            return HelmOutcome(ok=False, error="hook timed out", reason="hook")
        return await run(operation, cancel=cancel)

    harness.helm.run = broken
    events = await harness.run("destroy", purge_data=True)
    assert events[-1].exit_code == 0
    assert any(e.level == "warning" and e.step and "hooks" in e.text for e in events if e.type == "notice")


async def test_destroying_twice_or_nothing_writes_nothing(harness: Any) -> None:
    await harness.run("destroy")
    assert harness.writes() == []
    await harness.run()
    await harness.run("destroy")
    writes, operations = len(harness.writes()), len(harness.helm.operations)
    events = await harness.run("destroy")
    assert events[-1].exit_code == 0
    assert (len(harness.writes()), len(harness.helm.operations)) == (writes, operations)


@pytest.mark.parametrize("program", ["Argo CD", "Flux"])
async def test_releases_of_gitops_programs_stay(harness: Any, program: str) -> None:
    await harness.run()
    east = harness.clusters["east"]
    step = next(step for step in harness.plan.steps if step.id == "east/alpha/validator-1")
    marks = {
        "Argo CD": {"annotations": {"argocd.argoproj.io/tracking-id": "founder:apps/StatefulSet:alpha/validator-1"}},
        "Flux": {"labels": {"helm.toolkit.fluxcd.io/name": "founder"}},
    }
    for item in step.expects:
        ref = item.ref
        key = (ref.api_version, ref.kind, ref.namespace, ref.name)
        if not item.hook and key in east.objects:
            east.objects[key]["metadata"] |= marks[program]
    if program == "Argo CD":  # it renders the chart without Helm
        for key in [key for key in east.objects if key[3].startswith("sh.helm.release.v1.validator-1.")]:
            del east.objects[key]
    done = len(harness.helm.operations)
    events = await harness.run("destroy", purge_data=True)
    assert events[-1].exit_code == 0, events[-1].error
    assert "east/alpha/validator-1" not in verbs(harness, done)
    assert "west/beta/member" in verbs(harness, done)
    (told,) = [event.text for event in events if event.type == "notice" and event.level == "warning"]
    assert program in told and "east/alpha" in told and "founder" in told
    there = {key[1:] for key in east.objects}
    assert {("Secret", "alpha", "validator-keys"), ("Namespace", None, "alpha")} <= there


async def test_what_fails_keeps_the_inventory_and_what_it_needs(harness: Any) -> None:
    await harness.run()
    harness.helm.answers["member"] = HelmOutcome(ok=False, error="forbidden", reason="api")
    done = len(harness.helm.operations)
    events = await harness.run("destroy")
    assert events[-1].exit_code == 1
    assert "west/beta/genesis" not in verbs(harness, done)
    assert "east/alpha/validator-1" in verbs(harness, done)
    assert ("v1", "ConfigMap", "bevel-tui", "bevel-tui-supply") in harness.clusters["west"].objects
    harness.helm.answers.clear()
    again = await harness.run("destroy")
    assert again[-1].exit_code == 0


async def test_deploy_after_destroy_brings_it_back(harness: Any) -> None:
    await harness.run()
    await harness.run("destroy")
    events = await harness.run()
    assert events[-1].exit_code == 0


@settings(max_examples=count_examples(60, 200), deadline=None)
@given(st.data())
def test_nothing_is_removed_before_what_depended_on_it(data: Any) -> None:
    count = data.draw(st.integers(1, 10))
    steps: list[Any] = []
    for index in range(count):
        cluster, namespace = data.draw(st.sampled_from("ab")), data.draw(st.sampled_from("xyz"))
        needs = data.draw(st.sets(st.sampled_from([s.id for s in steps]), max_size=3)) if steps else set()
        # As platforms promise: a namespace's first release comes before its others.
        first = next((s.id for s in steps if s.cluster == cluster and s.namespace == namespace), None)
        steps.append(
            ReleaseStep(
                id=f"r{index}",
                cluster=cluster,
                namespace=namespace,
                release=f"r{index}",
                chart="c",
                chart_version="1",
                origin=data.draw(st.sampled_from(["ledger", "ledger", "gateways", "own"])),
                needs=tuple(sorted(needs | ({first} if first else set()))),
            )
        )
    steps.append(NamespaceStep(id="ns", cluster="a", namespace="x"))
    before = removal_needs(steps)
    order = {step_id: index for index, step_id in enumerate(put_needs_first(before))}
    assert set(order) == {step.id for step in steps}
    for step in steps:
        for need in step.needs:
            if next(s for s in steps if s.id == need).cluster == step.cluster:
                assert step.id in before[need]
                assert order[step.id] < order[need]
    assert set(before["ns"]) == {s.id for s in steps if s.cluster == "a" and s.namespace == "x" and s.id != "ns"}


class _Definitions:
    """An API server that has forgotten that it was about to delete a definition. It looks again when that changes, and
    deletes it `ready` seconds after the start or never."""

    def __init__(self, ready: float | None) -> None:
        self.ready = ready
        self.there = True
        self.gone = asyncio.Event()
        self.reminded = 0

    async def get(self, ref: Any) -> dict[str, Any] | None:
        held = {"name": ref.name, "deletionTimestamp": "now", "annotations": {"a": "b"}}
        return {"kind": ref.kind, "metadata": held} if self.there else None

    async def replace(self, obj: Any) -> dict[str, Any]:
        assert obj["metadata"]["annotations"].keys() == {"a", "bevel-tui.dev/reminded"}
        self.reminded += 1
        if self.reminded == 1:
            raise ApiError(409, "Conflict", "the object has been modified")
        if self.ready is not None and asyncio.get_running_loop().time() >= self.ready:
            self.there = False
            self.gone.set()
        return dict(obj)

    async def watch(self, api_version: str, kind: str, namespace: str | None, **_: Any) -> Any:
        yield "SYNCED", {}
        await self.gone.wait()
        yield "DELETED", {"metadata": {"name": "mappings.getambassador.io"}}


@pytest.mark.parametrize(("ready", "outcome"), [(30.0, None), (None, "failed")])
async def test_definitions_are_waited_for_until_they_are_gone(ready: float | None, outcome: str | None) -> None:
    ref = ObjectRef("apiextensions.k8s.io/v1", "CustomResourceDefinition", "mappings.getambassador.io")
    step = ReleaseStep(
        id="east/crds", cluster="east", release="crds", chart="crds", chart_version="1", expects=(Expected(ref),)
    )
    emitted: list[Any] = []
    removal = object.__new__(Removal)
    removal.run = SimpleNamespace(emit=emitted.append)  # type: ignore[assignment]
    removal.cancel = Cancellation()
    began = asyncio.get_running_loop().time()
    result = await removal._wait_for_crd_deletion(step, SimpleNamespace(client=_Definitions(ready)))  # type: ignore[arg-type]
    assert asyncio.get_running_loop().time() - began == (30.0 if outcome is None else CRD_DELETION_TIMEOUT_SECONDS)
    assert (result.outcome if result is not None else None) == outcome
    (reason,) = emitted[0].waiting_for
    assert ref.name in reason
    if result is not None:
        assert "CustomResourceDefinition mappings.getambassador.io" in str(result.reason)
