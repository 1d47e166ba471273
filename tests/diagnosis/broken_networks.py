"""Faults that are made in a deployed network, as people make them: with kubectl, by hand.

The lines know nothing of the diagnosis. `inject_and_repair` makes one, asks what is wrong, runs the command that is proposed, and asks
again. The network is preset fabric-one-cluster, on simulated API servers or on real ones whose pods are played.

Some causes lie outside of the cluster: a registry's CA that the nodes do not have, a disk, a database. They are played as
`outside`, and repaired there before the command is typed, as its remedy says.
"""

from __future__ import annotations

import asyncio
import os
import re
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Literal, NamedTuple, cast

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.faults.namespace_faults import Heal
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from tests.tools import binaries

if TYPE_CHECKING:
    from bevel_tui.sandbox.apiserver import SimulatedCluster
    from bevel_tui.sandbox.assembly import SandboxRuntime

PRESET, CONTEXT = "fabric-one-cluster", "bevel-east"
#: seconds until a fault is told, and until nothing is told after its remedy; between two looks
TOLD, MENDED, LOOK = 75.0, 75.0, 1.0
Grade = Literal["exact", "rough", "missed"]


class ManualFault(NamedTuple):
    """`lines` are run by a shell, where `k` is kubectl in the organization's namespace. `cause` is what anybody would have
    to name (a pattern), `about` the object that ``kubectl describe`` is asked for.

    `outside` is what is wrong outside of the cluster, with the pattern of pods that meet it; `lasts`: nobody repairs it there,
    the command alone must. `fault` is one of the sandbox's own. `later`: seconds that pass before anybody looks. `typed`: the
    code whose command is typed, where that is not the first root's. `by_owner` is the repair of an object that belongs to
    somebody else, for which the diagnosis only prints a command that reads."""

    name: str
    lines: str
    cause: str
    about: str
    outside: tuple[FaultEffect, str] | None = None
    lasts: bool = False
    fault: str = ""
    later: float = 0.0
    typed: str = ""
    by_owner: str = ""

    @property
    def simulated(self) -> bool:
        """Whether only simulated clusters can play it."""
        return bool(self.outside or self.fault)


def _applied(document: str, tool: str = "k") -> str:
    return f"{tool} apply -f - <<'END'\n{document}\nEND"


_POLICY = """{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: only-ours},
 spec: {podSelector: {matchExpressions: [{key: app.kubernetes.io/release, operator: In, values: [orderer2, orderer3]}]}, policyTypes: [Ingress]}}"""
_QUOTA = "{apiVersion: v1, kind: ResourceQuota, metadata: {name: small}, spec: {hard: {pods: 0}}}"
_HOOK = """{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: left-behind},
 webhooks: [{name: check.left.example, failurePolicy: Fail, sideEffects: None, admissionReviewVersions: [v1],
 clientConfig: {service: {namespace: left, name: policy}}, namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: supplychain-net}},
 rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]}]}"""
_OLDER = """{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: old-orderer, namespace: default,
 annotations: {ingress.kubernetes.io/ssl-passthrough: "true"}},
 spec: {ingressClassName: haproxy, rules: [{host: orderer1.supplychain-net.east.example.test,
 http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: old, port: {number: 7050}}}}]}}]}}"""
_JOB = """{apiVersion: batch/v1, kind: Job, metadata: {name: backup, labels: {app.kubernetes.io/managed-by: Helm}},
 spec: {suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: backup, image: registry.example.com/backup:1}]}}}}"""
_CHAINCODE = """{apiVersion: v1, kind: List, items: [
 {apiVersion: apps/v1, kind: Deployment, metadata: {name: assets}, spec: {replicas: 0, selector: {matchLabels: {app: assets}},
  template: {metadata: {labels: {app: assets}}, spec: {containers: [{name: chaincode, image: registry.example.com/assets:1}]}}}},
 {apiVersion: v1, kind: Service, metadata: {name: assets}, spec: {selector: {app: assets}, ports: [{port: 9999}]}}]}"""
