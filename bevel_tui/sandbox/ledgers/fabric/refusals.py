"""What the makers' images refuse, although Bevel's accept it. The simulated programs end in the same words."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Mapping

from bevel_tui.platforms.common.container_changes import COPY_CONTAINER
from bevel_tui.records.objects import Object
from bevel_tui.sandbox.workloads.fake_containers import PodContext

Program = Callable[[PodContext], Awaitable[None]]

#: containers whose scripts call kubectl
_KUBECTL_USERS = ("ca-certs-init", "generate-certs", "generate-artifacts")


def find_refusal(pod: Object, container: str, env: Mapping[str, str]) -> str | None:
    """The last line of a container that cannot work in this pod's spec. None if it can."""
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
        if refusal := find_refusal(context.pod["spec"], context.container, context.env):
            raise context.fail(refusal)
        await program(context)

    return run
