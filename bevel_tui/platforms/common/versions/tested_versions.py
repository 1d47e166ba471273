"""The versions of each ledger that have been tested on real nodes, so that the wizard marks only those as tested.

docs/limits.md describes the tests. A ledger without an entry has run only on simulated clusters.
"""

from __future__ import annotations

from collections.abc import Mapping

TESTED_VERSIONS: Mapping[str, tuple[str, ...]] = {
    "besu": ("23.10.2", "26.8.0"),
    "fabric": ("2.5.4", "2.5.16", "3.1.5"),
    "quorum": ("24.4.1",),
    "indy": ("1.13.2",),
    "corda": ("4.9",),
}
