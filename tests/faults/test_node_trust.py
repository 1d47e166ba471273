"""Fabric nodes are verified against their organization's CA, and against their own Secret only if that is unreadable."""

from __future__ import annotations

from base64 import b64encode

from bevel_tui import api
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.ledger_certificates import self_signed
from tests.deployed import with_deployed_copy


async def read_verified(deployed):
    """Return whether the TLS checks, the relayed queries and the block hash query work for carrier's peer."""
    snapshot = await api.snapshot([deployed.network], kubeconfig=deployed.options.kubeconfig, probe=True)
    checks = {one.status for one in snapshot.checks if one.id == "tls-handshake" and "peer0.carrier" in one.target}
    relays = {one.state for one in snapshot.answers if one.organization == "carrier" and one.partner}
    has_hashes = any(one.hashes for one in snapshot.ledgers if one.organization == "carrier")
    return checks == {"ok"}, relays == {"answers"}, has_hashes


@with_deployed_copy("fabric-two-clusters")
async def test_the_roots_in_a_nodes_secret_are_only_a_fallback(deployed):
    def forbid_authorities(request):
        if request.path.endswith(("/secrets", "/secrets/admin-msp", "/secrets/fabric-ca-server-certs")):
            raise ApiRefusal(403, "forbidden", reason="Forbidden")

    site = deployed.sandbox.runtime.world.sites[deployed.network.clusters[-1].context]
    faults = deployed.sandbox.clusters[site.name].faults
    faults.append(forbid_authorities)
    assert await read_verified(deployed) == (True, True, True)

    foreign_root = b64encode(self_signed("foreign", ["foreign.example"])[0]).decode()
    await site.client.patch(
        ObjectRef("v1", "Secret", "peer0-msp", "carrier-net"), {"data": {"tlscacerts": foreign_root}}
    )
    assert await read_verified(deployed) == (True, False, False)

    faults.remove(forbid_authorities)
    assert await read_verified(deployed) == (True, True, True)
