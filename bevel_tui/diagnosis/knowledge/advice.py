"""Remedies that know which shared remedies they contain.

Later steps of a diagnosis replace general advice by exact advice. They decide by these names, so that a change of wording cannot
change a diagnosis.
"""

from __future__ import annotations

from functools import cache
from string import Formatter

from bevel_tui.diagnosis.knowledge.files import REFERENCE, read_file
from bevel_tui.reachability.ledger_agreement import TWO_LEDGERS


class Advice(str):
    """A remedy, with the `names` of the shared remedies in it. `+` and `fill` keep the names; an f-string loses them."""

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
        """Return the advice with its placeholders replaced, or itself if it has none."""
        return Advice(self.format(**values), self.names) if list_placeholders(self) else self


def list_placeholders(text: str) -> list[str]:
    """Return the names of the values that a text needs, such as ``host`` for ``{host}``."""
    return [name for _, name, _, _ in Formatter().parse(text) if name]


def list_names(remedy: str) -> frozenset[str]:
    """Return the names of the shared remedies in a remedy."""
    return remedy.names if isinstance(remedy, Advice) else frozenset()


def has_advice(remedy: str, *shared: Advice) -> bool:
    """Whether a remedy contains one of these shared remedies."""
    return any(advice.names <= list_names(remedy) for advice in shared)


def compose_advice(text: str) -> Advice:
    """Return a remedy with each ``<<name>>`` replaced by the shared remedy with this name."""
    whole = REFERENCE.fullmatch(text)
    if whole:
        return load_advice(whole[1])
    names = frozenset[str]().union(*(load_advice(name).names for name in REFERENCE.findall(text)))
    return Advice(REFERENCE.sub(lambda reference: load_advice(reference[1]), text), names)


@cache
def load_advice(name: str) -> Advice:
    """Return a shared remedy. Each exists once, so `is` tells whether a remedy is nothing but this one."""
    # the checks give this remedy too, and they lie below the diagnosis
    advice = compose_advice(TWO_LEDGERS if name == "two-ledgers" else read_file("shared")["remedies"][name])
    return Advice(advice, advice.names | {name})


#: instead of a remedy that would only be guessed. The second sentence of the others says who may tell more
NO_REMEDY = load_advice("no-remedy")
UNKNOWN = load_advice("unknown")
UNKNOWN_EVENT = load_advice("unknown-event")
UNKNOWN_DRIVER = load_advice("unknown-driver")
UNKNOWN_NODE = load_advice("unknown-node")
#: the beginning of a remedy that a message states itself
INSTRUCTION = load_advice("instruction")
CONNECT = load_advice("connect")
CONNECT_LOCALLY = load_advice("connect-locally")
KEEP_IDENTITY = load_advice("keep-identity")
CHART_VALUES = load_advice("chart-values")


def is_unexplained(remedy: str) -> bool:
    """Whether a remedy says that none is known."""
    return has_advice(remedy, NO_REMEDY)
