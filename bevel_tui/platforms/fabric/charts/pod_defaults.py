"""Default resource requests and limits for Fabric's containers, and which nodes (the orderers) form a quorum."""

from __future__ import annotations

from bevel_tui.records.pods import PodDefaults, make_resources

POD_DEFAULTS = PodDefaults(
    resources={
        "ca": {"production": make_resources("50m 128Mi", "1 512Mi"), "small": make_resources("10m 64Mi", "500m 256Mi")},
        "orderer": {"production": make_resources("250m 1Gi", "2 2Gi"), "small": make_resources("50m 128Mi", "1 512Mi")},
        "peer": {"production": make_resources("500m 1Gi", "2 4Gi"), "small": make_resources("50m 128Mi", "1 1Gi")},
        "chaincode": {
            "production": make_resources("100m 128Mi", "1 1Gi"),
            "small": make_resources("10m 64Mi", "500m 512Mi"),
        },
        "console": {"production": make_resources("100m 512Mi", "1 1Gi"), "small": make_resources("25m 256Mi", "1 1Gi")},
    },
    database_resources={
        "production": make_resources("250m 512Mi", "2 2Gi"),
        "small": make_resources("25m 128Mi", "1 512Mi"),
    },
    voters=("orderer", 3),
)
