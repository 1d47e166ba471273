"""Put faults into a running Fabric or Besu network from outside, and compare the diagnosis with real clients.

    .venv/bin/python benchmarks/real_faults.py my-network.yaml --client 'maker=node send.mjs maker' \\
        --client 'carrier=node send.mjs carrier' --on-node 'docker exec {node} sh -c {script}'

It breaks the network, so use one that you can lose. The network needs two clusters. Each `--client` command sends one
transaction for an organization, and exits with 0 when that has committed. `--on-node` runs a script as root on a Kubernetes
node, which needs nsenter and iptables. Faults that lack an option are not run.

The aims are no false green, the right first cause in nine of ten, and silence within a minute after each repair. A green is
false if a client fails while the Ledger line says that its organization can send.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from typing import Any, NamedTuple

from bevel_tui import api
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.paths import list_client_endpoints
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.platforms.ethereum.rpc_interfaces import CONTAINER as PROXY_CONTAINER
from bevel_tui.platforms.ethereum.rpc_interfaces import TLS_SECRET
from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.snapshot import ClusterSnapshot, PlannedEndpoint

#: seconds for a client, and for the diagnosis to fall silent after a repair
CLIENT = 45.0
SILENCE = 60.0
#: codes that only repeat a complaint, and are never the right cause
COMPLAINTS = {"POD-LOG", "POD-CONNECT", "LEDGER-HEIGHT", "LEDGER-OUTAGE"}
#: iptables' match for the packets that a path with a small MTU loses
LARGE = "-m length --length 1000:65535"


class NotRunError(Exception):
    """The network or the options lack something that a fault needs."""


class Target:
    """The network as it was before the first fault, and the ways to change it."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.snapshot = asyncio.run(api.snapshot([api.load(options.preset)], kubeconfig=options.kubeconfig, probe=True))
        (self.network,) = self.snapshot.networks
        self.nodes = evaluate_health(self.snapshot, self.network).nodes
        #: the last node for clients, which is in the second cluster
        self.entry = self.list_nodes("peer", "member")[-1]
        self.other = next(state for state in self.nodes if state.cluster != self.entry.cluster)

    def list_nodes(self, *roles: str) -> list[NodeState]:
        states = [state for state in self.nodes if state.node.role in roles]
        if not states:
            raise NotRunError(f"no {roles[0]}")
        return states

    def find_endpoint(self, state: NodeState) -> PlannedEndpoint:
        shape = read_shape(self.network.document)
        assert shape is not None
        return list_client_endpoints(shape, state)[0]

    def get_cluster(self, name: str) -> ClusterSnapshot:
        cluster = self.snapshot.cluster(name)
        assert cluster is not None
        return cluster

    def build_kubectl(self, cluster: str, namespace: str) -> list[str]:
        seen = self.get_cluster(cluster)
        kubeconfig = seen.kubeconfig or self.options.kubeconfig
        command = ["kubectl", "--context", seen.context, "-n", namespace]
        return [*command, "--kubeconfig", kubeconfig] if kubeconfig else command

    def kubectl(self, cluster: str, namespace: str, *words: str, text: str | None = None) -> str:
        command = [*self.build_kubectl(cluster, namespace), *words]
        return subprocess.run(command, input=text, text=True, stdout=subprocess.PIPE, check=True).stdout

    def read(self, cluster: str, namespace: str, *words: str) -> Any:
        return json.loads(self.kubectl(cluster, namespace, "get", *words, "-o", "json"))

    def read_pod(self, state: NodeState) -> Any:
        name = state.workloads[0].rpartition("/")[2]
        pods = self.read(state.cluster, state.node.namespace, "pods")["items"]
        return next(
            p for p in pods if p["metadata"]["name"].startswith(f"{name}-") and p["status"]["phase"] == "Running"
        )

    def read_gateway_address(self, state: NodeState) -> str:
        namespace, _, name = self.find_endpoint(state).gateway.partition("/")
        (entry, *_) = self.read(state.cluster, namespace, "service", name)["status"]["loadBalancer"]["ingress"]
        return str(entry.get("ip") or entry["hostname"])

    def run_beside(self, pod: Any, container: str, script: str) -> None:
        """Run a script on a pod's node. $PIDS are the processes of the container (empty name: the first), and $PID the first one."""
        status = next(one for one in pod["status"]["containerStatuses"] if container in {"", one["name"]})
        identity = status.get("containerID", "").rpartition("/")[2]
        if not re.fullmatch(
            r"[0-9a-f]{64}", identity
        ):  # a shorter text would match other processes, which then get signals
            raise NotRunError(f"container {status['name']} has no id")
        script = f"PIDS=$(grep -ls {identity} /proc/[0-9]*/cgroup | cut -d/ -f3); PID=$(echo $PIDS | cut -d' ' -f1); [ -z \"$PID\" ] || {{ {script}; }}"
        self.run_on_node(pod, script)

    def run_on_node(self, pod: Any, script: str) -> None:
        if not self.options.on_node:
            raise NotRunError("needs --on-node")
        command = self.options.on_node.format(node=pod["spec"]["nodeName"], script=shlex.quote(script))
        subprocess.run(["sh", "-c", command], check=True)


