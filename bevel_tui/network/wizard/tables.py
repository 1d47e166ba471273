"""The lists of a preset that the wizard shows as tables: the organizations, and what the platform's schema has beside them.

A list of the platform or of an organization's nodes gets a table if its entries have names. No platform is named here.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache

from bevel_tui.network import schema
from bevel_tui.network.free_names import free_name
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.fields import Field, field
from bevel_tui.network.wizard.proposals import role_field, roles
from bevel_tui.platforms.registry import platform
from bevel_tui.records.preset_problem import YamlPath

#: the fields of an entry that are columns of its table. The others are advanced settings
_MAIN_FIELDS = frozenset(
    {"name", "participants", "version", "sequence", "channel", "source", "registry", "url", "image", "attributes"}
)


@dataclass(frozen=True, slots=True)
class ListTable:
    """`path` is the place of the list. For a list that each organization has, it is that of the first organization."""

    path: YamlPath

    @property
    def title(self) -> str:
        """Such as ``Channels``."""
        return str(self.path[-1]).capitalize()

    @property
    def noun(self) -> str:
        """Such as ``channel``."""
        return str(self.path[-1]).removesuffix("s")

    @property
    def is_by_organization(self) -> bool:
        """Whether each organization has such a list."""
        return len(self.path) > 1 and self.path[0] == "organizations"

    def of_organization(self, index: int) -> YamlPath:
        """The place of the list to which an organization's entries are added."""
        return ("organizations", index, *self.path[2:]) if self.is_by_organization else self.path


ORGANIZATIONS = ListTable(("organizations",))


def list_tables(draft: Draft) -> tuple[ListTable, ...]:
    """The tables of the chosen platform. The organizations come first."""
    return list_platform_tables(draft.platform)


@cache
def list_platform_tables(platform_name: str) -> tuple[ListTable, ...]:
    """The tables of a platform. The organizations come first."""
    nodes: YamlPath = ("organizations", 0, role_field(platform_name))
    paths: list[YamlPath] = [("platform", name) for name in platform(platform_name).settings_not_asked]
    paths += [(*nodes, key) for key in schema.at(nodes)[0].part("properties")]
    return (ORGANIZATIONS, *(ListTable(path) for path in paths if schema.at((*path, 0, "name"))))


def list_entries(draft: Draft, table: ListTable) -> list[YamlPath]:
    """The place of each row. An empty list has one row if the platform creates an entry by default."""
    if table == ORGANIZATIONS:
        return [("organizations", index) for index in range(len(draft.organizations))]
    roots: list[YamlPath] = []
    for index in range(len(draft.organizations) if table.is_by_organization else 1):
        path = table.of_organization(index)
        count = len(draft.find_answer(path) or ()) or int(draft.get((*path, 0, "name")) is not None)
        roots += [(*path, number) for number in range(count)]
    return roots


def name_entry(draft: Draft, root: YamlPath) -> str:
    """The name of a row."""
    return str(draft.get((*root, "name")) or "")


def list_fields(path: YamlPath, section: str = "") -> Iterator[Field]:
    """The fields of a row that is not an organization, with those of its nested sections."""
    for key in schema.at(path)[0].part("properties"):
        declared = field((*path, key), advanced=key not in _MAIN_FIELDS)
        if schema.at((*declared.path, 0, "name")):
            continue  # a table within a row: only the preset's file has it
        if declared.kind == "map" and schema.at(declared.path)[0].get("properties"):
            yield from list_fields(declared.path, key.capitalize())
        else:
            yield replace(declared, label=f"{section} {key.replace('url', 'URL')}") if section else declared


def fix_names(draft: Draft, table: ListTable) -> None:
    """Turn proposed names into answers, so that an entry that exists by default stays beside others."""
    for root in list_entries(draft, table):
        draft.set((*root, "name"), draft.get((*root, "name")))


def _fix_nodes(draft: Draft) -> None:
    """Turn the proposed nodes into answers. They depend on the number of organizations, and the user has seen them."""
    for index in range(len(draft.organizations)):
        for role in roles(draft.platform, index, len(draft.organizations)) if draft.is_new else ():
            path = ("organizations", index, role_field(draft.platform), role)
            draft.set(path, draft.get(path))


def add_entry(draft: Draft, table: ListTable, organization: int = 0) -> YamlPath:
    """Add a row with a free name, and return its place."""
    if table == ORGANIZATIONS:
        _fix_nodes(draft)
        return ("organizations", draft.add_organization())
    fix_names(draft, table)
    path = table.of_organization(organization)
    root = (*path, len(draft.find_answer(path) or ()))
    taken = [name_entry(draft, other) for other in list_entries(draft, table)]
    draft.set((*root, "name"), free_name(table.noun, taken))
    return root


def remove_entry(draft: Draft, root: YamlPath) -> None:
    """Remove a row. The last organization stays."""
    if root[:-1] == ORGANIZATIONS.path:
        _fix_nodes(draft)
        draft.remove_organization(int(root[-1]))
        return
    entries = [entry for index, entry in enumerate(draft.find_answer(root[:-1]) or ()) if index != root[-1]]
    draft.set(root[:-1], entries or None)
