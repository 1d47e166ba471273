"""Import and export Corda Enterprise in network.yaml. It works like open-source Corda, but uses R3's images."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.corda.interop import network_yaml

BEVEL_YAML = replace(network_yaml.BEVEL_YAML, images="docker.io", own_images=None)
