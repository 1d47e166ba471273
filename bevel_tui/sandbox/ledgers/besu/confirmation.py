"""The simulated Job of confirm_rules.sh."""

from __future__ import annotations

from urllib.parse import urlsplit

from bevel_tui.platforms.besu.chain_rules import CONFIRMED_KEY
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from bevel_tui.sandbox.workloads.fake_containers import PodContext

_PAUSE = 2.0


async def confirm(context: PodContext) -> None:
    """Confirm a change of the rules in time, and wait for it. The sandbox skips the wait when all nodes have the confirmation."""
    ledger, secret = context.world.ledger(Ledger), context.env["SECRET"]
    if await context.read("Secret", secret, quiet=True) is None:
        if ledger.rule_clock.has_passed(int(context.env["CONFIRM_BY"])):
            raise context.fail("Error: the nodes have restarted too late for this change of the rules.")
        await context.write("Secret", secret, {CONFIRMED_KEY: "yes"})
    await context.log_and_flush("Waiting for the first block with the new rules.")
    for url in context.env["URLS"].split():
        while not _has_changed(context, ledger, urlsplit(url).netloc):
            await context.world.clock.sleep(_PAUSE)
    await context.log_and_flush("The blocks follow the new rules.")


def _has_changed(context: PodContext, ledger: Ledger, address: str) -> bool:
    component = context.find_component(address)
    node = None if component is None else ledger.node(component.site, dict(component.pod))
    if node is None:
        return False
    moment, secret = int(context.env["CHANGE_TIME"]), context.env["SECRET"]
    others = [other for other in ledger.nodes() if other.chain == node.chain and secret in str(other.pod["spec"])]
    if all(other.site.view.get("Secret", other.pod["metadata"]["namespace"], secret) for other in others):
        ledger.skip_to(moment)
    return ledger.rule_clock.has_passed(moment) and ledger.gets_blocks(node)
