"""Adds the outcomes of requests on the applications' route to ledger snapshots."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.records.client_trials import ClientTrial
from tests.diagnosis.ledger_snapshots import NOW

CALL = ClientTrial("call", "accepted", "allchannel", "assets", signer="app", asked=NOW, address="peer.example.test:443")
WALLET = ClientTrial("wallet", "accepted", asked=NOW, address="rpc.example.test:443")


def add_write_trials(snapshot, trial, **by_organization):
    """Give `trial` to every peer and member, except in the organizations that are named with another one."""
    answers = []
    for answer in snapshot.answers:
        own = (by_organization.get(answer.organization, trial),) if answer.program in {"peer", "member"} else ()
        answers.append(replace(answer, trials=(*answer.trials, *own)))
    return replace(snapshot, answers=tuple(answers))
