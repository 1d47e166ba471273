"""Compare a backup with what an organization's nodes need, and describe what is missing. Does no I/O."""

from __future__ import annotations

import contextlib
from collections.abc import Collection

from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.backup_source import read_saved_records
from bevel_tui.network.changes.permanent_facts import resolve_network
from bevel_tui.network.context_option import has_edits
from bevel_tui.network.ledger.services import list_releases
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.recovery.irreplaceable_data import list_only_copies
from bevel_tui.plan.observed.irreplaceable_objects import list_produced_objects
from bevel_tui.plan.observed.key_evidence import collect_key_evidence, list_products
from bevel_tui.plan.observed.stored_records import find_applied_network, read_facts
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network_record import founding_name
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef, Step
from bevel_tui.text.enumerations import join_names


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


def describe_unsaved_data(network: Network, backup: Backup) -> list[str]:
    """Return a warning for each kind of data that a restored organization can get from no backup and no other cluster."""
    saved = {volume.release for volume in backup.volumes}
    steps = plan_steps(network, backup.organization)
    warnings = []
    for copy in list_only_copies(network, steps, seen=list_releases(network)):
        own = [node for node in copy.nodes if node.organization == backup.organization]
        if own and len(own) == len(copy.nodes) and saved.isdisjoint(node.release for node in own):
            names = join_names(own, "or", most=4)
            warnings.append(
                f"Unless the cluster or another backup has the volumes of {names}, {copy.data.title} cannot be recovered."
            )
    return warnings


def describe_gaps(network: Network, *backups: Backup) -> tuple[str, ...]:
    """Return warnings about what the backups do not contain, apart from volumes, each of them once."""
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
    return tuple(gaps)


def _describe_gap(organizations: Collection[str], content: str) -> str:
    if len(organizations) == 1:
        return f"The backup of {join_names(organizations)} does not contain {content}."
    return f"The backups of {join_names(organizations, most=3)} do not contain {content}."


def list_missing_keys(network: Network, backup: Backup) -> list[Effect]:
    """Return an effect for the gate for each of the `missing_objects`."""
    missing = missing_objects(network, backup)
    return [
        Effect(
            action="back-up",
            code="keys-missing",
            subject=f"{ref.kind} {ref.namespace}/{ref.name}",
            cluster=backup.cluster,
            organization=backup.organization,
            words={"count": str(len(missing))},
        )
        for ref in missing
    ]


def describe_missing_objects(missing: tuple[ObjectRef, ...]) -> tuple[str, ...]:
    """Return one line of text for each missing object."""
    return tuple(f"{ref.kind} {ref.namespace}/{ref.name} is missing" for ref in missing)
