"""Determine the database format that a Besu node expects. Besu exits if its volume has a different one.

An environment variable takes precedence over config.toml, followed by the profile and then the version's default.
[besu: ConfigDefaultValueProviderStrategy.java, RocksDBKeyValueStorageFactory.java, profiles/enterprise-private.toml]
"""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from bevel_tui.platforms.besu import versions
from bevel_tui.platforms.common.versions.image_tags import read_name_and_tag
from bevel_tui.platforms.common.versions.supported_node_versions import parse_version
from bevel_tui.platforms.common.volumes import StorageFormat

if TYPE_CHECKING:
    from bevel_tui.records.objects import PodSpec

_VARIABLE = "BESU_DATA_STORAGE_FORMAT"
#: Forest keeps every state, and a node with its own genesis file replays all blocks [besu: BesuCommand.java]
ARCHIVE_VARIABLES = {_VARIABLE: "FOREST"}
PRIVATE_PROFILES = ("ENTERPRISE", "PRIVATE")


def read_storage_format(pod: PodSpec, patches: Collection[str]) -> StorageFormat | None:
    """Return None if the pod does not run Besu, or if a Secret or an unknown version determines the format."""
    container = next((each for each in pod.containers if each.name.endswith("-besu")), None)
    if container is None:
        return None
    variables = {variable["name"]: str(variable.get("value", "")).upper() for variable in container.env}
    is_current = versions.CURRENT_OPTIONS in patches
    detected = ("FOREST",) if is_current else ()
    if _VARIABLE in variables:
        name = variables[_VARIABLE]
        return StorageFormat(name, is_explicit=True, detected=detected) if name else None
    if versions.FOREST in patches or variables.get("BESU_PROFILE") in PRIVATE_PROFILES:
        return StorageFormat("FOREST")
    version = parse_version(read_name_and_tag(container.image)[1])
    if version is None:
        return StorageFormat("BONSAI", detected=detected) if is_current else None
    return StorageFormat("BONSAI" if versions.has_change(version, "bonsai_default") else "FOREST", detected=detected)
