"""The labels and names of the objects that bevel-tui creates in clusters. Later runs use them to find those objects."""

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
#: on a release record: the number of the revision that bevel-tui wrote. Helm copies labels to later revisions, so a
#: revision with another number was written by hand
WRITTEN = "bevel-tui.dev/written"
#: on a release record: a prefix of the chart's digest; missing from records written by earlier versions
CHART = "bevel-tui.dev/chart"
#: on a release record: a prefix of the patched chart's digest
PATCHED = "bevel-tui.dev/patched"
#: on a release record: label prefix for the revision of each patch or correction (`plan.corrections`)
REVISION_PREFIX = "revision.bevel-tui.dev/"
#: on a release record: the stamp of the Secret that holds its environment variables
#: (`plan.decide.steps.secret_variables`)
ENV_STAMP = "bevel-tui.dev/env-stamp"
#: on a release record: the pod templates that the node worked with before a change (`plan.observed.rollout_marks`)
WORKED_WITH = "bevel-tui.dev/worked-with"
#: on a release record: a renewal has restarted the node of this revision (`renewal.failed_restarts`)
RENEWING = "bevel-tui.dev/renewing"
#: on a release record: another tool installed the release, and the user allowed bevel-tui to replace it
TAKEN_OVER = "bevel-tui.dev/taken-over"
#: on a release record: the release's organization is closed to outside clients
CLOSED = "bevel-tui.dev/closed"
#: on a release record: the network's `access` when the release was last applied
ACCESS = "bevel-tui.dev/access"
#: on the Helm record of a release that was planned with the current defaults; the value is their year
DEFAULTS = "bevel-tui.dev/defaults"
#: on a release record: its network addresses Services without the cluster domain
SHORT_NAMES = "bevel-tui.dev/short-names"
#: on objects that the contract commands create in an organization's namespace, which are not part of any plan
FOR_CONTRACTS = "bevel-tui.dev/for-contracts"
#: annotation on a CustomResourceDefinition that is being deleted: when it was last changed to nudge the API server
REMINDED = "bevel-tui.dev/reminded"
#: annotation on restored objects: the time of the backup (RFC 3339); records without it are newer
RESTORED = "bevel-tui.dev/restored"
#: annotation on a Secret or ConfigMap that the user created in place of a generated one, and that is never deleted
PREPARED = "bevel-tui.dev/prepared"
#: how the common name of a certificate that bevel-tui has generated for a route starts
GENERATED_NAME_PREFIX = "bevel-tui "
#: annotation on the CA's Secret with the lifetime of a new CA certificate, in seconds. It cannot be derived from the
#: certificate, because a renewed certificate keeps the start date of the old one
CA_PERIOD = "bevel-tui.dev/ca-period"
#: annotation on restored objects with their origins (see `plan.observed.data_origins`)
RESTORED_FROM = "bevel-tui.dev/restored-from"
#: annotation on the objects that hold an organization's data, with its network and fingerprint
FINGERPRINT = "bevel-tui.dev/fingerprint"
#: annotations on a node's claims with its known damage (see `network.ledger.damage_marks`)
PEER_STATE = "bevel-tui.dev/peer-state"
PEER_STATE_EVIDENCE = "bevel-tui.dev/peer-state-evidence"
LOST_DATA = "bevel-tui.dev/lost-data"
#: bevel-tui's own namespace in every cluster, which holds the inventory and the Lease
HOME = network_record.HOME
#: the Secret in an organization's namespace with the key that signs its bundles
SIGNING_KEY_SECRET = "bevel-tui-signing-key"  # noqa: S105 - a name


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
    """Return whether bevel-tui created the object.

    If `network` is given, the object must also belong to that network.
    """
    labels = KubeObject(obj).labels
    return labels.get(MANAGED_BY) == US and (network is None or labels.get(NETWORK) == network)


def object_name(network: str) -> str:
    """Return the name of a network's inventory and Lease. The limit on network names keeps it under 63 characters."""
    return network_record.inventory_name(network)


#: on a PersistentVolumeClaim whose data has not been restored yet
UNFINISHED = "bevel-tui.dev/restore"
#: on a workload that was stopped for a backup; the value is the original number of replicas
STOPPED = "bevel-tui.dev/stopped-for-backup"
