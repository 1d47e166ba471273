"""Test the hops of one path: first from this machine and through port forwards, then from a probe pod if necessary."""

from __future__ import annotations

import asyncio
import contextlib
from collections import defaultdict
from collections.abc import AsyncIterator
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.reachability.gateway_addresses import is_private
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import HopProbe
from bevel_tui.reachability.trace.hops import NEEDS_POD, evaluate_hop, find_stop
from bevel_tui.reachability.trace.layout import PathLayout
from bevel_tui.reachability.trace.requests import RepeatedRequest
from bevel_tui.records.objects import Pod
from bevel_tui.records.trace import LOST, UNCONNECTED, HopAttempt, HopKind, PathFacts, PathTrace
from bevel_tui.system.tasks import gather_all, gather_or_stop
from bevel_tui.text.name_syntax import is_ip

_FORWARD_SECONDS = 3.0
_LOOPBACK = "127.0.0.1"
#: A load balancer with one bad target fails only some requests.
_ADDRESS_REQUESTS = 3
_UNREADABLE = "its objects could not be read"


class PodQuestion(NamedTuple):
    """A request for the probe pod. It tests `hop`, and ends at `port` of `pod`."""

    hop: HopKind
    probe: HopProbe
    pod: Pod
    port: int


class HopTests:
    """Collects the attempts at each hop for a request that failed at the public `address`."""

    def __init__(
        self, client: ClusterClient, layout: PathLayout, facts: PathFacts, request: RepeatedRequest, address: str
    ) -> None:
        self._client = client
        self._layout = layout
        self._facts = facts
        self._request = request
        self._endpoint = request.endpoint
        self._address = address
        #: the hostname in the probe pod's requests
        self.pod_host = request.endpoint.host
        self._attempts: dict[HopKind, list[HopAttempt]] = defaultdict(list)
        self._forward_errors: dict[HopKind, list[ApiError]] = defaultdict(list)
        self._has_recovered = False
        self._reasons: dict[HopKind, str] = {"node-port": NEEDS_POD, "service": NEEDS_POD}

    async def test_from_here(self) -> None:
        """Test all hops that need no probe pod, at the same time."""
        layout = self._layout
        if layout.is_gateway_down:
            self._attempts["gateway"].append(HopAttempt("here", self._facts.gateway, "not-ready"))
            self._reasons["node-port"] = "no Kubernetes node has a ready gateway pod"
        # Machines with a gateway pod serve the node port under either traffic policy.
        node_ports = map(self._test_node_port, layout.gateway_pods if layout.node_port else ())
        gateways = map(self._test_gateway, layout.gateway_pods)
        await gather_or_stop(self._test_address(), *node_ports, *gateways, self._test_pod())
        self._discard_unproven_failures()
        has_passed_gateway = any(one.outcome == "ok" for one in self._attempts["gateway"])
        if layout.pod and has_passed_gateway and not (self._attempts["pod"] or self._request.is_for_gateway):
            target = f"{layout.pod.name}:{layout.pod_port}"  # it has responded through that gateway pod
            self._attempts["pod"].append(HopAttempt("forward", target, "ok", layout.pod.pod_spec.node_name))

    def _discard_unproven_failures(self) -> None:
        for hop, errors in self._forward_errors.items():
            if errors:  # a broken tunnel looks like a closed connection
                self._attempts[hop].clear()
                self._reasons[hop] = "the port forward failed"
        if not self._attempts["pod"]:  # only the pod's responses can show that the Service uses the wrong port
            self._attempts["service"].clear()
        is_unreached = {one.outcome for one in self._attempts["address"]} in ({"timeout"}, {"unreachable"})
        if is_unreached and is_private(self._address) and not self._attempts["node-port"]:
            self._attempts["address"].clear()
            self._reasons["address"] = "this machine may be outside that private network"
        inner_attempts = (*self._attempts["node-port"], *self._attempts["gateway"])
        if self._has_recovered and all(one.outcome == "ok" for one in inner_attempts):
            self._attempts["address"] = [one for one in self._attempts["address"] if one.outcome == "ok"]

    async def _test_address(self) -> None:
        original = self._request.original
        port = self._endpoint.port
        is_resolved = original not in ("no-record", "wrong-record")
        self._attempts["dns"].append(HopAttempt("here", self._endpoint.host, "ok" if is_resolved else original))
        outcomes = [original] if is_resolved else []
        connection = await self._request.connect(self._address, port)
        if connection == "ok":
            outcomes += await gather_all(self._request.send(self._address, port) for _ in range(_ADDRESS_REQUESTS))
            self._has_recovered = outcomes.count("ok") == _ADDRESS_REQUESTS
            # Emissary takes a handshake behind a PROXY header for bad HTTP. A wrong port would accept valid HTTP.
            if "not-tls" in outcomes and await self._request.is_http_rejected(self._address, port):
                self._facts = replace(self._facts, is_http_rejected=True)
        elif connection == "timeout" and self._facts.source_ranges:
            self._reasons["address"] = "the gateway's source ranges may exclude this machine"
            return
        for outcome in dict.fromkeys(outcomes or [connection]):
            self._attempts["address"].append(HopAttempt("here", f"{self._address}:{port}", outcome))

    async def _test_node_port(self, pod: Pod) -> None:
        address = self._layout.find_machine_address(pod, is_external=True)
        if not address:
            return
        port = self._layout.node_port
        ports = (port, *self._layout.list_other_node_ports()[:2])
        outcome, *others = await gather_all(self._request.connect(address, one) for one in ports)
        # A closed port proves nothing, unless this machine can reach the gateway's other node ports.
        is_proof = "ok" in others
        if outcome == "ok":
            outcome = await self._request.send(address, port)
            # On this machine's network, a private address may belong to an unrelated server.
            is_proof = outcome in ("ok", self._request.original)
        if is_proof:
            self._attempts["node-port"].append(HopAttempt("here", f"{address}:{port}", outcome, pod.pod_spec.node_name))

    async def _test_gateway(self, pod: Pod) -> None:
        port = self._layout.find_gateway_port(pod)
        async with self._forward("gateway", pod, port) as local:
            if local:
                outcome, is_serving = await gather_or_stop(
                    self._request.send(_LOOPBACK, local), self._request.is_gateway_serving(_LOOPBACK, local)
                )
                attempt = HopAttempt("forward", f"{pod.name}:{port}", outcome, pod.pod_spec.node_name, is_serving)
                self._attempts["gateway"].append(attempt)

    async def _test_pod(self) -> None:
        layout = self._layout
        if not layout.pod:
            self._reasons["pod"] = "no running pod was found"
            return
        if self._request.is_for_gateway:
            self._reasons["pod"] = "the TLS handshake ends at the gateway"
            direct = await self._send_to_pod(layout.pod_port)
            if direct is not None and direct.outcome == "ok":  # a failure would not explain that of the handshake
                self._attempts["pod"].append(direct)
            return
        if self._request.is_terminated and self._request.original in ("answer", "bad-request"):
            self._reasons["pod"] = "the request needs the gateway's TLS"
            return
        # The Service's own port is the planned one, and reveals a targetPort that was changed.
        attempts = await gather_all(map(self._send_to_pod, dict.fromkeys((layout.pod_port, layout.service_port))))
        attempt = attempts[0]
        planned = attempts[-1]
        is_target_broken = attempt is None or attempt.outcome != "ok"
        if is_target_broken and planned is not None and planned.outcome == "ok":
            self._attempts["service"].append(HopAttempt("forward", self._facts.service, "wrong-port"))
            attempt = planned
        if attempt is not None:
            self._attempts["pod"].append(attempt)

    async def _send_to_pod(self, port: int) -> HopAttempt | None:
        pod = self._layout.pod
        async with self._forward("pod", pod, port) as local:
            if not local:
                return None
            outcome = await self._request.send_to_node(_LOOPBACK, local)
            if outcome == "closed" and self._endpoint.protocol == "tcp":
                # A port forward connects to localhost, but Besu's peer filter listens only on the pod's address.
                self._reasons["pod"] = "it does not listen on localhost, which a port forward uses"
                return None
            return HopAttempt("forward", f"{pod.name}:{port}", outcome, pod.pod_spec.node_name)

    @contextlib.asynccontextmanager
    async def _forward(self, hop: HopKind, pod: Pod, port: int) -> AsyncIterator[int | None]:
        """Yield a local port that leads to the pod. If there is none, record the reason and yield None."""
        async with contextlib.AsyncExitStack() as stack:
            local = None
            try:
                async with asyncio.timeout(_FORWARD_SECONDS):
                    local = await stack.enter_async_context(
                        self._client.forward_port(pod.namespace or "", pod.name, port, self._forward_errors[hop])
                    )
            except (ApiError, TimeoutError) as error:
                is_denied = isinstance(error, ApiError) and error.status == 403
                self._reasons[hop] = "no permission for a port forward" if is_denied else "the port forward failed"
            yield local

    def list_pod_questions(self) -> list[PodQuestion]:
        """Return the requests from a probe pod that could narrow down the cause.

        A pod has no credentials and verifies nothing, so it can only find out where a request is lost.
        """
        trace = self.build_trace()
        layout = self._layout
        is_located = (
            self._has_recovered or find_stop(trace) == "pod" or trace.get_hop("node-port").has_passed_from("here")
        )
        gateway = trace.get_hop("gateway")
        is_useful = trace.outcome in LOST or (gateway.status == "passed" and find_stop(trace) != "dns")
        if self._endpoint.protocol == "tcp" and gateway.name and gateway.status == "untested":
            is_useful = trace.outcome in UNCONNECTED  # an open connection does not show that a proxy reaches the node
        if not is_useful or is_located or layout.is_gateway_down or self._attempts["service"]:
            return []
        protocol = "tls" if self._request.is_handshake else self._endpoint.protocol.replace("ws", "http")
        questions = []

        def ask(hop: HopKind, address: str, port: int, pod: Pod, pod_port: int) -> None:
            is_changed = self._request.is_terminated and hop in ("service", "pod")
            if is_ip(address) and port:
                probe = HopProbe("tcp" if is_changed else protocol, self.pod_host, address, port)
                questions.append(PodQuestion(hop, probe, pod, pod_port))

        for pod in layout.gateway_pods if find_stop(trace) != "gateway" else ():
            port = layout.find_gateway_port(pod)
            ask("node-port", layout.find_machine_address(pod), layout.node_port, pod, port)
            ask("gateway", pod.status.text("podIP"), port, pod, port)
        if gateway.status != "passed" and layout.pod and not self._request.is_for_gateway:
            pod_address = layout.pod.status.text("podIP")
            service_address = layout.service.spec.text("clusterIP")
            if service_address == "None":  # a headless Service resolves to the pod
                ask("service", pod_address, layout.pod_port, layout.pod, layout.pod_port)
            else:
                ask("service", service_address, layout.service_port, layout.pod, layout.pod_port)
            ask("pod", pod_address, layout.pod_port, layout.pod, layout.pod_port)
        return questions

    def add_pod_report(self, report: PodReport, probe_pod: Pod) -> None:
        """Record the responses to `list_pod_questions`. `probe_pod` has the namespace and labels of the probe's pod."""
        log = report.probe_log
        policies = self._layout.objects.policies
        has_egress_policy = bool(policies.list_selecting("Egress", probe_pod))
        for hop, probe, pod, port in self.list_pod_questions():
            outcome = log.hops.get(probe) if log else None
            if outcome is None:
                self._reasons[hop] = "the probe pod has no result" if log else "the probe pod could not run"
            elif outcome in UNCONNECTED and (has_egress_policy or policies.list_blocking(probe_pod, pod, port)):
                self._reasons[hop] = "a NetworkPolicy excludes the probe pod"
            elif outcome == "closed" and self._request.probe.is_throttled:
                self._reasons[hop] = "a working node may also close the connection"
            else:
                self._attempts[hop].append(
                    HopAttempt("pod", f"{probe.address}:{probe.port}", outcome, pod.pod_spec.node_name)
                )
        is_pod_unreached = any(one.sender == "pod" and one.outcome != "ok" for one in self._attempts["pod"])
        if is_pod_unreached:
            self._attempts["service"].clear()
            self._reasons["service"] = "the probe pod cannot reach the node's pod either"
        self._facts = replace(self._facts, probe_machine=log.machine if log else "")

    def mark_unneeded_hops(self) -> None:
        """Keep the untested hops from pointing to `check` if it would not test them either."""
        needed = {question.hop for question in self.list_pod_questions()}
        for hop, reason in self._reasons.items():
            if reason is NEEDS_POD and hop not in needed:
                self._reasons[hop] = "it would not narrow down the cause"

    def build_trace(self) -> PathTrace:
        """Return the trace with the attempts so far."""
        endpoint = self._endpoint
        names: dict[HopKind, str] = {
            "dns": "" if is_ip(endpoint.host) else "DNS",
            "address": f"{self._address}:{endpoint.port}",
            "node-port": f"node port {self._layout.node_port}" if self._layout.node_port else "",
            "gateway": "" if endpoint.node_port else "gateway",
            "service": "Service",
            "pod": endpoint.release,
        }
        hops = {}
        for kind, name in names.items():
            attempts = sorted(self._attempts[kind], key=lambda one: (one.sender, one.machine))
            hops[kind] = evaluate_hop(kind, name, attempts, self._reasons.get(kind, _UNREADABLE))
        if hops["gateway"].status == "passed":  # the request has passed through the Service
            del hops["service"]
        on_path = tuple(hop for hop in hops.values() if hop.name)
        return PathTrace(endpoint.host, endpoint.cluster, self._request.original, on_path, self._facts)
