"""Compare a backup with what an organization's nodes need, and describe what is missing. Does no I/O."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Iterator

from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.backup_source import read_saved_records
from bevel_tui.deferred_dataclass import dataclass
from bevel_tui.network.changes.permanent_facts import resolve_network
from bevel_tui.network.context_option import has_edits
from bevel_tui.network.ledger.services import list_private_stores
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.observed.irreplaceable_objects import list_produced_objects
from bevel_tui.plan.observed.key_evidence import collect_key_evidence, list_products
from bevel_tui.plan.observed.stored_records import find_applied_network, read_facts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network_record import founding_name
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step
from bevel_tui.text.enumerations import join_names


@dataclass(frozen=True, slots=True)
class VolumeContent:
    """A description of data that exists only in the volumes of `release`."""

    release: str
    content: str


def plan_steps(network: Network, organization: str) -> tuple[Step, ...]:
    """Return an organization's steps in the network's plan, or no steps if this version cannot plan the network."""
    try:
        return tuple(step for step in build(network).steps if step.organization == organization)
    except BevelError:
        return ()


def missing_objects(network: Network, backup: Backup) -> tuple[ObjectRef, ...]:
    """Return the organization's keys, certificates and genesis objects that are missing from the backup.

    If the network uses HashiCorp Vault, the secrets are stored there instead of in the cluster, so only ConfigMaps are
    checked. Objects that an unfinished deployment has yet to create are not missing.
    """
    evidence = collect_key_evidence(read_saved_records(backup).founding, build, _find_older_preset(network, backup))
    steps = plan_steps(_resolve_as_recorded(network, backup), backup.organization)
    existed = {product.ref for step in steps for product in list_products(step) if evidence.has_existed(step, product)}
    saved = {(obj.kind, obj.namespace, obj.name): obj.data for obj in map(KubeObject, backup.objects)}
    missing: dict[ObjectRef, None] = {}
    for produced in list_produced_objects(steps):
        ref = produced.ref
        if ref not in existed or (network.vault is not None and ref.kind == "Secret"):
            continue
        data = saved.get((ref.kind, ref.namespace, ref.name))
        # A password may be empty, but at least one private value must be set. Closed organizations store no private
        # values in ConfigMaps.
        private_keys = produced.private if ref.kind == "Secret" else ()
        if data is None or (private_keys and not any(data.get(key) for key in private_keys)):
            missing[ref] = None
    return tuple(missing)


def _find_older_preset(network: Network, backup: Backup) -> Network | None:
    """Return the preset in the backup if its cluster has missed a deployment, so that it differs from `network`."""
    records = read_saved_records(backup)
    if records.is_restored:  # keys that are newer than that backup are really lost
        return None
    with contextlib.suppress(BevelError):
        stored = find_applied_network(backup.network, [records])
        if stored is not None and has_edits(network, stored):
            return stored
    return None


def _resolve_as_recorded(network: Network, backup: Backup) -> Network:
    """Resolve the network with the defaults and exposure recorded in the backup.

    The exposure matters because an open organization has no passwords to back up.
    """
    for obj in map(KubeObject, backup.objects):
        if obj.kind == "ConfigMap" and obj.name == founding_name(backup.network):
            with contextlib.suppress(ValueError, KeyError, TypeError, AttributeError, BevelError):
                return resolve_network(network, read_facts(obj.data))
    return network


def unsaved_volumes(network: Network, backup: Backup) -> tuple[VolumeContent, ...]:
    """Return the volumes that are missing from the backup and whose data has no copy in another organization or
    cluster.
    """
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
    """Return whether all nodes hold the same ledger and run in one cluster, so that every copy could be lost at once."""
    contents = platform(network.platform.type).only_in_volumes.values()
    has_own_data = any("" in parts for parts in contents)  # these volumes are always listed anyway
    if has_own_data or any(network.platform.list_external_nodes()):
        return False
    return len({organization.cluster for organization in network.organizations}) == 1


def describe_gaps(network: Network, *backups: Backup) -> tuple[str, ...]:
    """Return warnings about data that is not in the backups and may not exist anywhere else, each of them once."""
    gaps = []
    for backup in backups:
        if read_saved_records(backup).successor is not None:
            gaps.append(
                f"The backup of {backup.organization} is from a retired cluster (context {backup.context}), so it does "
                "not contain anything that was written after the move."
            )
    without_vault = [backup.organization for backup in backups if network.vault is not None and not backup.vault]
    if without_vault:
        gaps.append(_describe_gap(without_vault, "the secrets in HashiCorp Vault"))
    gaps += _describe_unsaved_volumes(network, backups)
    for backup in backups:
        gaps += _describe_unsaved_collections(network, backup)
    return tuple(gaps)


def _describe_gap(organizations: Collection[str], content: str) -> str:
    if len(organizations) == 1:
        return f"The backup of {join_names(organizations)} does not contain {content}."
    return f"The backups of {join_names(organizations, most=3)} do not contain {content}."


def _describe_unsaved_volumes(network: Network, backups: Iterable[Backup]) -> Iterator[str]:
    organizations: dict[str, None] = {}
    releases_by_content: dict[str, dict[str, None]] = {}
    for backup in backups:
        for volume in unsaved_volumes(network, backup):
            organizations[backup.organization] = None
            releases_by_content.setdefault(volume.content, {})[volume.release] = None
    if len(organizations) > 1:  # a release's name, such as peer0, is only unique within its organization
        yield _describe_gap(organizations, f"the data that is stored only on volumes: {'; '.join(releases_by_content)}")
    elif organizations:
        parts = "; ".join(f"{content} ({', '.join(releases)})" for content, releases in releases_by_content.items())
        yield _describe_gap(organizations, f"the data that is stored only on these volumes: {parts}")


def _describe_unsaved_collections(network: Network, backup: Backup) -> Iterator[str]:
    """Yield a warning for each collection that only this organization stores, if none of its holders was saved."""
    saved = {volume.release for volume in backup.volumes}
    for store in list_private_stores(network):
        is_unsaved = all(
            node.organization == backup.organization and node.release not in saved for node in store.holders
        )
        if is_unsaved and store.only_cluster and not store.is_divided:
            yield (
                f"The backup of {backup.organization} does not contain {store.title}, which no peer other than "
                f"{join_names(store.holders)} stores."
            )


def describe_missing_objects(missing: tuple[ObjectRef, ...]) -> tuple[str, ...]:
    """Return one line of text for each missing object."""
    return tuple(f"{ref.kind} {ref.namespace}/{ref.name} is missing" for ref in missing)
