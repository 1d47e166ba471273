"""GET pods/{name}/log, and the sandbox-only endpoint through which simulated kubelets write logs."""

from __future__ import annotations

from aiohttp import web

from bevel_tui.records.objects import ContainerStatus, MutableObject, Pod
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, bad_request, method_not_allowed, no_such_path, not_found
from bevel_tui.sandbox.apiserver.logs import Log, send_log
from bevel_tui.sandbox.apiserver.state import ClusterState


def container_of(pod: MutableObject, asked: str | None) -> str:
    """The container that a request refers to. Raises Refusal(400) with Kubernetes' wording."""
    name = pod["metadata"]["name"]
    spec = Pod(pod).pod_spec
    mains = [container.name for container in spec.containers]
    inits = [container.name for container in spec.init_containers]
    if asked:
        if asked not in mains + inits:
            raise bad_request(f"container {asked} is not valid for pod {name}")
        return asked
    if len(mains) == 1:
        return mains[0]
    extra = f" or one of the init containers: [{' '.join(inits)}]" if inits else ""
    raise bad_request(f"a container name must be specified for pod {name}, choose one of: [{' '.join(mains)}]{extra}")


async def pod_log(cluster: ClusterState, request: web.BaseRequest, pod: MutableObject) -> web.StreamResponse:
    """Answer pods/log with tailLines, since*, timestamps, previous and follow. Raises Refusal(400)."""
    query = request.query
    namespace = pod["metadata"]["namespace"]
    name = pod["metadata"]["name"]
    container = container_of(pod, query.get("container"))
    previous = query.get("previous") in {"true", "1"}
    log = cluster.logs.get(namespace, name, container, previous=previous)
    if previous and log is None:
        raise bad_request(f'previous terminated container "{container}" in pod "{name}" not found')
    if log is None:
        status = next((status for status in Pod(pod).all_statuses if status.name == container), ContainerStatus())
        if not Pod(pod).pod_spec.node_name:
            raise bad_request(f"pod {name} does not have a host assigned")
        if status.waiting or not status:
            waiting_reason = status.waiting.reason or "ContainerCreating"
            raise bad_request(f'container "{container}" in pod "{name}" is waiting to start: {waiting_reason}')
        # a follower gets the lines of a running container that has logged nothing yet
        log = cluster.logs.present(namespace, name, container) if query.get("follow") else Log()
    return await send_log(request, log)


async def write_log(cluster: ClusterState, request: web.BaseRequest, parts: list[str]) -> web.Response:
    """Write a container's log. ``POST /bevel-tui/logs/{namespace}/{pod}/{container}`` appends lines of text. ``PUT``
    starts a new log, and the old one becomes the previous log. ``?end=true`` ends the log with its container. Raises
    Refusal(404, 405)."""
    if len(parts) != 3:
        raise no_such_path()
    if request.method not in {"POST", "PUT"}:
        raise method_not_allowed()
    namespace, pod, container = parts
    pod_object = cluster.store.get("pods", namespace, pod)
    if pod_object is None:
        raise not_found("pods", "", pod)
    text = (await request.content.read()).decode(errors="replace")
    if not text and request.query.get("end") is None and request.method == "POST":
        raise ApiRefusal(400, "there is nothing to append")
    if request.method == "PUT":
        cluster.logs.restart(namespace, pod, container)
    if text:
        previous = request.query.get("previous") == "true"
        cluster.logs.append(namespace, pod, container, text, previous=previous)
    if request.query.get("end") == "true":
        cluster.logs.finish(namespace, pod, container)
    return web.Response(status=204)
