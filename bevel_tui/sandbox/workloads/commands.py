"""Simulates ``kubectl exec`` for the few commands that can give a useful result without a real process."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.workloads.pod_requirements import environment, files
from bevel_tui.sandbox.workloads.shared_state import World

#: containerd's error message for an executable that is not in the image.
_EXECUTABLE_NOT_FOUND = (
    'OCI runtime exec failed: exec failed: unable to start container process: exec: "{program}": executable file not '
    "found in $PATH"
)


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
        case ("env",):
            variables = environment(view, obj, container_run.spec)
            return CommandResult(0, "".join(f"{key}={value}\n" for key, value in variables.items()))
        case ("cat", path):
            # A running container keeps its mounted files even after their Secret is deleted.
            mounted = world.mounted.get(obj["metadata"]["uid"], {}) | files(view, obj, container_run.spec)
            file_content = mounted.get(path)
            missing = CommandResult(1, errors=f"cat: {path}: No such file or directory\n")
            return missing if file_content is None else CommandResult(0, file_content.decode(errors="replace"))
        case _:
            return CommandResult(126, errors=_EXECUTABLE_NOT_FOUND.replace("{program}", program))
    return CommandResult(0)
