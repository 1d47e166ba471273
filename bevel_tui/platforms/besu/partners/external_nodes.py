"""Plan the Jobs that keep the preset's `external_nodes` in each organization's list of static peers.

The list is also the allowlist, and running nodes get the changes through their admin API, so no node restarts.
"""

from __future__ import annotations

import json
from dataclasses import replace

from bevel_tui.platforms.besu import membership
from bevel_tui.platforms.besu.versions import read_settings
from bevel_tui.platforms.common.organizations import identify_release
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.names import releases
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ReleaseStep

#: Besu reads this as port 0, as in our own entries. The spelling identifies an external node in any copy of the list,
#: so the Job can remove former ones without touching entries that were added manually.
MARK = "?discport=00"
#: how many seconds a deployment shows the progress of a sync before it continues
_SYNC_SECONDS = 60


def format_entries(besu: Besu) -> str:
    """Return the external nodes as a JSON list for static-nodes.json.

    Hostnames are in uppercase, because a node's hooks delete each entry that contains the lowercase name of its release,
    such as validator-1.partner.example. [besu-node/templates/node-hooks-pre-delete.yaml]
    """
    return json.dumps(
        sorted(f"enode://{node.url.key}@{node.url.address.upper()}{MARK}" for node in besu.external_nodes)
    )


def plan_connection(network: Network, organization: Organization) -> ReleaseStep:
    """Plan an organization's Job. On a joined chain, it also reports the progress of the sync."""
    besu = read_settings(network)
    genesis, *nodes = releases(network, organization)
    environment = {
        "ENODES": format_entries(besu),
        "MARK": MARK,
        "URLS": membership.join_urls(network, organization, nodes),
        "SYNC_SECONDS": str(_SYNC_SECONDS if besu.genesis else 0),
        "CHAIN": besu.genesis.identity if besu.genesis else "own",
    }
    needs = tuple(identify_release(network, organization, release.name) for release in (genesis, *nodes))
    step = membership.plan_job(network, organization, "connect-partners", {"environment": environment}, needs)
    about = "connect to the chain and start to sync" if besu.genesis else "connect to the external nodes"
    return membership.finish_job(replace(step, about=about, waits_up_to=_SYNC_SECONDS))
