"""What must hold for the objects that Bevel's patched charts render. Each function yields sentences about faults."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.network.model import Network
from bevel_tui.plan.chart_manifests import behaviours, manifests
from bevel_tui.platforms.common.exposure import NamespaceObjects
from bevel_tui.platforms.registry import platform
from bevel_tui.records.steps import ReleaseStep
from tests.charts.rendering import Objects, resolved
from tests.charts.summaries import summarize_manifest, summarize_workload

WORKLOADS = ("Job", "StatefulSet", "Deployment")


def compare_with_placeholder(step: ReleaseStep, rendered: Objects) -> Iterator[str]:
    """Objects, hooks, hosts, ports, containers and mounts must be those of the placeholder chart."""
    real, placeholders = _index(rendered), _index(manifests(replace(step, values=resolved(step.values))))
    for name in sorted(real.keys() ^ placeholders.keys()):
        yield f"only the {'chart' if name in real else 'placeholder'} has {name}"
    for name in sorted(real.keys() & placeholders.keys()):
        theirs, ours = _summarize(real[name]), _summarize(placeholders[name])
        # a placeholder may leave out data of ConfigMaps and ports of containers
        for key in ("data", "container ports"):
            if surplus := set(ours.pop(key, ())) - set(theirs.pop(key, ())):
                yield f"{name}: only the placeholder has the {key} {sorted(surplus)}"
        for key in sorted(theirs.keys() | ours.keys()):
            if theirs.get(key) != ours.get(key):
                yield f"{name}: {key} is {theirs.get(key)} in the chart, but {ours.get(key)} in the placeholder"


def find_unknown_containers(step: ReleaseStep, rendered: Objects) -> Iterator[str]:
    """The sandbox must know what each container does."""
    for name, manifest in _index(rendered).items():
        if manifest["kind"] not in WORKLOADS:
            continue
        pod = manifest["spec"]["template"]["spec"]
        entries = [
            entry
            for entry in behaviours()[step.chart].pods
            if entry.kind == manifest["kind"] and re.fullmatch(entry.workload, manifest["metadata"]["name"])
        ]
        for is_init, containers in ((True, pod.get("initContainers") or ()), (False, pod["containers"])):
            for container in containers:
                entry = next((entry for entry in entries if re.fullmatch(entry.container, container["name"])), None)
                if entry is None or entry.init is not is_init:
                    yield f"{name}: no behaviour has the container {container['name']}"


def find_exposures(network: Network, steps: Sequence[ReleaseStep], rendered: Sequence[Objects]) -> Iterator[str]:
    """The checks of `bevel-tui check` must find nothing in a new network."""
    for organization in network.organizations:
        by_kind = defaultdict(list)
        for step, objects in zip(steps, rendered, strict=True):
            for manifest in objects if step.organization == organization.name else ():
                by_kind[manifest["kind"]].append(manifest)
        find = platform(network.platform.type).checks().find_exposures
        for exposure in find(network, organization, NamespaceObjects(by_kind)):
            yield f"{organization.name}: {exposure.code}: {'; '.join(exposure.evidence)}"


def _index(objects: Sequence[Mapping[str, Any]]) -> dict[str, Mapping[str, Any]]:
    return {f"{manifest['kind']}/{manifest['metadata']['name']}": manifest for manifest in objects}


def _summarize(manifest: Mapping[str, Any]) -> dict[str, Any]:
    facts = summarize_manifest(manifest)
    facts.pop("keys", None)
    if manifest["kind"] == "ConfigMap":
        facts["data"] = list(manifest.get("data") or ())
    if manifest["kind"] == "StorageClass":
        for key in ("provisioner", "parameters", "volumeBindingMode", "allowedTopologies"):
            facts[key] = manifest.get(key)
    if manifest["kind"] in WORKLOADS:
        facts.update(summarize_workload(manifest))
        facts["account"] = facts["account"] or "default"
        facts["container ports"] = facts.pop("ports")
        # charts look in the cluster for the founder's own map; offline they take the other
        facts["needs"] = sorted(re.sub(r"/(.+-)?orderer-tls-cacert$", "/orderer-tls-cacert", n) for n in facts["needs"])
    return facts
