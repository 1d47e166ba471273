"""The alert for the earliest end of an organization's certificates.

No node has a metric for it, so the rule contains the date. A plan cannot know that date, and `renew` runs no Helm. So the
rule is an object of its own, which the cluster deletes together with the organization's other rules.
"""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.labels import network_labels
from bevel_tui.kube.client import ApiError, ref_of
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.monitoring.alert_rules import build_expiry_rules
from bevel_tui.platforms.common.monitoring.monitoring_chart import NAME, OPERATOR
from bevel_tui.records.objects import get_labels, get_spec
from bevel_tui.records.steps import ObjectRef
from bevel_tui.renewal.organization_state import OrganizationRenewal, end_of_validity, read_own_organizations
from bevel_tui.renewal.revocation import find_users

_KIND, _NAME = "PrometheusRule", "ledger-certificates"


async def update_expiry_alerts(network: Network, clusters: Mapping[str, Access]) -> None:
    """Write the rules that are missing or outdated, where the Prometheus operator is. Raises BevelError and ApiError."""
    if network.monitoring is None:
        return
    for org in await read_own_organizations(network, clusters):
        try:
            await _write_rule(org, {**network_labels(network.name), **network.monitoring.labels})
        except ApiError as error:
            if error.status != 403:  # an account that may only renew leaves the rule to the next deployment
                raise


async def _write_rule(org: OrganizationRenewal, labels: Mapping[str, str]) -> None:
    client = org.access.client
    owner = await client.get(ObjectRef(OPERATOR, _KIND, NAME, org.namespace))
    if owner is None:
        return
    removed_users = find_users(org).keys() - org.own.list_users(org.organization).keys()
    ends = min(end_of_validity(org.known.ca), *(one.ends for one in org.known.all if one.name not in removed_users))
    spec = {"groups": [{"name": _NAME, "rules": build_expiry_rules(org.network.name, org.organization.name, ends)}]}
    labels = {**labels, "app.kubernetes.io/name": NAME}
    owners = [{"apiVersion": OPERATOR, "kind": _KIND, "name": NAME, "uid": owner["metadata"]["uid"]}]
    metadata = {"name": _NAME, "namespace": org.namespace, "labels": labels, "ownerReferences": owners}
    rule = {"apiVersion": OPERATOR, "kind": _KIND, "metadata": metadata, "spec": spec}
    present = await client.get(ref_of(rule))
    if present is None:
        await create_missing(client, rule)
    elif get_spec(present) != spec or not labels.items() <= get_labels(present).items():
        await client.patch(ref_of(rule), rule)
