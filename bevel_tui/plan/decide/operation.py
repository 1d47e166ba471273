"""The decision that comes first in every command that does not deploy: what runs, and whether these are its clusters."""

from __future__ import annotations

import contextlib
from dataclasses import replace

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.cluster_rules import list_wrong_clusters
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.proposal import Command, Proposal
from bevel_tui.plan.running import stored_records
from bevel_tui.plan.running.running import Forbidden, Running
from bevel_tui.records.errors import BevelError


def decide_operation(network: Network, running: Running, command: Command) -> Proposal:
    """As `decide`, for commands that change no gateway, and whose users may have few rights.

    A backup must be possible when no deployment is. So if the records cannot be read or planned, the command gets the
    preset's plan, and the guards that the user's rights allow.
    """
    try:
        proposal = decide(network, running, command)
        if proposal.conflict is None:
            return proposal
        proposal = replace(proposal, conflict=None)
    except BevelError:
        applied = None
        with contextlib.suppress(BevelError):
            applied = stored_records.find_applied_network(network.name, running.records.values())
        network = resolve_defaults(network, applied)
        proposal = Proposal(command=command, running=running, network=network, plan=command.planner(network, None))
    with contextlib.suppress(Forbidden):
        return proposal.judge(list_wrong_clusters(proposal) if command.name == "operate" else ())
    return proposal
