"""Simulated containers of the Fabric charts."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Mapping

from bevel_tui.platforms.common.container_changes import COPY_CONTAINER
from bevel_tui.records.objects import Object
from bevel_tui.sandbox.ledgers.common import jobs
from bevel_tui.sandbox.ledgers.common.log_formats import format_fabric_line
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
from bevel_tui.sandbox.workloads.fake_containers import PodContext

Program = Callable[[PodContext], Awaitable[None]]

#: containers whose scripts call kubectl
_KUBECTL_USERS = ("ca-certs-init", "generate-certs", "generate-artifacts")


def find_refusal(pod: Object, container: str, env: Mapping[str, str]) -> str | None:
    """The last line of a container that cannot work in this pod's spec. None if it can.

    The makers' images refuse some settings that Bevel's images accept.
    """
    containers = {one["name"]: one for one in (*(pod.get("initContainers") or ()), *pod["containers"])}
    image = containers[container]["image"]
    # fabric: orderer/common/server/main.go
    if re.search(r"/fabric-orderer:3\.", image) and env.get("ORDERER_GENERAL_BOOTSTRAPMETHOD") != "none":
        return "panic: Bootstrap method: 'file' is forbidden, since system channel is no longer supported"
    copied_programs = containers.get(COPY_CONTAINER, {}).get("command", ())
    if container in _KUBECTL_USERS and re.search(r"/fabric-(?:ca|tools):", image) and "kubectl" not in copied_programs:
        return "bash: kubectl: command not found"
    if env.get("CORE_LEDGER_STATE_STATEDATABASE") == "CouchDB" and "couchdb" not in containers:
        return (
            "panic: Error in instantiating ledger provider: unable to connect to CouchDB, check the hostname and port"
        )
    return None


def refuse_first(program: Program) -> Program:
    """The program, which ends at once if `find_refusal` has a reason."""

    async def run(context: PodContext) -> None:
        refusal = find_refusal(context.pod["spec"], context.container, context.env)
        if refusal:
            raise context.fail(refusal)
        await program(context)

    return run


def log_start(program: Program, logger: str, function: str, *messages: str) -> Program:
    """The program of a node, which logs these messages after a successful start."""

    async def run(context: PodContext) -> None:
        await refuse_first(program)(context)
        for number, message in enumerate(messages, start=1):
            context.log(format_fabric_line(number, logger, function, message))

    return run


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
    "fabric-orderer": log_start(
        orderers.start_orderer, "orderer.common.server", "Main", "Starting orderer:", "Beginning to serve requests"
    ),
    "fabric-peer": log_start(volumes.start_peer, "nodeCmd", "serve", "Starting peer:", "Deployed system chaincodes"),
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
    "role renewal": renewal.simulate,
    "role channel-certificates": renewal.change_channels,
    "role fabric-certificates": ca_database.list_certificates,
    "role revocation": ca_database.revoke_certificates,
    "role fabric-transaction": transaction.simulate,
    "role fabric-ledger": ledger_pod.simulate,
}