#: A fault lasts for a `with` block. It yields words, of which the right first cause contains one
Fault = Callable[[Target], AbstractContextManager[tuple[str, ...]]]


@contextmanager
def hang(target: Target, pod: Any, container: str) -> Iterator[tuple[str, ...]]:
    target.run_beside(pod, container, "kill -STOP $PIDS")
    try:
        yield (pod["metadata"]["name"],)
    finally:
        target.run_beside(pod, container, "kill -CONT $PIDS")


@contextmanager
def hang_nodes(target: Target, role: str, count: int = 1, container: str = "") -> Iterator[tuple[str, ...]]:
    """`container` may contain ``{release}``."""
    with ExitStack() as stack:
        names: list[str] = []
        for state in target.list_nodes(role)[-count:]:
            pod = target.read_pod(state)
            name = container.format(release=state.node.release)
            if name and all(one["name"] != name for one in pod["spec"]["containers"]):
                raise NotRunError(f"no container {name}")
            names += stack.enter_context(hang(target, pod, name))
        yield tuple(names)


def hang_token_proxy(target: Target) -> AbstractContextManager[tuple[str, ...]]:
    if not any(program.is_for_clients for program in target.entry.programs):
        raise NotRunError("the network needs no token")
    return hang_nodes(target, "member", container=PROXY_CONTAINER)


@contextmanager
def delete(target: Target, cluster: str, objects: list[Any]) -> Iterator[tuple[str, ...]]:
    kept = {"name", "namespace", "labels", "annotations"}
    copies = []
    for obj in objects:
        copy = {key: value for key, value in obj.items() if key != "status"}
        copies.append(copy | {"metadata": {key: value for key, value in obj["metadata"].items() if key in kept}})
    text = json.dumps({"apiVersion": "v1", "kind": "List", "items": copies})
    namespace = objects[0]["metadata"]["namespace"]
    target.kubectl(cluster, namespace, "delete", "-f", "-", text=text)
    try:
        yield tuple(f"{obj['kind']} {obj['metadata']['name']}" for obj in objects)
    finally:
        target.kubectl(cluster, namespace, "apply", "--server-side", "--field-manager=helm", "-f", "-", text=text)


def delete_own(target: Target, state: NodeState, *kinds: str) -> AbstractContextManager[tuple[str, ...]]:
    """Delete the objects of these kinds that belong to a node's release."""
    keys = next(step for step in target.network.steps if step.id == state.node.id).renders
    names = [f"{kind}/{name}" for kind, _, name in (key.split("/") for key in keys) if kind in kinds]
    if not names:
        raise NotRunError(f"the release has no {kinds[0]}")
    return delete(target, state.cluster, [target.read(state.cluster, state.node.namespace, name) for name in names])


