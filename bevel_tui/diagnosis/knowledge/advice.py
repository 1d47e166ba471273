"""Remedy strings that keep track of which shared remedies they include.

Later stages of a diagnosis replace general advice with more specific advice. They compare the names of the shared
remedies instead of the text, so rewording a remedy cannot change a diagnosis.
"""

from __future__ import annotations

from functools import cache
from string import Formatter

from bevel_tui.diagnosis.knowledge.files import REFERENCE, read_file
from bevel_tui.reachability.ledger_agreement import TWO_LEDGERS


class Advice(str):
    """A remedy string, plus the `names` of the shared remedies that it includes.

    `+` and `fill` preserve the names, but an f-string does not.
    """

    names: frozenset[str]

    def __new__(cls, text: str = "", names: frozenset[str] = frozenset()) -> Advice:
        advice = super().__new__(cls, text)
        advice.names = names
        return advice

    def __add__(self, other: str) -> Advice:
        return Advice(f"{self}{other}", self.names | list_names(other))

    def __radd__(self, other: str) -> Advice:
        return Advice(f"{other}{self}", self.names | list_names(other))

    def fill(self, **values: object) -> Advice:
        """Return the advice with its placeholders filled in. Advice without placeholders is returned as is."""
        return Advice(self.format(**values), self.names) if list_placeholders(self) else self


def list_placeholders(text: str) -> list[str]:
    """Return the names of the placeholders in a format string, such as ``host`` for ``{host}``."""
    return [name for _, name, _, _ in Formatter().parse(text) if name]


def list_names(remedy: str) -> frozenset[str]:
    """Return the names of the shared remedies that `remedy` includes."""
    return remedy.names if isinstance(remedy, Advice) else frozenset()


def has_advice(remedy: str, *shared: Advice) -> bool:
    """Return whether `remedy` includes any of the `shared` remedies."""
    return any(advice.names <= list_names(remedy) for advice in shared)


def compose_advice(text: str) -> Advice:
    """Expand each ``<<name>>`` reference in `text` to the shared remedy with that name."""
    whole = REFERENCE.fullmatch(text)
    if whole:
        return load_advice(whole[1])
    names = frozenset[str]().union(*(load_advice(name).names for name in REFERENCE.findall(text)))
    return Advice(REFERENCE.sub(lambda reference: load_advice(reference[1]), text), names)


@cache
def load_advice(name: str) -> Advice:
    """Return the shared remedy with the given name.

    The result is cached, so callers can use `is` to test whether a remedy consists of this shared remedy alone.
    """
    # this remedy is defined outside shared.toml because the checks also use it, and they cannot import the diagnosis
    advice = compose_advice(TWO_LEDGERS if name == "two-ledgers" else read_file("shared")["remedies"][name])
    return Advice(advice, advice.names | {name})


#: used when any remedy would be a guess. The UNKNOWN variants add a sentence about where to look for more details
NO_REMEDY = load_advice("no-remedy")
UNKNOWN = load_advice("unknown")
UNKNOWN_EVENT = load_advice("unknown-event")
UNKNOWN_DRIVER = load_advice("unknown-driver")
UNKNOWN_NODE = load_advice("unknown-node")
#: introduces a remedy that is quoted from the message itself
INSTRUCTION = load_advice("instruction")
CONNECT = load_advice("connect")
CONNECT_LOCALLY = load_advice("connect-locally")
KEEP_IDENTITY = load_advice("keep-identity")
CHART_VALUES = load_advice("chart-values")


def is_unexplained(remedy: str) -> bool:
    """Return whether `remedy` tells the user that no fix is known."""
    return has_advice(remedy, NO_REMEDY)
