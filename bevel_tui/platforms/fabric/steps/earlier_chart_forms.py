"""The values and patches with which earlier versions of bevel-tui installed the Fabric charts.

Recognizing them avoids upgrading a healthy network without a reason.
"""

from __future__ import annotations

import functools
from collections.abc import Mapping
from typing import Any

from bevel_tui.platforms.common.container_changes import CONTAINER_CHANGES, NO_DOWNLOADS
from bevel_tui.platforms.fabric.charts import patch_names
from bevel_tui.records.steps import EarlierForm

#: patches that are not worth restarting a node or rerunning a completed Job for
_OPTIONAL_PATCHES = frozenset({patch_names.GOSSIP_ENDPOINT, patch_names.NO_JOB_TOKEN})
#: each chart's most recently added patches, apart from the optional ones
_NEWEST_PATCHES = frozenset(
    {
        patch_names.SKIP_EXISTING_APPROVAL,
        patch_names.EVERY_ORDERER,
        patch_names.DIRECT_BLOCKS,
        patch_names.CLI_STOP,
        patch_names.ONE_JOIN_JOB,
    }
)
_LATER_PATCHES = _NEWEST_PATCHES | {
    patch_names.GOSSIP_STATE,
    patch_names.STOP_SIGNAL,
    patch_names.PROXY_NAME,
    patch_names.UTF8_SUBJECT,
    patch_names.PEER_WAIT,
    patch_names.INIT_ONCE,
    patch_names.METRICS,
    patch_names.PREINSTALLED_TOOLS,
}
_GOSSIP = "the installed release prevents its peer from fetching blocks that it missed"
_ORDERERS = "the installed Job succeeded even if an orderer was not running, so the orderer might not be in the channel"
_CA_PORT = "its enrolment scripts use the CA's address without a port, but fabric-ca 1.5.17 and later require a port"


@functools.cache
def _list_earlier_patches(patches: tuple[str, ...]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return a release's patches as they were before the newest ones were added, and as they were in version 0.1.0."""
    return (
        tuple(patch for patch in patches if patch not in _NEWEST_PATCHES),
        tuple(patch for patch in patches if patch not in _LATER_PATCHES),
    )


def earlier_forms(
    chart: str, chart_values: Mapping[str, object], chart_patches: tuple[str, ...]
) -> tuple[EarlierForm, ...]:
    """Return the values and patches with which earlier versions installed a release, newest first."""
    if CONTAINER_CHANGES in chart_patches:
        return _list_forms_with_bevel_images(chart, chart_values, chart_patches)
    required_patches = tuple(patch for patch in chart_patches if patch not in _OPTIONAL_PATCHES)
    forms = _list_older_forms(chart, chart_values, required_patches)
    return forms if required_patches == chart_patches else (EarlierForm(chart_values, required_patches), *forms)


def _list_forms_with_bevel_images(
    chart: str, chart_values: Mapping[str, Any], chart_patches: tuple[str, ...]
) -> tuple[EarlierForm, ...]:
    """Return a release's earlier values and patches without the changes from `adapt_containers`.

    Recognizing them prevents a completed Job from being rerun. The result is empty for orderers and peers, because they
    should be upgraded.
    """
    if chart in ("fabric-orderernode", "fabric-peernode"):
        return ()
    shared_values = {key: value for key, value in chart_values["global"].items() if key != "containerChanges"}
    values = {**chart_values, "global": shared_values}
    added = (CONTAINER_CHANGES, NO_DOWNLOADS, patch_names.SOURCE_PACKAGE)
    patches = tuple(patch for patch in chart_patches if patch not in added)
    return (EarlierForm(values, patches), *earlier_forms(chart, values, patches))


def _list_older_forms(
    chart: str, chart_values: Mapping[str, object], chart_patches: tuple[str, ...]
) -> tuple[EarlierForm, ...]:
    """Return a release's values and patches as they were before the newest patches, and as they were in 0.1.0.

    Version 0.1.0 polled for certificates every 15 s and used the CA's public address without a port. It had no state
    transfer between peers, no SIGTERM forwarding and no metrics, and its Jobs only tried to reach their peer once.
    """
    previous_patches, patches = _list_earlier_patches(chart_patches)
    correction = _ORDERERS if patch_names.EVERY_ORDERER in chart_patches else ""
    forms = [EarlierForm(chart_values, previous_patches, correction)] if previous_patches != chart_patches else []
    if chart in ("fabric-orderernode", "fabric-peernode"):
        forms.append(_make_first_node_form(chart, chart_values, patches))
    elif patches != previous_patches:
        forms.append(EarlierForm(chart_values, patches))
    return tuple(forms)


def _make_first_node_form(chart: str, chart_values: Mapping[str, Any], patches: tuple[str, ...]) -> EarlierForm:
    values = {key: value for key, value in chart_values.items() if key != "healthCheck"}
    certs = values["certs"]
    organization_data = values["certs"]["orgData"]
    address = organization_data["caAddress"]
    values["certs"] = {**certs, "orgData": {**organization_data, "caAddress": address.removesuffix(":443")}}
    reasons = []
    if chart == "fabric-peernode":
        values["peer"] = {key: value for key, value in values["peer"].items() if key != "healthCheck"}
        reasons.append(_GOSSIP)
    if certs["settings"]["createConfigMaps"] and address.endswith(":443"):
        reasons.append(_CA_PORT)
    return EarlierForm(values, patches, "; ".join(reasons))
