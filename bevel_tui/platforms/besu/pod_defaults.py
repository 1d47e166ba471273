"""The sizes of Besu's containers, and its quorum. Java takes a quarter of a container's memory limit for its heap."""

from __future__ import annotations

from bevel_tui.records.pods import PodDefaults, Resources, Size, make_resources

_NODE: dict[Size, Resources] = {
    "production": make_resources("500m 2Gi", "2 4Gi"),
    "small": make_resources("50m 512Mi", "1 2Gi"),
}

POD_DEFAULTS = PodDefaults(
    resources={
        "validator": _NODE,
        "member": _NODE,
        "transaction-manager": {
            "production": make_resources("250m 1Gi", "2 4Gi"),
            "small": make_resources("50m 512Mi", "2 2Gi"),
        },
    },
    database_resources={
        "production": make_resources("100m 512Mi", "1 2Gi"),
        "small": make_resources("25m 384Mi", "1 1Gi"),
    },
    voters=("validator", 4),
    # the subcharts for Tessera and its certificate
    root_workloads=("tessera-", "tls"),
)
