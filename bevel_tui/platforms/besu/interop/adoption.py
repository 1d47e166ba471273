"""Describe a running Besu network from its Helm releases, so that it can be adopted. This module does no I/O."""

from __future__ import annotations

from bevel_tui.platforms.common.interop.adoption_records import as_planned
from bevel_tui.platforms.ethereum.interop.adoption import EthereumPlatform

_CHAIN = EthereumPlatform("besu", first=1)

DECIDED = {"besu-node": ("image.besu.tag",)}
COMMON = ()

endpoints = as_planned

shared = _CHAIN.shared
describe = _CHAIN.describe
