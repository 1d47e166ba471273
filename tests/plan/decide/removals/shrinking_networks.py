"""Networks from which organizations and nodes are removed, and the runs that remove them."""

from __future__ import annotations

import base64

from bevel_tui.network.ownership import seen_by
from bevel_tui.platforms.ethereum.members import VALIDATORS, derive_address
from bevel_tui.records.effects import GENESIS, Effect
from tests.plan.decide.moves.editable_model import make_network
from tests.platforms.besu.partners import make_settings

PLACES = {"alpha": "east", "beta": "west", "gamma": "north"}
MEMBER = {"members": 1}
PEER = {"orderers": 0, "peers": 1}
#: what earlier rules add if an edit replaces the ledger, or can never be applied
NEW_LEDGER = Effect(kind="found", name=GENESIS)
IMPOSSIBLE = Effect(kind="never")
UNRELATED = Effect(kind="note")


def validators(count):
    return {"validators": count, "members": 0}


def spread(platform, *nodes, **fields):
    """Return a network in which alpha, beta and gamma have these nodes, each in its own cluster."""
    organizations = {name: (PLACES[name], own) for name, own in zip(PLACES, nodes, strict=False)}
    return make_network(platform, organizations, **fields)


def make_fabric(*nodes, **settings):
    return spread({"type": "fabric", "channels": [{"name": "goods"}], **settings}, *nodes)


#: one validator and two members
TRIO = spread("besu", validators(1), MEMBER, MEMBER)
PAIR = spread("besu", validators(1), MEMBER)
#: six validators with a quorum of four
VOTERS = spread("besu", validators(2), validators(2), validators(2))
#: the nodes of `PAIR` in cluster east
NEIGHBOURS = make_network("besu", {"alpha": ("east", validators(1)), "beta": ("east", MEMBER)})
#: two members of a chain whose validators the partners run
JOINED = spread(make_settings(), MEMBER, MEMBER)
FOUNDER = {"orderers": 1, "peers": 1}
FABRIC_PAIR = make_fabric(FOUNDER, PEER)
FABRIC_ALONE = make_fabric(FOUNDER)


def plan_removal(model, *selected, purge=True, **options):
    """Plan `destroy`. With selected organizations, it only connects to their clusters, as with ``--as``."""
    network = seen_by(model.network, selected)
    connected = [one.cluster for one in network.organizations if one.name in selected] or None
    return model.plan(network, "destroy", options.pop("connected", connected), purge=purge, **options)


def report_heights(model, **heights):
    """Let only the nodes of the named organizations respond."""
    model.height = None
    model.heights = {step.id: heights.get(step.organization) for step in model.plan(name="read").plan.steps}


def list_as_validators(model, *names):
    """Let the ledger report one validator for each name. Nodes with unreadable keys are matched by their names."""
    model.ledger_lists = {VALIDATORS: {f"0x{number:040x}": name for number, name in enumerate(names)}}


def vote_in(model, context, release):
    """Give a node a readable key, and add that key to the ledger's validators."""
    public = release.encode().ljust(64)
    (secret,) = model.select(context, "Secret", f"{release}-keys")
    data = {**secret.data, "nodekey.pub": base64.b64encode(public.hex().encode()).decode()}
    model.change(context, "Secret", secret.name, data=data)
    listed = (model.ledger_lists or {}).get(VALIDATORS, {})
    model.ledger_lists = {VALIDATORS: {**listed, derive_address(public): ""}}


def list_sentences(effects):
    return [(effect.kind, effect.code, effect.reason) for effect in effects]
