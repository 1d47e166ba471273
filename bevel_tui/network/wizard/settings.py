"""Present the settings of a running network as a flat list, and determine which of them cannot be changed.

There is no hard-coded list of permanent settings. Instead, a setting counts as permanent if the change rules refuse
every other value for it. All functions are pure.
"""

from __future__ import annotations

import copy
from dataclasses import dataclass

from bevel_tui.network.change_rules import list_effects
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.wizard import questions, tables
from bevel_tui.network.wizard.answers import SWITCH, Draft
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.labels import name_field
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import PLATFORMS

#: the sections whose settings are edited most often come first
_ORDER = ("platform", "organizations", "services", "gateway", "clusters")


@dataclass(frozen=True, slots=True)
class Setting:
    """A field with its value as display text.

    `owner` is the field's organization or cluster, or the title of its step. `is_table` is true if the setting
    represents a whole table, such as the organizations.
    """

    owner: str
    field: Field
    text: str
    is_table: bool = False

    @property
    def is_common(self) -> bool:
        """Whether operators often change this setting.

        This is true for the wizard's basic (not advanced) questions and for ledger settings, but not for names or
        locations.
        """
        path = self.field.path
        if not self.text:
            return self.is_table
        if path[-1] in ("name", "cluster", "domain") or (path[0] == SWITCH and path[1] in ("keys", "names")):
            return False
        return not self.field.advanced or (path[:-1] == ("platform",) and self.field.kind != "secret")


def list_settings(draft: Draft) -> dict[str, Setting]:
    """Return all settings, using keys that stay stable when other organizations are added or removed."""
    settings = {}
    for section in sorted(questions.SECTIONS[:-1], key=lambda section: _ORDER.index(section.id)):
        for table in tables.list_tables(draft) if section.id == "organizations" else ():
            names = ", ".join(tables.name_entry(draft, root) for root in tables.list_entries(draft, table))
            help_text = f"Enter opens the table, where you add and remove {table.title.lower()}."
            field = Field(table.path, table.title, "list", help_text)
            settings[table.title] = Setting("Network", field, names, is_table=True)
        for group in section.groups(draft):
            owner = group.title or section.title
            for field in group.fields:
                key = f"{owner} {group.note if group.index is None else ''} {field.label} {name_field(field.path)}"
                settings[key] = Setting(owner, field, _show_value(draft, field))
    return settings


def _show_value(draft: Draft, field: Field) -> str:
    text = draft.show(field)
    return field.name_choice(text) if field.kind == "choice" else text


def describe_default(running: Draft, setting: Setting) -> str:
    """Describe the value that a running network uses for a setting that its preset omits."""
    field = setting.field
    network = running.evaluate().network
    if network is None or field.kind in ("list", "map"):
        return "none" if setting.is_table else "default"
    match field.path:
        case ("organizations", int(index), "namespace"):
            return namespace_of(network, network.organizations[index])
        case ("organizations", _, _, _) | ("platform", _) if field.kind == "secret":
            return "generated" if resolve_defaults(network).has_current_defaults else "default"
        case ("organizations", int(index), _, str(name)):
            derived = PLATFORMS[network.platform.type].derive_role_settings(network.organizations[index])
            return derived.get(name, "default")
    return "default"


def find_lock(running: Draft, field: Field) -> str:
    """Return why a field of a running network cannot be changed without losing the ledger, or "" if it can."""
    path = field.path
    network = running.evaluate().network
    if path[-1] == "name" and (len(path) == 1 or (len(path) == 3 and path[0] != "platform")):
        return "this name identifies it in the clusters"
    if path == (
        "platform",
        "type",
    ):  # trying other values would not work, since the remaining answers may be invalid for any other ledger
        return "a different ledger requires a new network"
    # only the clusters can show whether another organization is in the genesis, and which versions have opened the data
    is_after_first = path[0] in ("organizations", "clusters") and path[1] != 0
    if network is None or is_after_first or path[-1] == "version":
        return ""
    return _try_other_values(running, field, resolve_defaults(network))


def _try_other_values(running: Draft, field: Field, network: Network) -> str:
    """Return the first reason for refusal if the change rules refuse every other valid value, or "" otherwise."""
    recorded_state = PermanentFacts(applied=network, founding=network)
    reason = ""
    for value in _list_other_values(running, field):
        trial = copy.deepcopy(running)
        trial.set(field.path, value)
        wanted = trial.evaluate().network
        if wanted is not None:
            fixed = [
                effect.reason for effect in list_effects(recorded_state, wanted) if effect.kind in ("found", "never")
            ]
            if not fixed:
                return ""
            reason = reason or fixed[0]
    return reason


def _list_other_values(draft: Draft, field: Field) -> list[object]:
    value = draft.get(field.path)
    value = field.default if value is None else value
    if field.kind == "choice":
        read = str if field.path[0] == SWITCH else field.read
        return [read(choice) for choice in field.choices if choice != value]
    if isinstance(value, bool):
        return [not value]
    if isinstance(value, int):
        return [value + 1]
    return [f"x{value or ''}"] if field.kind == "text" else []
