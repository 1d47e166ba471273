"""Simulates ``kubectl exec`` for the few commands that can give a useful result without a real process."""

from __future__ import annotations

import re
import time
from collections.abc import Sequence

from bevel_tui.reachability.links import dial_script
from bevel_tui.records.objects import Object
from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.workloads.connections import dial_gateway
from bevel_tui.sandbox.workloads.pod_requirements import environment, files
from bevel_tui.sandbox.workloads.service_backends import find_pod_component
from bevel_tui.sandbox.workloads.shared_state import World

#: containerd's error message for an executable that is not in the image.
_EXECUTABLE_NOT_FOUND = (
    'OCI runtime exec failed: exec failed: unable to start container process: exec: "{program}": executable file not '
    "found in $PATH"
)
_LOCAL_URL = re.compile(r"http://127\.0\.0\.1:(\d+)")


async def run_command(
    world: World, cluster: str, namespace: str, pod: str, container: str, command: Sequence[str]
) -> CommandResult:
    """Run a command in a simulated container.

    Commands that would stop the main process, such as ``kill 1`` or the Istio proxy's ``quitquitquit``, terminate the
    container.
    """
    container_run = world.find_container(cluster, namespace, pod, container)
    view = world.sites[cluster].view
    obj = view.get("Pod", namespace, pod)
    if obj is None or container_run is None or "running" not in container_run.status()["state"]:
        return CommandResult(1, errors=f"container not found ({container!r})")
    program, *arguments = command or [""]
    match program, *arguments:
        case ("pilot-agent", "request", "POST", "quitquitquit"):
            container_run.end(0)
        case ("kill", *_) if arguments and arguments[-1] == "1":
            container_run.end(137 if "-9" in arguments or "-KILL" in arguments else 143)
        case ("true",):
            pass
        case ("false",):
            return CommandResult(1)
        case ("echo", *_):
            return CommandResult(0, " ".join(arguments) + "\n")
        case ("date", "+%s"):
            return CommandResult(0, f"{int(time.time())}\n")
        case ("env",):
            variables = environment(view, obj, container_run.spec)
            return CommandResult(0, "".join(f"{key}={value}\n" for key, value in variables.items()))
        case ("cat", path):
            # A running container keeps its mounted files even after their Secret is deleted.
            mounted = world.mounted.get(obj["metadata"]["uid"], {}) | files(view, obj, container_run.spec)
            file_content = mounted.get(path)
            missing = CommandResult(1, errors=f"cat: {path}: No such file or directory\n")
            return missing if file_content is None else CommandResult(0, file_content.decode(errors="replace"))
        case ("node", "-e", script, body) if url := _LOCAL_URL.search(script):
            return _post_to_own_pod(world, cluster, obj, int(url[1]), body)
        case ("bash", "-c", _, dial_script.SCRIPT_NAME, _, *targets):
            outcomes = (f"{target} {dial_gateway(world, world.sites[cluster], target)}\n" for target in targets)
            return CommandResult(0, "".join(outcomes))
        case _:
            return CommandResult(126, errors=_EXECUTABLE_NOT_FOUND.replace("{program}", program))
    return CommandResult(0)


def _post_to_own_pod(world: World, cluster: str, pod: Object, port: int, body: str) -> CommandResult:
    """Stand in for a Node.js script that posts its argument to a port of its own pod."""
    component = find_pod_component(world, world.sites[cluster], pod, port)
    handler = world.services.http.get(component.serves.protocol) if component else None
    if component is None or handler is None:
        return CommandResult(1, errors=f"Error: connect ECONNREFUSED 127.0.0.1:{port}\n")
    return CommandResult(0, handler(world, component, "POST", "/", body.encode()).body.decode())
