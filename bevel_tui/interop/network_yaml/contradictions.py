"""Find inconsistencies in a network.yaml, using cross-field rules that Bevel's schema does not check."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.interop.network_yaml.clusters import read_opened_ports
from bevel_tui.platforms.common.interop.import_notes import Note
from bevel_tui.platforms.common.interop.module_protocols import load_bevel_yaml
from bevel_tui.platforms.common.interop.network_yaml import (
    ADDRESSES,
    YamlImport,
    YamlValue,
    inconsistency_note,
    walk_values,
)
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.text.printable import printable

_URL = re.compile(r"^(https?)://([^/:]+)(?::(\d+))?")
#: HTTP is routed by hostname, so unlike Ambassador's raw TCP ports, these can be shared
HTTP = (80, 443)


def find_contradictions(reading: YamlImport) -> Iterator[Note]:
    """Yield a note, with its line number, for each inconsistency in the file."""
    platform_checks = load_bevel_yaml(PLATFORMS[reading.network.text("type")]).contradictions
    for check in (_check_suffixes, _check_urls, _check_gateway_ports, _check_paths, _check_booleans, *platform_checks):
        yield from check(reading)


def _read_suffixes(reading: YamlImport) -> dict[str, str]:
    suffixes = {org.text("name"): org.text("external_url_suffix") for org in reading.organizations}
    return {name: suffix for name, suffix in suffixes.items() if suffix}


def _check_suffixes(reading: YamlImport) -> Iterator[Note]:
    """Check that each of an organization's addresses ends in its external_url_suffix."""
    if reading.gateway == "none":
        return
    suffixes = _read_suffixes(reading)
    for node in walk_values(reading.network):
        if node.path[-1] not in ADDRESSES or not isinstance(node.data, str) or node.data.startswith("http"):
            continue
        host = node.data.rsplit(":", maxsplit=1)[0]
        labels = host.split(".")
        owner = labels[1].rsplit("-", maxsplit=1)[0] if len(labels) > 1 else ""
        if len(labels) > 2 and owner in suffixes and not host.endswith("." + suffixes[owner]):
            yield inconsistency_note(node, f"does not end in the external_url_suffix of {owner}, {suffixes[owner]}")


def _check_urls(reading: YamlImport) -> Iterator[Note]:
    """Check that the URLs of transaction managers and Corda services end in some organization's suffix."""
    suffixes = _read_suffixes(reading).values()
    for node in load_bevel_yaml(PLATFORMS[reading.network.text("type")]).urls(reading):
        url_match = _URL.match(node.data) if isinstance(node.data, str) else None
        if url_match is None:
            continue
        if reading.gateway == "ambassador" and not any(url_match[2].endswith("." + suffix) for suffix in suffixes):
            yield inconsistency_note(
                node, f"{printable(url_match[2], 120)} does not end in any external_url_suffix in this file"
            )


def _check_gateway_ports(reading: YamlImport) -> Iterator[Note]:
    """Check that each raw TCP port is open on its gateway and is used by only one node."""
    if reading.gateway != "ambassador":
        return
    opened = read_opened_ports(reading.network.get("env").get("ambassadorPorts"))
    first_uses: dict[tuple[str, int], YamlValue] = {}
    for organization in reading.organizations:
        context = organization.get("k8s").text("context")
        for node in walk_values(organization.get("services")):
            if not _is_tcp_port(node):
                continue
            first = first_uses.setdefault((context, node.data), node)
            if first.path != node.path:
                yield inconsistency_note(node, f"port {node.data} of this gateway is already used on line {first.line}")
            if opened and node.data not in opened:
                text = f"port {node.data} is not in network.env.ambassadorPorts, so it would stay closed"
                yield inconsistency_note(node, text)


def _is_tcp_port(node: YamlValue) -> bool:
    is_port = node.path[-1] == "ambassador" and isinstance(node.data, int) and node.data not in HTTP
    return is_port and node.path[-2] in ("p2p", "node", "client", "raft", "ipfs")


def _check_paths(reading: YamlImport) -> Iterator[Note]:
    """Check that file paths are absolute."""
    config = reading.network.get("config")
    nodes = [config.get(key) for key in ("genesis", "staticnodes", "bootnodes", "ipfsbootnodes") if config.get(key)]
    nodes += [o.get("ca_data").get("certificate") for o in reading.organizations if o.get("ca_data")]
    for node in nodes:
        if isinstance(node.data, str) and not node.data.startswith("/"):
            yield inconsistency_note(node, "is not an absolute path, which Bevel's playbooks require")


def _check_booleans(reading: YamlImport) -> Iterator[Note]:
    """Flag unquoted values such as on and off, which Ansible reads as booleans where Bevel expects strings."""
    for node in walk_values(reading.network):
        if node.path[-1] in ("tls", "tm_tls") and node.data in ("on", "off", "yes", "no"):
            line = node.source.lines[node.line - 1]
            if f'"{node.data}"' not in line and f"'{node.data}'" not in line:
                yield inconsistency_note(node, f"Ansible reads an unquoted {node.data} as a boolean; put it in quotes")
