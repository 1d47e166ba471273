"""Commands in simulated containers (``kubectl exec``): a few commands with a useful result although no program runs."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.workloads.pod_requirements import environment, files
from bevel_tui.sandbox.workloads.shared_state import World

#: containerd's message if an image does not contain the program
_NO_PROGRAM = (
    'OCI runtime exec failed: exec failed: unable to start container process: exec: "{program}": executable file not '
    "found in $PATH"
)


async def run_command(
    world: World, cluster: str, namespace: str, pod: str, container: str, command: Sequence[str]
) -> CommandResult:
    """Run a command in a container. Commands that end the container's program (``kill 1``, ``quitquitquit`` of
    Istio's proxy) end the container."""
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
            # the files of a deleted Secret stay in a running container
            mounted = world.mounted.get(obj["metadata"]["uid"], {}) | files(view, obj, container_run.spec)
            file_content = mounted.get(path)
            missing = CommandResult(1, errors=f"cat: {path}: No such file or directory\n")
            return missing if file_content is None else CommandResult(0, file_content.decode(errors="replace"))
        case _:
            return CommandResult(126, errors=_NO_PROGRAM.replace("{program}", program))
    return CommandResult(0)
