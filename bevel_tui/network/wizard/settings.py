"""Present all settings as a flat list, and determine which of them a running network can't change.

A setting is locked if the change rules refuse every other value for it. Nothing here does any I/O.
"""

from __future__ import annotations

import copy
from collections.abc import Iterable
from dataclasses import dataclass

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import FOUNDER_CHOICE, GATEWAY_CHOICE, RECORDS_CHOICE, SWITCH, Draft
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.labels import name_field
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.text.yaml_paths import YamlPath

#: Choices whose other values can't be tried alone, because they would make the remaining answers invalid
_FIXED_CHOICES: dict[YamlPath, str] = {
    ("platform", "type"): "a different ledger requires a new network",
    FOUNDER_CHOICE: "the founder can't leave the network",
    (SWITCH, "keys"): "bevel-tui can't move keys to or from Vault",
}
_KNOWN_ADDRESSES = "the nodes know each other by their addresses"


@dataclass(frozen=True, slots=True)
class Setting:
    """A field with its value as display text. `owner` is its organization, cluster or other entry, if it has one."""

    section: questions.Section
    owner: str
    field: Field
    text: str

    @property
    def label(self) -> str:
        return f"{self.owner}: {self.field.label}" if self.owner else self.field.label


def list_settings(draft: Draft) -> dict[str, Setting]:
    """Return all settings, using keys that stay stable when other organizations are added or removed."""
    settings = {}
    paths = set()
    # The Names step repeats some fields of other pages, where they have their owners' names.
    for section in sorted(questions.SECTIONS.values(), key=lambda section: section.id == "names"):
        for group in section.groups(draft):
            for field in (field for field in group.fields if field.path not in paths):
                key = (
                    f"{group.title} {group.note if group.index is None else ''} {field.label} {name_field(field.path)}"
                )
                settings[key] = Setting(section, group.title, field, _show_value(draft, field))
                paths.add(field.path)
    return settings


def _show_value(draft: Draft, field: Field) -> str:
    if field.kind == "secret" and isinstance(draft.get(field.path), str):  # the secret itself, typed by mistake
        return "not a reference"
    text = draft.show(field)
    return field.name_choice(text) if field.kind == "choice" else text


class RunningSettings:
    """What a running network uses and can't change, and the answers as they were before the user's edits."""

    def __init__(self, network: Network, unedited: Draft) -> None:
        self.network = network
        self._unedited = copy.deepcopy(unedited)
        self._unedited_settings = list_settings(self._unedited)
        #: The preset file may omit values that the deployed network has, such as its version.
        self._deployed = Draft.of(network)
        self._deployed_settings = list_settings(self._deployed)
        self._locks: dict[str, str] = {}

    def is_edited(self, key: str, setting: Setting) -> bool:
        return setting.text != self._unedited_settings.get(key, setting).text

    def describe_value(self, key: str, setting: Setting) -> str:
        """Return the value that the network uses, followed by the new one if the user has edited it."""
        deployed = self._deployed_settings.get(key)
        if deployed is None:
            return setting.text
        default = describe_default(self._deployed, deployed)
        if self.is_edited(key, setting):
            return f"{deployed.text or default} → {setting.text or default}"
        original = self._unedited_settings.get(key, setting)
        return (deployed.text if _read_answer(self._unedited, original.field) is None else setting.text) or default

    def find_lock(self, key: str) -> str:
        """Return why the setting with a key of `list_settings` can't be changed, or "" if it can."""
        if key not in self._locks:
            deployed = self._deployed_settings.get(key)
            self._locks[key] = "" if deployed is None else find_lock(self._deployed, deployed.field)
        return self._locks[key]

    def list_locked_paths(self, draft: Draft, fields: Iterable[Field]) -> set[YamlPath]:
        """Return the paths of the given fields that can't be changed."""
        paths = {field.path for field in fields}
        settings = list_settings(draft).items()
        return {each.field.path for key, each in settings if each.field.path in paths and self.find_lock(key)}

    def undo_edit(self, draft: Draft, key: str, setting: Setting) -> None:
        draft.set(setting.field.path, _read_answer(self._unedited, self._unedited_settings[key].field))


def _read_answer(draft: Draft, field: Field) -> object:
    return draft.get(field.path) if field.path[0] == SWITCH else draft.find_answer(field.path)


def describe_default(running: Draft, setting: Setting) -> str:
    """Describe the value that a running network uses for a setting that its preset omits."""
    field = setting.field
    network = running.evaluate().network
    if network is None or field.kind in ("list", "map"):
        return "default"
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
    if path in _FIXED_CHOICES:
        return _FIXED_CHOICES[path]
    if path[-1] in ("domain", "public_ip") or (path == GATEWAY_CHOICE and running.gateway == "none"):
        return _KNOWN_ADDRESSES
    if path == RECORDS_CHOICE and running.has_address_names:
        return _KNOWN_ADDRESSES
    # only the clusters can show whether another organization is in the genesis, and which versions have opened the data
    is_after_first = path[0] in ("organizations", "clusters") and path[1] != 0
    if network is None or is_after_first or str(path[-1]).endswith("version"):
        return ""
    return _try_other_values(running, field, resolve_defaults(network))


def _try_other_values(running: Draft, field: Field, network: Network) -> str:
    """Return the first reason for refusal if the change rules refuse every other valid value, or "" otherwise."""
    recorded_state = PermanentFacts(applied=network, founding=network)
    reason = ""
    unrelated = list(list_effects(recorded_state, network))
    for value in _list_other_values(running, field):
        trial = copy.deepcopy(running)
        trial.set(field.path, value)
        wanted = trial.evaluate().network
        if wanted is not None:
            effects = [effect for effect in list_effects(recorded_state, wanted) if effect not in unrelated]
            fixed = [effect.reason for effect in effects if effect.kind in ("found", "never")]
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
        return [value + 1, value - 1]
    return [f"x{value or ''}"] if field.kind == "text" else []
