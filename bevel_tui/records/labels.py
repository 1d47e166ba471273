"""Labels and names of objects that bevel-tui creates in clusters. A later run finds its objects by them."""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.records import network_record
from bevel_tui.records.objects import KubeObject, Object

MANAGED_BY = "app.kubernetes.io/managed-by"
PART_OF = "app.kubernetes.io/part-of"
US = "bevel-tui"
#: on all objects of a network, including release records
NETWORK = "bevel-tui.dev/network"
#: on a release record: digest of the installed chart and values
DIGEST = "bevel-tui.dev/digest"
#: on a release record: the first digits of the chart's digest. Records of earlier versions do not have it
CHART = "bevel-tui.dev/chart"
#: on a release record: the first digits of the digest of the chart with its patches
PATCHED = "bevel-tui.dev/patched"
#: on a release record, followed by the name of a patch or a correction: its revision (`plan.corrections`)
REVISION_PREFIX = "revision.bevel-tui.dev/"
#: on a release record: the stamp of the Secret with its variables (`plan.decide.steps.secret_variables`)
ENV_STAMP = "bevel-tui.dev/env-stamp"
#: on a release record: another program installed the release, and the user permitted to replace it
TAKEN_OVER = "bevel-tui.dev/taken-over"
#: on a release record: its organization is closed to strangers
CLOSED = "bevel-tui.dev/closed"
#: on the Helm record of a release that was planned with the current defaults; the value is their year
DEFAULTS = "bevel-tui.dev/defaults"
#: on a release record: its network addresses Services without the cluster domain
SHORT_NAMES = "bevel-tui.dev/short-names"
#: on what the commands for contracts create in an organization's namespace, which no step of a plan knows
FOR_CONTRACTS = "bevel-tui.dev/for-contracts"
#: annotation on a CustomResourceDefinition that is being deleted: time of the last change that triggers the API server
REMINDED = "bevel-tui.dev/reminded"
#: annotation on what a restore has created: time of the backup (RFC 3339). Records without it are newer
RESTORED = "bevel-tui.dev/restored"
#: namespace of bevel-tui in every cluster, with inventory and Lease
HOME = network_record.HOME


def network_labels(network: str) -> dict[str, str]:
    """Return the labels for an object that bevel-tui creates for a network."""
    return {MANAGED_BY: US, PART_OF: network, NETWORK: network}


def read_stored_revisions(labels: Mapping[str, str]) -> dict[str, int]:
    """Return the revisions of patches and corrections in the labels of a release record."""
    return {
        key.removeprefix(REVISION_PREFIX): int(value)
        for key, value in labels.items()
        if key.startswith(REVISION_PREFIX) and value.isdecimal()
    }


def is_ours(obj: Object, network: str | None = None) -> bool:
    """Whether bevel-tui created an object (for that network, if one is given)."""
    labels = KubeObject(obj).labels
    return labels.get(MANAGED_BY) == US and (network is None or labels.get(NETWORK) == network)


def object_name(network: str) -> str:
    """Return the name of a network's inventory and Lease. The rule for network names keeps it below 63 characters."""
    return network_record.inventory_name(network)


#: label of a claim whose volume is not filled yet
UNFINISHED = "bevel-tui.dev/restore"
#: label of a workload that a backup has stopped; its value is the original number of pods
STOPPED = "bevel-tui.dev/stopped-for-backup"
