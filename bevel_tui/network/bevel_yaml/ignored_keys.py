"""Keys of network.yaml that bevel-tui ignores, with the reason. Other unread keys are reported as unknown."""

from __future__ import annotations

import tomllib
from pathlib import Path

from bevel_tui.platforms.common.network_yaml import bevel_yaml_reasons
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.preset_problem import YamlPath

#: components and marks that users miss in the network, if the file asks for them
_MISSED = frozenset(
    {
        "acls",
        "configpath",
        "crlissuer_subject",
        "db_subject",
        "private_registry",
        "pvc",
        "service",
        "subordinate_ca_subject",
        "annotations",
        "bridge",
        "cactus_connector",
        "firewall",
        "float",
        "frontend",
        "hsm",
        "issuer",
        "labels",
        "metrics",
        "prometheus",
    }
)
#: the same for keys whose name also occurs in places where it asks for nothing new
_MISSED_BELOW = frozenset({("chaincodes", "tls")})
_OFF = ("", "default", "disabled", "false", "no", "none", "off")


def _read_reasons() -> dict[tuple[str, ...], str]:
    table = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    return {
        tuple(key.split(".")): row.get("reason") or getattr(bevel_yaml_reasons, row["shared_reason"])
        for row in table["ignored"]
        for key in row["keys"]
    }


_OF_PLATFORMS = [record.bevel_yaml() for record in PLATFORMS.values() if "bevel_yaml" in record.modules]
#: the end of a path -> the reason, from ignored_keys.toml and from the platforms
REASONS = _read_reasons() | {path: why for one in _OF_PLATFORMS for path, why in one.ignored.items()}
#: all keys that a reader or these reasons know; comments are compared with them
KEYS = frozenset(part for path in REASONS for part in path).union(*(one.keys for one in _OF_PLATFORMS)) | {
    "name", "network", "organizations", "organization", "services", "peers", "docker", "url", "username",
    "password", "vault", "root_token", "secret_path", "proxy", "env", "ambassadorPorts", "portRange", "from", "to",
    "config", "k8s", "context", "config_file", "cloud_provider",
}  # fmt: skip


def is_missed(path: YamlPath, value: object) -> bool:
    """Whether an ignored key asks for something that the network then lacks. `value` is plain data."""
    names = tuple(part for part in path if isinstance(part, str))
    return (path[-1] in _MISSED or names[-2:] in _MISSED_BELOW) and _is_asked_for(value)


def _is_asked_for(value: object) -> bool:
    if isinstance(value, dict):
        return _is_asked_for(value["enabled"]) if "enabled" in value else any(map(_is_asked_for, value.values()))
    if isinstance(value, tuple):
        return any(map(_is_asked_for, value))
    return value is not None and str(value).lower() not in _OFF


def find_reason(path: YamlPath) -> str | None:
    """The reason for ignoring a key. None if the key is unknown."""
    names = tuple(str(part) for part in path if isinstance(part, str))
    for size in (2, 1):
        explanation = REASONS.get(names[-size:])
        if explanation and len(names) >= size:
            return explanation
    return None
