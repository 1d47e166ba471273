"""Compare a backup with what an organization's nodes need, and describe what it lacks. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from bevel_tui.network.model import Network
from bevel_tui.network.permanent_facts import resolve_network
from bevel_tui.operations.backup.backup_file import Backup
from bevel_tui.plan.build import build
from bevel_tui.plan.running.stored_records import read_facts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network_record import founding_name
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import KeysStep, ObjectRef, Produced, ReleaseStep, Step


@dataclass(frozen=True, slots=True)
class VolumeContent:
    """Data in the volumes of `release` that no node elsewhere has."""

    release: str
    content: str


def plan_steps(network: Network, organization: str) -> tuple[Step, ...]:
    """The steps of an organization in a network's plan. Empty if this version refuses the network."""
    try:
        return tuple(step for step in build(network).steps if step.organization == organization)
    except BevelError:
        return ()


def produced_objects(steps: Iterable[Step]) -> Iterator[Produced]:
    """The objects that the steps create and that no chart would create again with the same content."""
    for step in steps:
        if isinstance(step, ReleaseStep):
            yield from (produced for produced in step.produces if produced.keep)
        elif isinstance(step, KeysStep):
            yield Produced(ObjectRef("v1", "Secret", step.name, step.namespace), keep=True)


def missing_objects(network: Network, backup: Backup) -> tuple[ObjectRef, ...]:
    """The keys, certificates and genesis of the organization's nodes that the backup lacks.

    In a network with HashiCorp Vault, its secrets replace those of the cluster, so only ConfigMaps are considered.
    """
    saved = {(obj.kind, obj.namespace, obj.name): obj.data for obj in map(KubeObject, backup.objects)}
    missing: dict[ObjectRef, None] = {}
    for produced in produced_objects(plan_steps(_resolve_as_recorded(network, backup), backup.organization)):
        ref = produced.ref
        if network.vault is not None and ref.kind == "Secret":
            continue
        data = saved.get((ref.kind, ref.namespace, ref.name))
        # A password may be empty, but not all private values. Closed organizations have none in ConfigMaps.
        private_keys = produced.private if ref.kind == "Secret" else ()
        if data is None or (private_keys and not any(data.get(key) for key in private_keys)):
            missing[ref] = None
    return tuple(missing)


def _resolve_as_recorded(network: Network, backup: Backup) -> Network:
    """The network with the defaults and exposure that the backup has recorded, because an open organization has no passwords to save."""
    for obj in map(KubeObject, backup.objects):
        if obj.kind == "ConfigMap" and obj.name == founding_name(backup.network):
            with contextlib.suppress(ValueError, KeyError, TypeError, AttributeError, BevelError):
                return resolve_network(network, read_facts(obj.data))
    return network


def unsaved_volumes(network: Network, backup: Backup) -> tuple[VolumeContent, ...]:
    """The volumes that the backup lacks although no node of another organization, or in another cluster, has their
    content."""
    saved = {volume.release for volume in backup.volumes}
    is_ledger_unsaved = not saved and _is_ledger_in_one_cluster(network)
    steps = [step for step in plan_steps(network, backup.organization) if isinstance(step, ReleaseStep)]
    return tuple(
        VolumeContent(step.release, content)
        for step in steps
        if step.release not in saved
        for content in _list_unique_contents(network, step, is_ledger_unsaved=is_ledger_unsaved)
    )


def _list_unique_contents(network: Network, step: ReleaseStep, *, is_ledger_unsaved: bool) -> Iterator[str]:
    workloads = [item.ref.name for item in step.expects if item.ref.kind in {"StatefulSet", "Deployment"}]
    for part, content in platform(network.platform.type).only_in_volumes.get(step.chart, {}).items():
        if any(part in name for name in workloads):
            yield content
    if workloads and is_ledger_unsaved:
        yield f"the ledger, which exists only on nodes in cluster {step.cluster}"


def _is_ledger_in_one_cluster(network: Network) -> bool:
    """Whether all nodes have the same ledger and can be lost together."""
    contents = platform(network.platform.type).only_in_volumes.values()
    has_own_data = any("" in parts for parts in contents)  # these volumes are listed in any case
    return not has_own_data and len({organization.cluster for organization in network.organizations}) == 1


def describe_gaps(network: Network, backup: Backup) -> tuple[str, ...]:
    """Sentences about data that the backup leaves out although nothing else may have it."""
    gaps = []
    if network.vault is not None and not backup.vault:
        gaps.append(f"The backup of {backup.organization} does not contain its secrets in HashiCorp Vault.")
    by_content: dict[str, list[str]] = {}
    for volume in unsaved_volumes(network, backup):
        by_content.setdefault(volume.content, []).append(volume.release)
    if by_content:
        parts = "; ".join(f"{content} ({', '.join(releases)})" for content, releases in by_content.items())
        gaps.append(
            f"The backup of {backup.organization} does not contain the data that is stored only on these volumes: {parts}."
        )
    return tuple(gaps)


def describe_missing_objects(missing: tuple[ObjectRef, ...]) -> tuple[str, ...]:
    """A line for each object."""
    return tuple(f"{ref.kind} {ref.namespace}/{ref.name} is missing" for ref in missing)