def delete_routes(target: Target) -> AbstractContextManager[tuple[str, ...]]:
    """Delete the routes to the last node for clients. They can belong to another release than the node."""
    state = target.entry
    host = target.find_endpoint(target.entry).host
    steps = (step for step in target.network.steps if step.cluster == state.cluster)
    keys = (key.split("/") for step in steps for key in step.renders)
    names = [
        f"{kind}/{name}" for kind, namespace, name in keys if kind in ROUTE_KINDS and namespace == state.node.namespace
    ]
    routes = (target.read(state.cluster, state.node.namespace, name) for name in names)
    return delete(target, state.cluster, [route for route in routes if f'"{host}' in json.dumps(route["spec"])])


def delete_gateway(target: Target, *kinds: str) -> AbstractContextManager[tuple[str, ...]]:
    cluster = target.entry.cluster
    namespace = target.find_endpoint(target.entry).gateway.partition("/")[0]
    return delete(target, cluster, target.read(cluster, namespace, ",".join(kinds))["items"])


@contextmanager
def drop_packets(
    target: Target, *directions: tuple[NodeState, NodeState], match: str = ""
) -> Iterator[tuple[str, ...]]:
    """Drop what the nodes in the cluster of one node send to the gateway of another's."""
    with ExitStack() as stack:
        for source, destination in directions:
            gateway_node = next(
                s for s in target.nodes if s.cluster == destination.cluster and s.node.role != "chaincode"
            )
            rule = f"OUTPUT -d {target.read_gateway_address(gateway_node)} {match} -j DROP"
            for pod in (target.read_pod(state) for state in target.nodes if state.cluster == source.cluster):
                target.run_beside(pod, "", f"nsenter -t $PID -n iptables -I {rule}")
                stack.callback(target.run_beside, pod, "", f"nsenter -t $PID -n iptables -D {rule}")
        yield ("NET-PARTITION",)


@contextmanager
def set_wrong_record(target: Target) -> Iterator[tuple[str, ...]]:
    if not target.options.set_record:
        raise NotRunError("needs --set-record")
    host = target.find_endpoint(target.entry).host
    address = target.read_gateway_address(target.entry)
    wrong_address = target.read_gateway_address(target.other)
    subprocess.run(["sh", "-c", target.options.set_record.format(host=host, address=wrong_address)], check=True)
    try:
        yield ("DNS-WRONG",)
    finally:
        subprocess.run(["sh", "-c", target.options.set_record.format(host=host, address=address)], check=True)


#: the faults for which the diagnosis was written
KNOWN: dict[str, Fault] = {
    "hung-chaincode": lambda t: hang_nodes(t, "chaincode"),
    "hung-peer": lambda t: hang_nodes(t, "peer", container="{release}"),
    "hung-couchdb": lambda t: hang_nodes(t, "peer", container="couchdb"),
    "hung-orderer": lambda t: hang_nodes(t, "orderer", container="fabric-orderer"),
    "hung-member": lambda t: hang_nodes(t, "member", container="{release}-besu"),
    "hung-validators": lambda t: hang_nodes(t, "validator", 2, "{release}-besu"),
    "hung-token-proxy": hang_token_proxy,
    "deleted-routes": delete_routes,
    "deleted-service": lambda t: delete_own(t, t.entry, "Service"),
    "deleted-workload": lambda t: delete_own(t, t.entry, "StatefulSet"),
    "deleted-gateway": lambda t: delete_gateway(t, "deployments", "daemonsets"),
    "cut-outward": lambda t: drop_packets(t, (t.entry, t.other)),
    "cut-inward": lambda t: drop_packets(t, (t.other, t.entry)),
    "cut-both": lambda t: drop_packets(t, (t.entry, t.other), (t.other, t.entry)),
    "wrong-dns": set_wrong_record,
}


