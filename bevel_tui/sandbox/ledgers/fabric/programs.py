"""Simulated containers of the Fabric charts."""

from __future__ import annotations

from bevel_tui.sandbox.ledgers.common import jobs
from bevel_tui.sandbox.ledgers.fabric import (
    ca,
    ca_database,
    chaincode,
    channel_update,
    channels,
    genesis,
    ledger_pod,
    orderers,
    renewal,
    transaction,
    volumes,
)
from bevel_tui.sandbox.ledgers.fabric.refusals import refuse_first

#: by the names in the charts' tables of pods
CONTAINERS = {
    "fabric-certs-cleanup": jobs.delete_named_objects,
    "fabric-ca-cleanup": jobs.delete_named_objects,
    "fabric-genesis-cleanup": jobs.delete_named_objects,
    "fabric-ca": refuse_first(ca.create_ca),
    "fabric-ca-passwords": ca_database.set_passwords,
    "fabric-ca-server": ca_database.start_ca,
    "fabric-certs": refuse_first(ca.create_certificates),
    "fabric-genesis": refuse_first(genesis.genesis),
    "fabric-orderer": refuse_first(orderers.start_orderer),
    "fabric-peer": refuse_first(volumes.start_peer),
    "fabric-osnadmin": orderers.create,
    "fabric-join": channels.join,
    "fabric-anchor": channels.anchor,
    "fabric-create": channels.create,
    "fabric-channel-update": channel_update.update,
    "fabric-chaincode-install": chaincode.install,
    "fabric-external-install": chaincode.install_external,
    "fabric-chaincode-approve": chaincode.approve,
    "fabric-chaincode-commit": chaincode.commit,
    "fabric-chaincode-invoke": chaincode.invoke,
    # Jobs of bevel-tui, by their role
    "role renewal": renewal.play,
    "role channel-certificates": renewal.change_channels,
    "role fabric-certificates": ca_database.list_certificates,
    "role revocation": ca_database.revoke_certificates,
    "role fabric-transaction": transaction.play,
    "role fabric-ledger": ledger_pod.play,
}
