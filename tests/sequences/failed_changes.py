"""The state in which an upgrade has broken one node, and the invariant that no command passes it on to another."""

from __future__ import annotations

from random import Random

from bevel_tui.sandbox.faults.inject import activate_fault
from tests.sequences.changes import edit_preset
from tests.sequences.commands import TIMEOUT_OPTION
from tests.sequences.invariants import ViolationError
from tests.sequences.operations import operation
from tests.sequences.operator import Operator

#: by platform, a version that the registry lacks
_MISSING_VERSIONS = {"besu": "26.11.99", "fabric": "2.5.99"}


def _list_nodes_with_change(operator: Operator) -> list[str]:
    tag = f":{_MISSING_VERSIONS[operator.platform]}"
    return [
        node["metadata"]["name"]
        for context, namespace in operator.namespaces().values()
        for node in operator.objects(context, "StatefulSet", namespace)
        if any(container["image"].endswith(tag) for container in node["spec"]["template"]["spec"]["containers"])
    ]


@operation(0)
async def fail_upgrade(operator: Operator, _: Random) -> bool:
    """Upgrade to a missing image, without the test pod that would find that out before a node stops."""
    version = _MISSING_VERSIONS[operator.platform]
    await activate_fault(operator.world, operator.servers, f"image-missing:*:{version}")
    document = edit_preset(operator.preset, "platform.version", version) or {}
    operator.write_preset(document | {"probe": {"pods": False}}, f"the missing version {version}")
    code = (await operator.deploy(TIMEOUT_OPTION)).code
    if (code, len(nodes := _list_nodes_with_change(operator))) != (1, 1):
        raise ViolationError("a failed change breaks one node", f"exit code {code}, and {nodes} have it")
    return True


@operation(0)
async def count_broken_nodes(operator: Operator, _: Random) -> bool:
    if len(nodes := _list_nodes_with_change(operator)) > 1:
        raise ViolationError("repeating a failure breaks no further node", f"{nodes} have the change")
    return True
