"""Maintain the alert for an organization's earliest certificate expiry.

Nodes have no metric for this, so the date is written into the alert rule. The rule is a separate object outside the
Helm releases, because the date is unknown at planning time and `renew` does not run Helm. Kubernetes garbage-collects
it together with the organization's other rules.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.network.model import Network
from bevel_tui.operations.certificates.organization_state import read_own_organizations
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, UnknownKind
from bevel_tui.plan.observed.organization_certificates import OrganizationCertificates, read_expiry
from bevel_tui.plan.observed.user_states import find_users
from bevel_tui.platforms.common.monitoring.alert_rules import build_expiry_rules
from bevel_tui.platforms.common.monitoring.monitoring_chart import NAME, OPERATOR
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef

_KIND = "PrometheusRule"
_NAME = "ledger-certificates"


async def update_expiry_alerts(network: Network, clusters: Mapping[str, ConnectedCluster]) -> None:
    """Create or update the expiry alert rules in clusters that run the Prometheus Operator.

    Raises BevelError or ApiError.
    """
    if network.monitoring is None:
        return
    for org in await read_own_organizations(network, clusters):
        labels = {**network_labels(network.name), **network.monitoring.labels}
        # if the account only has permission to renew, leave the rule for the next deployment
        try:
            change = await evaluate_in(org.access, partial(_decide_rule, org, labels))
            if change:
                await _write_rule(org.access, *change)
        except (Forbidden, UnknownKind):
            continue
        except ApiError as error:
            if error.status != 403:
                raise


async def _write_rule(access: ConnectedCluster, rule: Object, exists: bool) -> None:
    if exists:
        await access.client.patch(KubeObject(rule).ref, rule)
    else:
        await create_missing(access.client, rule)


def _decide_rule(
    org: OrganizationCertificates, labels: Mapping[str, str], running: ObservedState
) -> tuple[Object, bool] | None:
    """Return the rule to write and whether an outdated version exists, or None if there is nothing to write."""
    owner = running.get(org.organization.cluster, ObjectRef(OPERATOR, _KIND, NAME, org.namespace))
    if owner is None:
        return None
    removed_users = find_users(org).keys() - org.own.list_users(org.organization).keys()
    ends = min(read_expiry(org.known.ca), *(one.ends for one in org.known.all if one.name not in removed_users))
    spec = {"groups": [{"name": _NAME, "rules": build_expiry_rules(org.network.name, org.organization.name, ends)}]}
    labels = {**labels, "app.kubernetes.io/name": NAME}
    owners = [{"apiVersion": OPERATOR, "kind": _KIND, "name": NAME, "uid": owner["metadata"]["uid"]}]
    metadata = {"name": _NAME, "namespace": org.namespace, "labels": labels, "ownerReferences": owners}
    rule = {"apiVersion": OPERATOR, "kind": _KIND, "metadata": metadata, "spec": spec}
    present = KubeObject(running.get(org.organization.cluster, ObjectRef(OPERATOR, _KIND, _NAME, org.namespace)))
    if present.spec.json == spec and labels.items() <= present.labels.items():
        return None
    return rule, bool(present)
