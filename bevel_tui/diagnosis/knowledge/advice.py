"""Load the remedies that rules and table entries share. Each is tagged with its name."""

from __future__ import annotations

from dataclasses import replace
from functools import cache

from bevel_tui.diagnosis.knowledge.files import REFERENCE, read_file
from bevel_tui.reachability.ledger_agreement import TWO_LEDGERS
from bevel_tui.records.remedy import Basis, Remedy


def compose_advice(text: str) -> Remedy:
    """Expand each ``<<name>>`` reference in `text` to the shared remedy with that name."""
    whole = REFERENCE.fullmatch(text)
    if whole:
        return load_advice(whole[1])
    remedy = Remedy()
    for position, part in enumerate(REFERENCE.split(text)):
        remedy += load_advice(part) if position % 2 else part
    return remedy


@cache
def load_advice(name: str) -> Remedy:
    """Return the shared remedy with the given name.

    The result is cached, so callers can use `is` to test whether a remedy consists of this shared remedy alone.
    """
    # this remedy is defined outside shared.toml because the checks also use it, and they cannot import the diagnosis
    advice = compose_advice(TWO_LEDGERS if name == "two-ledgers" else read_file("shared")["remedies"][name])
    basis = Basis.GENERAL if name in {"connect", "no-remedy"} else advice.basis
    return replace(advice, basis=basis, tags=advice.tags | {name})


#: used when any remedy would be a guess. The UNKNOWN variants add a sentence about where to look for more details
NO_REMEDY = load_advice("no-remedy")
UNKNOWN = load_advice("unknown")
UNKNOWN_EVENT = load_advice("unknown-event")
UNKNOWN_DRIVER = load_advice("unknown-driver")
UNKNOWN_NODE = load_advice("unknown-node")
CONNECT = load_advice("connect")
CONNECT_LOCALLY = load_advice("connect-locally")
KEEP_IDENTITY = load_advice("keep-identity")
CHART_VALUES = load_advice("chart-values")
