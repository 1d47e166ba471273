"""Describe a running Besu network from its Helm releases, so that it can be adopted. This module does no I/O."""

from __future__ import annotations

from bevel_tui.platforms.ethereum.interop.adoption import EthereumPlatform

_CHAIN = EthereumPlatform("besu", first=1)


shared = _CHAIN.shared
describe = _CHAIN.describe
