"""Derive a preset from the releases of a running Corda Enterprise network (no I/O)."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms.common.interop.adoption_records import (
    AdoptedNamespace,
    Description,
    list_installed,
)
from bevel_tui.platforms.corda.interop.adoption import CordaCharts
from bevel_tui.platforms.corda.names import HTTPS_PORT

_CHARTS = CordaCharts(
    node="enterprise-node",
    services="cenm",
    doorman="idman",
    tag="image.node.tag",
    planned={"enterprise-init": "init", "cenm": "cenm", "cenm-networkmap": "networkmap"},
    port=HTTPS_PORT,  # [enterprise-node/files/node.conf, additionalP2PAddresses]
)

shared = _CHARTS.shared


def describe(places: Sequence[AdoptedNamespace]) -> Description:
    """Derive the preset's settings, including the CENM version and image registry. See `Adoption.describe`."""
    description = _CHARTS.describe(places)
    services = list_installed(places, "cenm")[0]
    images = {node.text("image.node.repository") for node in list_installed(places, "enterprise-node")} - {""}
    registry, _, _ = min(images, default="").rpartition("/")
    tag = services.text("image.pki.tag")
    return description.with_settings(
        **({"cenm_version": tag} if tag else {}), **({"images": registry} if registry else {})
    )
