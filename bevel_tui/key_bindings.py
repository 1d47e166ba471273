"""Define the key binding IDs and default keys, so that keymaps can be validated without loading a screen.

Each letter has the same meaning on every screen, and only dialogs define their own. Tests enforce this, and check
`DEFAULTS` against the bindings of all screens.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Mapping

#: Placeholder for an action without a key. No terminal sends it.
NO_KEY = "unbound"
#: Bindings whose keys are unchanged since version 0.4.
_RELEASED: dict[str, str] = {
    "back": "escape", "filter": "slash", "go": "colon", "help": "question_mark,f1",
    "jump": "ctrl+o", "palette": "ctrl+p", "quit": "ctrl+q",
    "adopt.read": "r",
    "check.close": "escape,enter,q",
    "choice.back": "escape", "choice.clear": "backspace,delete", "choice.next": "right,space", "choice.open": "enter",
    "choice.previous": "left",
    "clusters.again": "ctrl+l", "clusters.use": "space",
    "connect.copy": "y",
    "copy.close": "escape", "copy.save": "s",
    "dashboard.act": "a", "dashboard.checks": "r",
    "dashboard.events": "d,e", "dashboard.findings": "1", "dashboard.ledger": "b",
    "dashboard.logs": "l", "dashboard.manage": "m",
    "dashboard.places": "5", "dashboard.root": "u",
    "dashboard.tab-checks": "2",
    "demo.next": "ctrl+n",
    "dialog.back": "escape", "dialog.next": "right,down", "dialog.page-down": "pagedown", "dialog.page-up": "pageup",
    "dialog.previous": "left,up",
    "file.back": "escape", "file.complete": "tab", "file.list": "down",
    "filter.leave": "down",
    "form.down": "down", "form.toggle": "enter,space,left,right", "form.up": "up",
    "help.close": "escape,f1,question_mark,q", "help.down": "down,j", "help.names": "n", "help.up": "up,k",
    "jump.stay": "escape",
    "ledger.copy": "y", "ledger.send": "i",
    "lines.next": "n", "lines.previous": "N",
    "map.down": "down", "map.left": "left", "map.open": "enter", "map.right": "right", "map.up": "up",
    "organizations.earlier": "shift+up", "organizations.later": "shift+down",
    "organizations.table-1": "1", "organizations.table-2": "2",
    "organizations.table-3": "3", "organizations.table-4": "4",
    "panel.events": "2,e", "panel.logs": "3,l", "panel.needs": "u", "panel.step": "1,d",
    "question.back": "escape", "question.next": "down", "question.page-down": "pagedown", "question.page-up": "pageup",
    "question.previous": "up",
    "reach.copy": "y",
    "review.changes": "5", "review.command": "4", "review.document": "1", "review.needs": "3",
    "review.plan": "2",
    "run.cancel": "c", "run.copy": "y", "run.extend": "x", "run.ignore-links": "A",
    "run.pause": "p", "run.reach": "r",
    "run.retry": "t", "run.send": "i", "run.steps": "s", "run.watch": "w",
    "services.try": "ctrl+t",
    "table.first": "home", "table.invert": "I", "table.last": "end", "table.sort": "S",
    "task.cancel": "c", "task.copy": "y",
    "tree.close": "left,h", "tree.down": "down,j", "tree.first": "home,g", "tree.follow": "f", "tree.last": "end,G",
    "tree.open": "right", "tree.page-down": "pagedown", "tree.page-up": "pageup", "tree.toggle": "space,enter",
    "tree.up": "up,k",
    "wizard.deploy": "ctrl+n", "wizard.more": "ctrl+e", "wizard.next": "ctrl+n", "wizard.review": "ctrl+r",
    "wizard.save": "ctrl+s",
}  # fmt: skip
#: Bindings added or changed since 0.4. A user's keymap may already use these keys, in which case the keymap wins.
_ADDED: dict[str, str] = {
    "down": "j", "up": "k", "leave": "q", "start.open": "enter", "choice.select": "space",
    "hosts.down": "down", "hosts.first": "home", "hosts.last": "end", "hosts.left": "left", "hosts.open": "enter",
    "hosts.page-down": "pagedown", "hosts.page-up": "pageup", "hosts.right": "right", "hosts.up": "up",
    "check.decline": "n", "choice.decline": "n,q", "copy.decline": "n,q", "dialog.decline": "n,q",
    "reach.connect": "o", "reach.watch": "w",
    "adopt.save": "ctrl+s", "adopt.watch": "w", "clusters.login": "L", "connect.save": "ctrl+s",
    "dashboard.connect": "o", "dashboard.copy": "y", "dashboard.filter": "u", "dashboard.all-checks": "v",
    "dashboard.nodes": "3", "dashboard.object": "enter", "dashboard.open": "enter",
    "dashboard.next-in-cell": "space", "dashboard.timeline": "H,4",
    "dashboard.previous": "P", "dashboard.test": "ctrl+t", "dashboard.yaml": "Y",
    "ledger.find": "F", "ledger.fold": "z", "logs.container": "K", "logs.times": "T",
    "logs.tab-1": "1", "logs.tab-2": "2", "logs.tab-3": "3",
    "organizations.add": "plus,insert", "organizations.remove": "minus,delete", "organizations.spread": "V",
    "reach.again": "r", "reach.all": "v", "reach.problems": "u", "review.editor": "E", "run.practise": "X",
    "network.back-up": "B", "network.edit": "E", "run.back-up": "B", "run.edit": "E",
}  # fmt: skip
#: Rarely used actions. They are available from a menu or the command palette, and a keymap can bind them.
_UNBOUND = (
    "dashboard.adopt", "dashboard.matrix", "dashboard.prompt", "dashboard.shell",
    "network.add", "network.close", "network.destroy", "network.renew", "network.restore",
)  # fmt: skip
#: The IDs of all key bindings, with their default keys.
DEFAULTS: dict[str, str] = _RELEASED | _ADDED | dict.fromkeys(_UNBOUND, NO_KEY)
ACTIONS: tuple[str, ...] = tuple(DEFAULTS)

_MODIFIERS = {"ctrl", "shift", "alt", "super", "hyper", "meta"}
_KEYS = {
    "up", "down", "left", "right", "home", "end", "pageup", "pagedown", "insert", "delete", "backspace", "tab", "enter",
    "escape", "space", *(f"f{n}" for n in range(1, 25)),
}  # fmt: skip

#: Groups of bindings that are active at the same time, identified by ID prefix. The empty prefix means the global
#: bindings. A dialog or focused field receives keys before the screen does, so its bindings are only compared with each
#: other.
_SCREENS: tuple[frozenset[str], ...] = (
    frozenset({"", "run", "panel", "tree"}),
    frozenset({"", "reach", "hosts"}),
    frozenset({"", "dashboard", "network", "hosts"}),
    frozenset({"", "logs"}),
    frozenset({"", "adopt"}),
    frozenset({"", "connect"}),
    frozenset({"", "ledger"}),
    frozenset({"", "task"}),
    *(frozenset({"", "wizard", step}) for step in ("clusters", "organizations", "review", "services")),
)
_EVERYWHERE = frozenset({"quit", "palette"})
#: Bindings that can share a key, because a screen or focused widget only ever has one of them.
_ALTERNATIVES = (
    frozenset({"wizard.next", "wizard.deploy"}),
    frozenset({"dashboard.open", "dashboard.object", "hosts.open"}),
    frozenset({"dashboard.filter", "dashboard.root"}),
    frozenset({"choice.next", "choice.select"}),
    frozenset({"down", "tree.down"}),
    frozenset({"up", "tree.up"}),
)


def collide(one: str, other: str) -> bool:
    """Return whether two actions can be available at the same time, and so need different keys."""
    if any({one, other} <= names for names in _ALTERNATIVES):
        return False
    if one in _EVERYWHERE or other in _EVERYWHERE:
        return True
    groups = {name.rpartition(".")[0] for name in (one, other)}
    return len(groups) == 1 or any(groups <= screen for screen in _SCREENS)


def complete_keymap(keymap: Mapping[str, str]) -> dict[str, str]:
    """Merge the user's keymap with the defaults.

    If the default key of a newer binding (see `_ADDED`) conflicts with one of the user's keys, the default is dropped.
    """
    own_keys = {action: [key.strip() for key in keys.split(",")] for action, keys in keymap.items()}
    completed = DEFAULTS | {action: ",".join(keys) for action, keys in own_keys.items()}
    for action in _ADDED.keys() - keymap.keys():
        taken = {normalize_key(key) for other, keys in own_keys.items() if collide(action, other) for key in keys}
        completed[action] = ",".join(key for key in _ADDED[action].split(",") if key not in taken) or NO_KEY
    return completed


def normalize_key(key: str) -> str:
    """Return a key's canonical name, such as `question_mark` for `?`."""
    *modifiers, last = key.strip().split("+") if key.strip() != "+" else ["+"]
    if len(last) == 1 and not last.isalnum():
        last = unicodedata.name(last, last).lower().replace("-", "_").replace(" ", "_")
    return "+".join((*sorted(modifiers), last))


def is_key(text: str) -> bool:
    """Return whether `text` is a key that a terminal can send, in Textual's naming: `f5`, `ctrl+x`, `question_mark`."""
    *modifiers, key = text.strip().split("+") if text.strip() != "+" else ["+"]
    if not set(modifiers) <= _MODIFIERS or not key:
        return False
    if len(key) == 1 or key in _KEYS:
        return key.isprintable()
    try:
        unicodedata.lookup(key.replace("_", " "))
    except KeyError:
        return False
    return True
