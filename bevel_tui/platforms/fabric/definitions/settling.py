"""Find out from the releases of an incomplete run which chaincode definitions it has committed. No I/O."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.platforms.common.organizations import identify_release
from bevel_tui.platforms.common.permanent_facts import Installed
from bevel_tui.platforms.fabric.definitions import committed
from bevel_tui.platforms.fabric.definitions.committed import Definition, Definitions
from bevel_tui.platforms.fabric.names import releases_by_role
from bevel_tui.records.network import Network

_UNSEEN = Installed("begun")


def settle_definitions(
    applied: Network,
    releases: Mapping[str, Installed],
    definitions: Definitions,
    msp_ids: Mapping[str, str],
    *,
    is_presumed: bool,
) -> dict[str, Definition]:
    """Return the definitions to record. `releases` are those of the run's plan, keyed by step ID."""
    jobs = {
        (release.chart, f"{release.chaincode}/{release.channel}"): releases.get(
            identify_release(applied, organization, release.name), _UNSEEN
        )
        for organization in applied.organizations
        for release in releases_by_role(applied, organization).get("chaincode", ())
    }
    settled: dict[str, Definition] = {}
    for place, tried in definitions.items():
        commit = jobs.get(("fabric-chaincode-commit", place))
        init_call = jobs.get(("fabric-chaincode-invoke", place))
        if tried.state == "done" or (is_presumed and commit is None):
            settled[place] = replace(tried, state="done")
        elif definition := committed.settle_definition(tried, commit or _UNSEEN, msp_ids):
            settled[place] = definition
        # a completed invoke release may belong to an earlier definition
        if place in settled and init_call and (init_call.progress != "done" or tried.state != "done"):
            settled[place] = replace(settled[place], init=())
    return settled