#: an Ingress elsewhere gets the host first, and the network's own one is made anew
_TAKEN = "\n".join(
    (
        "k get ingress orderer1 -o json > kept.json; k delete ingress orderer1",
        _applied(_OLDER, "kubectl"),
        """sleep 1.2; python3 - <<'END'
import json
kept = json.load(open("kept.json"))
kept["metadata"] = {key: kept["metadata"][key] for key in ("name", "namespace", "labels", "annotations")}
json.dump({key: kept[key] for key in ("apiVersion", "kind", "metadata", "spec")}, open("kept.json", "w"))
END""",
        "k create -f kept.json",
    )
)
#: a StatefulSet beside the ledger, with a volume of its own; it is there again when this returns
_ARCHIVE = _applied("""{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: archive}, spec: {serviceName: archive, selector: {matchLabels: {app: archive}},
 template: {metadata: {labels: {app: archive}}, spec: {terminationGracePeriodSeconds: 0, containers: [{name: archive, image: registry.example.com/archive:1}]}},
 volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}""") + """
k rollout status statefulset archive --timeout=120s"""  # fmt: skip
_AGAIN = f"{_ARCHIVE}\nk delete pod archive-0"
_NODES = "bevel-east-node-1 bevel-east-node-2 bevel-east-node-3"
_COPY = """{apiVersion: v1, kind: Pod, metadata: {name: copy},
 spec: {containers: [{name: copy, image: registry.example.com/tools:1, command: [sleep, infinity]}],
 volumes: [{name: data, persistentVolumeClaim: {claimName: data-archive-0}}]}}"""
_KEPT = """{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: kept}, provisioner: sandbox.bevel-tui.io/simulated, reclaimPolicy: Retain}"""
_PAPERS = """{{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {{name: papers}},
 spec: {{storageClassName: kept, accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Gi}}}}{}}}}}"""
_WITHIN = """{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: within-the-organization},
 spec: {podSelector: {matchLabels: {app.kubernetes.io/release: orderer3}}, policyTypes: [Egress], egress: [{to: [{podSelector: {}}]}]}}"""
_HELD = """{apiVersion: batch/v1, kind: Job, metadata: {name: report}, spec: {template: {spec: {restartPolicy: Never, containers: [
 {name: report, image: registry.example.com/report:1}, {name: istio-proxy, image: docker.io/istio/proxyv2:1.20.0, args: [proxy, sidecar]}]}}}}"""
#: a node ends two pods: that of a Deployment, which has another one at once, and one without a controller, which nobody
#: replaces. Only the second one is a problem
_ENDED = """k create deployment {name}s --image=registry.example.com/{name}:1; k run {name} --image=registry.example.com/{name}:1
k rollout status deployment {name}s --timeout=120s; k wait --for=condition=Ready pod/{name} --timeout=120s
for pod in pod/{name} $(k get pods -l app={name}s -o name); do
  k patch $pod --subresource=status -p '{{"status":{{"phase":"Failed","reason":"{reason}","message":"{words}"}}}}'
done
k rollout status deployment {name}s --timeout=120s"""
#: Helm waits for a pod that no node takes
_WAITS = f"""kubectl cordon {_NODES}; k delete pod fabric-orderernode-orderer3-0 --wait=false; sleep 0.5
{{}}
kubectl uncordon {_NODES}; k rollout status statefulset fabric-orderernode-orderer3 --timeout=120s"""
_PULL = (
    'failed to pull and unpack image "{image}": failed to resolve reference "{image}": failed to do request: '
    'Head "https://registry.example.com/v2/": tls: failed to verify certificate: x509: '
    "certificate signed by unknown authority"
)
_SUBPATH = (
    "failed to create containerd task: error mounting "
    '"/var/lib/kubelet/pods/7050/volume-subpaths/config/archive/1" to rootfs at "/etc/archive.json": '
    "no such file or directory: unknown"
)
_RESERVED = 'failed to reserve container name "archive_archive-0_6cb_0": name "archive_archive-0_6cb_0" is reserved for "6a37ff9b9165"'


def _says(*lines: str) -> tuple[FaultEffect, str]:
    """A server that writes lines again and again until it is started anew."""
    return FaultEffect("serve", lines=lines), "archive-0"