@contextmanager
def patch(target: Target, state: NodeState, kind: str, name: str, path: str, value: Any) -> Iterator[tuple[str, ...]]:
    """Replace one field of an object in a node's namespace. `path` is a JSON pointer."""
    place = (state.cluster, state.node.namespace)
    former = target.read(*place, kind, name)
    for key in path.split("/")[1:]:
        former = former[int(key) if key.isdigit() else key]

    def replace(new: Any) -> None:
        change = json.dumps([{"op": "replace", "path": path, "value": new}])
        target.kubectl(*place, "patch", kind, name, "--type=json", "--patch-file=/dev/stdin", text=change)

    replace(value)
    try:
        yield (name,)
    finally:
        replace(former)


def patch_service(target: Target, path: str, value: Any) -> AbstractContextManager[tuple[str, ...]]:
    return patch(target, target.entry, "service", target.find_endpoint(target.entry).service_name, path, value)


def set_wrong_target_port(target: Target) -> AbstractContextManager[tuple[str, ...]]:
    endpoint = target.find_endpoint(target.entry)
    service = target.read(endpoint.cluster, endpoint.service_namespace, "service", endpoint.service_name)
    ports = [str(port["port"]) for port in service["spec"]["ports"]]
    return patch_service(target, f"/spec/ports/{ports.index(endpoint.service.rpartition(':')[2])}/targetPort", 1)


def swap_certificate(target: Target) -> AbstractContextManager[tuple[str, ...]]:
    return swap_peer_certificate(target) if target.entry.node.role == "peer" else swap_gateway_certificate(target)


@contextmanager
def swap_gateway_certificate(target: Target) -> Iterator[tuple[str, ...]]:
    """Give the gateway another organization's certificate for JSON-RPC. Only networks with a token have one."""
    state = target.entry
    other = target.other
    if not any(program.is_for_clients for program in state.programs):
        raise NotRunError("the network needs no token, so it has no TLS Secret")
    data = target.read(other.cluster, other.node.namespace, "secret", TLS_SECRET)["data"]
    with patch(target, state, "secret", TLS_SECRET, "/data", data) as words:
        yield (*words, "TLS-SERVED")


@contextmanager
def swap_peer_certificate(target: Target) -> Iterator[tuple[str, ...]]:
    """Give a Fabric peer the TLS Secret of another node. It reads the Secret when it starts."""
    state = target.entry
    other = target.other
    data = target.read(other.cluster, other.node.namespace, "secret", f"{other.node.release}-tls")["data"]
    restart = (state.cluster, state.node.namespace, "delete", "pod", state.pod)
    try:
        with patch(target, state, "secret", f"{state.node.release}-tls", "/data", data) as words:
            target.kubectl(*restart)
            yield (*words, f"TLS-SERVED Host {target.find_endpoint(state).host}")
    finally:
        target.kubectl(*restart)


@contextmanager
def fill_volume(target: Target) -> Iterator[tuple[str, ...]]:
    """Only a volume below 20 GiB is filled. A larger one is probably the disk of the node."""
    pod = target.read_pod(target.entry)
    container = next(one for one in pod["spec"]["containers"] if one["name"].startswith(target.entry.node.release))
    claims = {volume["name"] for volume in pod["spec"]["volumes"] if "persistentVolumeClaim" in volume}
    folder = "/proc/$PID/root" + next(m["mountPath"] for m in container["volumeMounts"] if m["name"] in claims)
    try:
        target.run_beside(pod, container["name"], f"[ $(($(stat -f -c '%b*%S' {folder}))) -lt {20 << 30} ]")
    except subprocess.CalledProcessError:
        raise NotRunError("the volume is too large") from None
    # the node may crash, so the file is removed through the volume's path on the Kubernetes node
    on_host = f"{target.options.kubelet_folder}/pods/{pod['metadata']['uid']}/volumes"
    target.run_beside(pod, container["name"], f"cat /dev/zero >{folder}/benchmark-filler || true")
    try:
        yield ("space", "full")
    finally:
        target.run_on_node(pod, f"find {on_host} -name benchmark-filler -delete")


