"""Serves GET pods/{name}/log, and the sandbox-only endpoint through which simulated kubelets write logs."""

from __future__ import annotations

from aiohttp import web

from bevel_tui.records.objects import ContainerStatus, MutableObject, Pod
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, bad_request, method_not_allowed, no_such_path, not_found
from bevel_tui.sandbox.apiserver.logs import Log, send_log
from bevel_tui.sandbox.apiserver.state import ClusterState


def container_of(pod: MutableObject, requested: str | None) -> str:
    """Return the name of the container that a request refers to.

    Raise ApiRefusal(400) if it is unknown or ambiguous.
    """
    name = pod["metadata"]["name"]
    spec = Pod(pod).pod_spec
    main_names = [container.name for container in spec.containers]
    init_names = [container.name for container in spec.init_containers]
    if requested:
        if requested not in main_names + init_names:
            raise bad_request(f"container {requested} is not valid for pod {name}")
        return requested
    if len(main_names) == 1:
        return main_names[0]
    extra = f" or one of the init containers: [{' '.join(init_names)}]" if init_names else ""
    raise bad_request(
        f"a container name must be specified for pod {name}, choose one of: [{' '.join(main_names)}]{extra}"
    )


async def pod_log(cluster: ClusterState, request: web.BaseRequest, pod: MutableObject) -> web.StreamResponse:
    """Handle pods/log, with support for tailLines, since*, timestamps, previous and follow.

    Raise ApiRefusal(400) if the requested log is not available.
    """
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
        # the container is running but has not logged yet, so create a log for the client to follow
        log = cluster.logs.present(namespace, name, container) if query.get("follow") else Log()
    return await send_log(request, log)


async def write_log(cluster: ClusterState, request: web.BaseRequest, parts: list[str]) -> web.Response:
    """Handle a write to a container's log at ``/bevel-tui/logs/{namespace}/{pod}/{container}``.

    ``POST`` appends lines of text. ``PUT`` starts a new log and keeps the old one as the previous log. ``?end=true``
    closes the log because the container has exited. Raise ApiRefusal for an unknown path or pod (404) or any other
    method (405).
    """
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