_PATCH = 'k patch {} --type=json -p \'[{{"op":"replace","path":"{}","value":{}}}]\''

MANUAL_FAULTS: tuple[ManualFault, ...] = (
    ManualFault(
        "tls-ends-at-the-gateway",
        "k annotate ingress peer0 ingress.kubernetes.io/ssl-passthrough-",
        r"ssl-passthrough",
        "ingress/peer0",
    ),
    ManualFault(
        "tls-ends-at-another-gateway",
        "k annotate ingress orderer2 ingress.kubernetes.io/ssl-passthrough-",
        r"ssl-passthrough",
        "ingress/orderer2",
        typed="GW-ROUTE",
    ),
    ManualFault(
        "route-to-another-orderer",
        _PATCH.format("ingress orderer1", "/spec/rules/0/http/paths/0/backend/service/name", '"orderer9"'),
        r"orderer1.*(?:changed.*backend|orderer9)",
        "ingress/orderer1",
    ),
    ManualFault(
        "route-of-another-class",
        _PATCH.format("ingress peer0", "/spec/ingressClassName", '"nginx"'),
        r"class.*nginx",
        "ingress/peer0",
    ),
    ManualFault("route-deleted", "k delete ingress orderer2", r"Ingress orderer2 is missing", "ingress/orderer2"),
    ManualFault(
        "service-of-other-pods",
        _PATCH.format("service orderer1", "/spec/selector", '{"app":"orderer"}'),
        r"orderer1.*(?:selects? no|does not select any) pod|selector.app: orderer1 -> orderer",
        "service/orderer1",
    ),
    ManualFault(
        "peer-scaled-to-nothing",
        "k scale statefulset fabric-peernode-peer0 --replicas=0",
        r"peer0.*(?:scaled to 0|replicas)",
        "statefulset/fabric-peernode-peer0",
        typed="WL-ZERO",
    ),
    ManualFault(
        "orderers-cut-off",
        _applied(_POLICY),
        r"only-ours",
        "networkpolicy/only-ours",
        by_owner="k delete networkpolicy only-ours",
    ),
    ManualFault(
        "nodes-cordoned",
        "kubectl cordon bevel-east-node-1 bevel-east-node-2 bevel-east-node-3; k delete pod fabric-peernode-peer0-0 --wait=false",
        r"cordoned|unschedulable",
        "pod/fabric-peernode-peer0-0",
        by_owner=f"kubectl uncordon {_NODES}",
    ),
    ManualFault(
        "quota-of-no-pods",
        f"{_applied(_QUOTA)}\nk delete pod fabric-peernode-peer0-0 --wait=false",
        r"quota",
        "statefulset/fabric-peernode-peer0",
    ),
    ManualFault(
        "host-taken-by-an-older-route",
        _TAKEN,
        r"old-orderer",
        "ingress/orderer1",
        by_owner="kubectl -n default delete ingress old-orderer",
    ),
    ManualFault("job-suspended", _applied(_JOB), r"Job backup is suspended", "job/backup"),
    ManualFault(
        "chaincode-scaled-to-nothing",
        _applied(_CHAINCODE),
        r"assets.*(?:scaled to 0|0 replicas|0 desired)",
        "deployment/assets",
    ),
    ManualFault(
        "webhook-of-removed-software",
        f"{_applied(_HOOK)}\nk delete pod fabric-peernode-peer0-0 --wait=false",
        r"check\.left\.example",
        "statefulset/fabric-peernode-peer0",
        by_owner="kubectl delete validatingwebhookconfiguration left-behind",
    ),
    ManualFault(
        "namespace-restricts-pods",
        "kubectl label namespace supplychain-net pod-security.kubernetes.io/enforce=restricted --overwrite; k "
        "delete pod fabric-orderernode-orderer3-0 --wait=false",
        r"Pod ?Security",
        "statefulset/fabric-orderernode-orderer3",
    ),
    # ---- volumes
    ManualFault(
        "claim-deleted-while-its-pod-waits",
        f"{_ARCHIVE}; kubectl cordon {_NODES}; k delete pod archive-0; k delete pvc data-archive-0; kubectl uncordon {_NODES}",
        r"claim data-archive-0, which does not exist",
        "pod/archive-0",
    ),
    ManualFault(
        "volume-kept-for-a-deleted-claim",
        "\n".join(
            (
                _applied(_KEPT, "kubectl"),
                _applied(_PAPERS.format("")),
                "k wait --for=jsonpath={.status.phase}=Bound pvc/papers --timeout=120s; volume=$(k get pvc "
                "papers -o 'jsonpath={.spec.volumeName}'); k delete pvc papers",
                _applied(_PAPERS.format(", volumeName: VOLUME"))
                .replace("<<'END'", "<<END")
                .replace("VOLUME", "$volume"),
            )
        ),
        r"reserved for an earlier claim",
        "pvc/papers",
    ),
    ManualFault(
        "volume-held-by-a-copy",
        f"{_ARCHIVE}; k scale statefulset archive --replicas=0; k wait --for=delete pod/archive-0 "
        f"--timeout=120s\n{_applied(_COPY)}\nk wait --for=condition=Ready pod/copy --timeout=120s; node=$(k get "
        "pod copy -o 'jsonpath={.spec.nodeName}'); kubectl cordon $node; k scale statefulset archive "
        "--replicas=1; k wait --for=condition=PodScheduled pod/archive-0 --timeout=120s || sleep 1; kubectl "
        "uncordon $node",
        r"pod copy is using it on another Kubernetes node",
        "pod/archive-0",
    ),
    ManualFault(
        "volume-full",
        _AGAIN,
        r"volume is full",
        "pod/archive-0",
        (
            FaultEffect("run", "Error", lines=("write /data/000012.log: No space left on device",), fills=True),
            "archive-0",
        ),
        lasts=True,
    ),
    # ---- what is refused
    ManualFault(
        "priority-class-missing",
        f"""{_ARCHIVE}; k patch statefulset archive -p '{{"spec":{{"template":{{"spec":{{"priorityClassName":"ledger"}}}}}}}}'""",
        r"PriorityClass ledger",
        "statefulset/archive",
    ),
    ManualFault(
        "openshift-constraint",
        "k delete pod fabric-peernode-peer0-0 --wait=false",
        r"security context constraint",
        "statefulset/fabric-peernode-peer0",
        fault="security-constraint:supplychain-net",
    ),
    ManualFault(
        "policy-without-names",
        f"{_applied(_WITHIN)}\nk delete pod fabric-orderernode-orderer3-0 --wait=false",
        r"within-the-organization.*DNS",
        "networkpolicy/within-the-organization",
    ),
    # ---- Helm
    ManualFault("release-uninstalled", "helm -n supplychain-net uninstall peer0-allchannel", r"not installed", "job"),
    ManualFault(
        "helm-timed-out",
        _WAITS.format("helm -n supplychain-net rollback orderer3 1 --wait --timeout 1s"),
        r"orderer3 has a revision that bevel-tui did not deploy",
        "statefulset/fabric-orderernode-orderer3",
        typed="HELM-FAILED",
    ),
    ManualFault(
        "helm-killed",
        _WAITS.format("helm -n supplychain-net rollback orderer3 1 --wait --timeout 60s & sleep 3; kill -9 $!"),
        r"orderer3 has been pending",
        "statefulset/fabric-orderernode-orderer3",
        later=700.0,
    ),
    # ---- pods that their nodes have ended, and Jobs that do not end
    ManualFault(
        "pod-evicted",
        _ENDED.format(
            name="scribe",
            reason="Evicted",
            words="Pod ephemeral local storage usage exceeds the total limit of containers 5Gi. ",
        ),
        r"Pod scribe was evicted",
        "pod/scribe",
    ),
    ManualFault(
        "pod-rejected",
        _ENDED.format(
            name="reader",
            reason="OutOfcpu",
            words="Pod was rejected: Node did not have enough resource: cpu, requested: 250, used: 2785, capacity: 3000".replace(
                "did not", "didn\\u0027t"
            ),
        ),
        r"not have enough free cpu",
        "pod/reader",
    ),
    ManualFault("job-held-by-a-sidecar", f"{_applied(_HELD)}\nsleep 1", r"istio-proxy", "job/report", later=130.0),
    # ---- causes outside of the cluster: repaired there, and then the pod is started anew
    ManualFault(
        "registry-not-trusted",
        _AGAIN,
        r"do not trust",
        "pod/archive-0",
        (FaultEffect("pull", "ErrImagePull", _PULL), "archive-0"),
    ),
    ManualFault(
        "disk-slow",
        _AGAIN,
        r"earlier attempt",
        "pod/archive-0",
        (FaultEffect("configure", "CreateContainerError", _RESERVED), "archive-0"),
    ),
    ManualFault(
        "mounted-file-gone",
        _AGAIN,
        r"/etc/archive\.json",
        "pod/archive-0",
        (FaultEffect("run", "StartError", _SUBPATH, exit_code=128), "archive-0"),
    ),
    ManualFault(
        "ends-without-an-error",
        _AGAIN,
        r"has failed \d+ times \(exit code 0",
        "pod/archive-0",
        (FaultEffect("run", "Completed", exit_code=0), "archive-0"),
    ),
    ManualFault(
        "heap-too-small",
        _AGAIN,
        r"heap is too small",
        "pod/archive-0",
        _says("java.lang.OutOfMemoryError: Java heap space"),
    ),
    ManualFault(
        "peer-without-a-record",
        _AGAIN,
        r"cannot resolve peer9\.elsewhere",
        "pod/archive-0",
        _says(
            "ERROR Node URL enode://4417@peer9.elsewhere.example.com:30303: lookup peer9.elsewhere.example.com on 10.96.0.10:53: no such host"
        ),
    ),
    ManualFault(
        "account-without-a-permission",
        _AGAIN,
        r"is missing a permission",
        "pod/archive-0",
        (
            FaultEffect(
                "run",
                "Error",
                lines=(
                    "Error from server (Forbidden): secrets is forbidden: "
                    'User "system:serviceaccount:supplychain-net:default" cannot create resource "secrets" in '
                    'API group "" in the namespace "supplychain-net"',
                ),
            ),
            "archive-0",
        ),
    ),
    ManualFault(
        "votes-missing",
        _AGAIN,
        r"is not finalizing blocks",
        "pod/archive-0",
        _says("Idle (3 peers), best: #1{count} (0x7bca…), finalized #2 (0x2a93…), 1.0kiB/s 1.1kiB/s"),
    ),
)