@contextmanager
def hang_system_pod(target: Target, namespace: str, selector: str, *words: str) -> Iterator[tuple[str, ...]]:
    pods = target.read(target.entry.cluster, namespace, "pods", "-l", selector)["items"]
    running = [pod for pod in pods if pod["status"]["phase"] == "Running"]
    if not running:
        raise NotRunError(f"no such pod in {namespace}")
    with ExitStack() as stack:
        yield (*words, *(name for pod in running for name in stack.enter_context(hang(target, pod, ""))))


def hang_gateway(target: Target) -> AbstractContextManager[tuple[str, ...]]:
    namespace, _, name = target.find_endpoint(target.entry).gateway.partition("/")
    labels = target.read(target.entry.cluster, namespace, "service", name)["spec"]["selector"]
    return hang_system_pod(target, namespace, ",".join(map("=".join, labels.items())), f"Service {name}", "GW-DOWN")


@contextmanager
def hang_api_server(target: Target) -> Iterator[tuple[str, ...]]:
    if not target.options.signal_api_server:
        with hang_system_pod(target, "kube-system", "component=kube-apiserver", "API-DOWN") as words:
            yield words
        return

    def send_signal(signal: str) -> None:
        command = target.options.signal_api_server.format(cluster=target.entry.cluster, signal=signal)
        subprocess.run(["sh", "-c", command], check=True)

    send_signal("STOP")
    try:
        yield ("API-DOWN",)
    finally:
        send_signal("CONT")


@contextmanager
def block_client_port(target: Target) -> Iterator[tuple[str, ...]]:
    """Drop the packets to the last node for clients inside its own cluster. Forwarded ports still reach it."""
    pod = target.read_pod(target.entry)
    port = target.find_endpoint(target.entry).service.rpartition(":")[2]
    rule = f"INPUT ! -i lo -p tcp --dport {port} -j DROP"
    target.run_beside(pod, "", f"nsenter -t $PID -n iptables -I {rule}")
    try:
        yield (pod["metadata"]["name"],)
    finally:
        target.run_beside(pod, "", f"nsenter -t $PID -n iptables -D {rule}")


#: written after the diagnosis was finished, and therefore counted apart
LATER: dict[str, Fault] = {
    "wrong-selector": lambda t: patch_service(t, "/spec/selector", {"app": "nothing"}),
    "wrong-target-port": set_wrong_target_port,
    "deleted-balancer": lambda t: delete_gateway(t, "services"),
    "wrong-tls-secret": swap_certificate,
    "full-volume": fill_volume,
    "large-packets": lambda t: drop_packets(t, (t.entry, t.other), match=LARGE),
    "large-packets-both": lambda t: drop_packets(t, (t.entry, t.other), (t.other, t.entry), match=LARGE),
    "hung-gateway": hang_gateway,
    "api-server-down": hang_api_server,
    "scaled-to-zero": lambda t: patch(
        t, t.entry, "statefulset", t.entry.workloads[0].rpartition("/")[2], "/spec/replicas", 0
    ),
    "blocked-port": block_client_port,
}


class Result(NamedTuple):
    is_false_green: bool
    is_right: bool
    is_silent: bool


def send(options: argparse.Namespace) -> set[str]:
    """The organizations whose clients fail."""

    def fails(command: str) -> bool:
        done = subprocess.run(["timeout", str(CLIENT), "sh", "-c", command], capture_output=True, check=False)
        return done.returncode != 0

    clients = dict(client.split("=", 1) for client in options.client)
    with ThreadPoolExecutor() as pool:
        return {name for name, failed in zip(clients, pool.map(fails, clients.values()), strict=True) if failed}


def diagnose(options: argparse.Namespace, name: str) -> Any:
    """The report as JSON. `name` is that of its snapshot."""
    command = [sys.executable, "-m", "bevel_tui", "diagnose", options.preset, "-o", "json"]
    command += ["--save", f"{options.snapshots}/{name}.json.gz"] if options.snapshots else []
    command += ["--kubeconfig", options.kubeconfig] if options.kubeconfig else []
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout)


