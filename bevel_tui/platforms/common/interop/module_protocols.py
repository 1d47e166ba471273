"""The protocols of a platform's `interop_modules`, and the functions that import those modules."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Protocol, cast

from bevel_tui.platforms.common.naming import import_once, import_optional

if TYPE_CHECKING:
    from bevel_tui.platforms.common.interop.adoption_records import AdoptedNamespace, Description
    from bevel_tui.platforms.common.interop.network_yaml import BevelYaml
    from bevel_tui.platforms.common.platform import Platform


class InBevelYaml(Protocol):
    """The `bevel_yaml` module, which handles the platform's part of a network.yaml for Bevel's playbooks."""

    BEVEL_YAML: BevelYaml


class Adoption(Protocol):
    """The `adoption` module, which describes a network deployed without bevel-tui, based on its releases.

    All methods are pure.
    """

    def shared(self, place: AdoptedNamespace) -> frozenset[str]:
        """Return values, such as a genesis or a CA certificate, that identify the network to which a namespace belongs.

        They must be the same in all namespaces of one network, and differ between networks.
        """
        ...

    def describe(self, places: Sequence[AdoptedNamespace]) -> Description:
        """Derive the preset's settings for the ledger and its organizations.

        If there are several `places`, they have a `shared` value in common. Raises ValueError with a user-facing
        message if a preset cannot describe the network.
        """
        ...


def load_adoption(record: Platform) -> Adoption | None:
    """Return the `adoption` module, if the platform has one."""
    return cast("Adoption | None", import_optional(record.interop_modules.get("adoption")))


def load_bevel_yaml(record: Platform) -> BevelYaml:
    """Return the platform's network.yaml reader and writer. Raises KeyError if Bevel's playbooks do not support it."""
    return cast("InBevelYaml", import_once(record.interop_modules["bevel_yaml"])).BEVEL_YAML