def network(defaults: int = 2024) -> Network:
    """The network in which the faults are made. Today's defaults prevent two of them: the pods pass `restricted`, and
    the network's own policy admits what `only-ours` leaves out."""
    preset = api.load(PRESET)
    pods = preset.pods.model_copy(update={"network_policy": defaults >= 2026})
    return preset.model_copy(update={"defaults": defaults, "pods": pods})


class RepairResult(NamedTuple):
    """How a fault was told: `healed` by the proposed command alone; `events` and `described`: the cause stands in what
    kubectl shows."""

    grade: Grade
    healed: bool
    first: Finding | None
    left: tuple[str, ...]
    events: bool
    described: bool


class ShellUser:
    """Somebody with a shell: kubectl, helm and bevel-tui on PATH, and a kubeconfig."""

    def __init__(self, kubeconfig: str, folder: Path, running: RunningSandbox | None = None) -> None:
        self.kubeconfig, self.folder = kubeconfig, folder
        #: the sandbox, where it is one: what lies outside of its clusters can be broken too
        self.running = running
        self.network = network()
        tools = (binaries.kubectl().parent, binaries.helm("3").parent, Path(sys.executable).parent)
        paths = os.pathsep.join([*map(str, tools), os.environ["PATH"]])
        self.environment = {**os.environ, "PATH": paths, "KUBECONFIG": kubeconfig, "HOME": str(folder)}

    async def deploy(self, defaults: int = 2024) -> None:
        """Deploy the network. Raises RuntimeError with the last events of a run that fails."""
        self.network = network(defaults)
        events = [
            event async for event in api.deploy(self.network, RunOptions(kubeconfig=self.kubeconfig, journal=False))
        ]
        if (await self.look()).findings:
            raise RuntimeError(f"the network is not well: {events[-3:]}")

    async def run(self, lines: str) -> str:
        """Type lines into a shell; what it says."""
        shell = await asyncio.create_subprocess_exec(
            "bash", "-c", f'k() {{ kubectl -n supplychain-net "$@"; }}\n{lines}', cwd=self.folder, env=self.environment,
            stdin=asyncio.subprocess.DEVNULL, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.STDOUT,
        )  # fmt: skip
        said, _ = await shell.communicate()
        return said.decode()

    async def look(self, later: float = 0.0) -> Diagnosis:
        """What `bevel-tui diagnose` says now, or would say of the same state so many seconds later."""
        snapshot = await api.snapshot([self.network], kubeconfig=self.kubeconfig, probe=True)
        if later:
            clusters = tuple(replace(cluster, now=cluster.now + later) for cluster in snapshot.clusters)
            snapshot = replace(snapshot, taken=snapshot.taken + later, clusters=clusters)
        return api.diagnose(snapshot, kubeconfig=self.kubeconfig)

    async def activate(self, fault: ManualFault) -> Heal:
        """Break what lies outside of the cluster; what is returned repairs it."""

        async def nothing() -> None: ...

        if self.running is None:
            return nothing
        world = cast("SandboxRuntime", self.running.runtime).world
        if fault.fault:
            return await activate_fault(world, cast("dict[str, SimulatedCluster]", self.running.clusters), fault.fault)
        if fault.outside:
            world.active_faults.activate(fault.name, *fault.outside)

        async def heal() -> None:
            world.active_faults.heal(fault.name)

        return heal