def try_fault(target: Target, name: str, fault: Fault) -> Result:
    options = target.options
    with fault(target) as words:
        deadline = time.monotonic() + options.wait
        while time.monotonic() < deadline:
            send(options)
            time.sleep(1)
        failing = send(options)
        report = diagnose(options, name)
        if failing and report["ledgers"][0]["takes_transactions"] == "yes":
            failing &= send(options)  # Kubernetes may have ended the fault before the diagnosis
    (ledger,) = report["ledgers"]
    first = next(iter(report["findings"]), None)
    causes = [
        f for f in report["findings"] if f is first or (first["code"] == "SHARED" and f["caused_by"] == first["id"])
    ]
    said = " ".join(f"{f['code']} {f['kind']} {f['name']} {f['cause']}" for f in causes if f["code"] not in COMPLAINTS)
    # a fault that harms nobody may go unreported
    is_right = any(word in said for word in words) if first else not failing
    is_false_green = ledger["takes_transactions"] == "yes" and bool(failing - set(ledger.get("not_from", ())))
    print(f"{name}: {'FALSE GREEN, ' * is_false_green}{'right' if is_right else 'WRONG'}")
    print(f"  failing clients: {', '.join(sorted(failing)) or 'none'}\n  {ledger['summary']}")
    print(f"  {first['code']} {first['name']}: {first['summary']}" if first else "  no finding", flush=True)
    return Result(is_false_green, is_right, wait_for_silence(options, name) <= SILENCE)


def wait_for_silence(options: argparse.Namespace, name: str) -> float:
    """The seconds from a repair until the start of the first diagnosis without an error. All clients work by then."""
    repaired = time.monotonic()

    def count_seconds() -> float:
        seconds = time.monotonic() - repaired
        if seconds > 10 * SILENCE:
            sys.exit(f"The network has not recovered from {name}.")
        return seconds

    while send(options):
        count_seconds()
    working = silent = count_seconds()
    while any(f["severity"] == "error" for f in diagnose(options, f"{name}-after-{silent:.0f}")["findings"]):
        silent = count_seconds()
    print(
        f"  after the repair, clients work after {working:.0f} s, and no error is left after {silent:.0f} s", flush=True
    )
    return silent


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("preset")
    parser.add_argument("faults", nargs="*", help="default: all")
    parser.add_argument("--kubeconfig")
    parser.add_argument("--client", action="append", required=True, metavar="ORGANIZATION=COMMAND")
    parser.add_argument("--on-node", metavar="COMMAND", help="with {node} and {script}")
    parser.add_argument("--set-record", metavar="COMMAND", help="sets the A record of {host} to {address}")
    parser.add_argument("--signal-api-server", metavar="COMMAND", help="with {cluster} and {signal}, if it is no pod")
    parser.add_argument("--kubelet-folder", default="/var/lib/kubelet", metavar="FOLDER")
    parser.add_argument("--snapshots", metavar="FOLDER", help="keep the snapshot of each diagnosis there")
    parser.add_argument("--wait", type=float, default=45.0, help="seconds between a fault and its diagnosis")
    options = parser.parse_intermixed_args()
    target = Target(options)
    failing = send(options)
    if failing:
        sys.exit(f"These clients fail without a fault: {', '.join(sorted(failing))}.")
    for title, faults in (("known faults", KNOWN), ("later faults", LATER)):
        results = []
        for name in (name for name in faults if name in (options.faults or faults)):
            try:
                results.append(try_fault(target, name, faults[name]))
            except NotRunError as error:
                print(f"{name}: not run ({error})")
        false_greens, right, silent = (sum(result[index] for result in results) for index in range(3))
        print(f"\n{len(results)} {title}: {false_greens} false green, {right} right causes, {silent} silent in time\n")


if __name__ == "__main__":
    main()