@asynccontextmanager
async def sandbox(folder: Path, defaults: int = 2024) -> AsyncIterator[ShellUser]:
    """The network, deployed on a simulated API server."""
    domains = [cluster.domain for cluster in network().clusters if cluster.domain]
    async with serve([ClusterSpec(CONTEXT)], speed=40, state_dir=folder / "state", domains=domains) as running:
        user = ShellUser(str(running.kubeconfig), folder, running)
        await user.deploy(defaults)
        yield user


async def inject_and_repair(fault: ManualFault, user: ShellUser, *, compare: bool = True) -> RepairResult:
    """Make a fault, and do what the diagnosis proposes. With `compare` kubectl is asked too."""
    heal = await user.activate(fault)
    await user.run(fault.lines)
    clock = asyncio.get_running_loop().time
    end = clock() + TOLD
    found = await user.look(fault.later)
    while clock() < end and _grade(fault, found) != "exact":
        await asyncio.sleep(LOOK)
        found = await user.look(fault.later)
    events = await user.run("kubectl get events -A") if compare else ""
    described = await user.run(f"k describe {fault.about}") if compare else ""
    first, grade = (found.roots[0] if found.roots else None), _grade(fault, found)
    if fault.typed:
        first = next((finding for finding in found.findings if finding.code == fault.typed), None)
    if fault.outside and not fault.lasts:
        await heal()
    if first is not None and first.effect in {"restarts", "changes"} and first.command:
        # whoever types it has a terminal, and says yes there
        command = re.sub(r"(bevel-tui deploy .*)$", r"\1 --yes", first.command)
        await user.run(command)
    if fault.by_owner:
        await user.run(fault.by_owner)
    end = clock() + MENDED
    found = await user.look()
    while clock() < end and found.findings:
        await asyncio.sleep(LOOK)
        found = await user.look()
    await heal()
    left = tuple(f"{finding.code}: {finding.cause}" for finding in found.findings)
    seen = [bool(re.search(fault.cause, text, re.IGNORECASE)) for text in (events, described)]
    return RepairResult(grade, not left, first, left, *seen)


def _grade(fault: ManualFault, found: Diagnosis) -> Grade:
    causes = [finding.cause for finding in found.findings]
    if found.roots and re.search(fault.cause, found.roots[0].cause, re.IGNORECASE):
        return "exact"
    return "rough" if any(re.search(fault.cause, cause, re.IGNORECASE) for cause in causes) else "missed"
