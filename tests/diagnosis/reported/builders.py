"""Objects and snapshots that the faults of several subjects share.

Builders that return a `Snapshot` are for `Reported`. Those that return objects by kind are for `Recorded`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from typing import Any

from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from tests.diagnosis.reported.fault import Objects

NOW = 1767225600.0


def time_ago(ago: float) -> str:
    """A time of the API server, seconds ago."""
    return datetime.fromtimestamp(NOW - ago, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def make_metadata(name: str, namespace: str | None = "org", made: float = 900, **more: Any) -> dict[str, Any]:
    found = {"name": name, "uid": f"{namespace}/{name}", "creationTimestamp": time_ago(made), **more}
    return found if namespace is None else {**found, "namespace": namespace}


def pod(
    *, state: Mapping[str, Any] | None = None, restarts: int = 0, ended: Mapping[str, Any] | None = None,
    phase: str = "Pending", scheduled: str | None = None, **status: Any,
) -> dict[str, Any]:  # fmt: skip
    """Pod node-0 of StatefulSet node. `scheduled` is the scheduler's refusal."""
    conditions = [{"type": "PodScheduled", "status": "True", "lastTransitionTime": time_ago(800)}]
    if scheduled is not None:
        conditions = [
            {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": scheduled, "lastTransitionTime": time_ago(300)}
        ]  # fmt: skip
    conditions.append({"type": "Ready", "status": "False", "lastTransitionTime": time_ago(800)})
    entry = {"name": "node", "image": "registry.example.com/node:1", "ready": False, "restartCount": restarts}
    entry |= {"state": state or {"waiting": {"reason": "ContainerCreating"}}, "lastState": ended or {}}
    found = {
        "metadata": make_metadata("node-0", labels={"app": "node"}, ownerReferences=[{"kind": "StatefulSet", "name": "node", "controller": True}]),
        "spec": {"containers": [{"name": "node", "image": "registry.example.com/node:1"}]},
        "status": {"phase": phase, "conditions": conditions, **status},
    }  # fmt: skip
    if scheduled is None:
        found["spec"]["nodeName"] = "worker-1"
        found["status"].setdefault("containerStatuses", [entry])
    return found


def event(
    reason: str, message: str, about: str = "Pod/node-0", *, count: int = 8, namespace: str | None = "org"
) -> dict[str, Any]:
    """A warning about an object that came again and again, the last time a moment ago."""
    kind, _, name = about.partition("/")
    involved = {
        "kind": kind,
        "name": name,
        "uid": f"{namespace}/{name}",
        **({"namespace": namespace} if namespace else {}),
    }
    return {
        "metadata": make_metadata(f"{name}.{reason}", namespace or "default"), "involvedObject": involved, "type": "Warning",
        "reason": reason, "message": message, "count": count, "lastTimestamp": time_ago(10),
    }  # fmt: skip


def node(*taints: Mapping[str, str], name: str = "worker-1", **conditions: str) -> dict[str, Any]:
    """A node that is ready, with taints and further conditions."""
    states = {"Ready": "True", **conditions}
    listed = [{"type": kind, "status": value, "lastTransitionTime": time_ago(900)} for kind, value in states.items()]
    return {"metadata": make_metadata(name, None), "spec": {"taints": list(taints)}, "status": {"conditions": listed}}


def snapshot_of(*, logs: tuple[str, ...] = (), **objects: Any) -> Snapshot:
    """One cluster with these objects by kind, and the last lines of container node."""
    held = {kind: tuple(found) for kind, found in objects.items()}
    held.setdefault("Node", (node(),))
    lines = {"org/node-0/node": logs} if logs else {}
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, held, lines, "east"),))


def crash(*lines: str, code: int = 1) -> Snapshot:
    """A container that ends again and again after these lines."""
    ended = {"terminated": {"exitCode": code, "reason": "Error", "finishedAt": time_ago(30)}}
    waits = {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off 5m0s restarting failed container=node"}}
    return snapshot_of(logs=lines, Pod=[pod(state=waits, restarts=6, ended=ended, phase="Running")], Event=[])


def cluster_component(
    name: str, namespace: str, image: str, *args: str, fails: bool = False, made: float = 90000, **labels: str
) -> Objects:
    """A program of the cluster: its Deployment and its pod NAME-1, whose container is called like it."""
    labels = labels or {"app": name}
    container = {"name": name, "image": image, "args": list(args)}
    ended = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": time_ago(40)}}
    state = {"waiting": {"reason": "CrashLoopBackOff"}} if fails else {"running": {"startedAt": time_ago(made)}}
    entry = {"name": name, "image": image, "ready": not fails, "restartCount": 9 if fails else 0, "state": state}
    entry["lastState"] = ended if fails else {}
    replica_set = f"{name}-6d4b"
    ready = "False" if fails else "True"
    return {
        "Deployment": [
            {
                "metadata": make_metadata(name, namespace, made, labels=labels),
                "spec": {
                    "replicas": 1,
                    "selector": {"matchLabels": labels},
                    "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
                },
                "status": {
                    "replicas": 1,
                    "readyReplicas": 0 if fails else 1,
                    "conditions": [{"type": "Available", "status": ready, "lastTransitionTime": time_ago(800)}],
                },
            }
        ],
        "Pod": [
            {
                "metadata": make_metadata(
                    f"{replica_set}-1",
                    namespace,
                    made,
                    labels=labels,
                    ownerReferences=[{"kind": "ReplicaSet", "name": replica_set, "controller": True}],
                ),
                "spec": {"containers": [container], "nodeName": "worker-1"},
                "status": {
                    "phase": "Running",
                    "containerStatuses": [entry],
                    "conditions": [
                        {"type": "Ready", "status": ready, "lastTransitionTime": time_ago(800)},
                        {"type": "PodScheduled", "status": "True", "lastTransitionTime": time_ago(made)},
                    ],
                },
            }
        ],
    }


def merge(*parts: Mapping[str, Iterable[dict[str, Any]]]) -> Objects:
    """Objects by kind, with a healthy node if none is given."""
    merged: Objects = {}
    for part in parts:
        for kind, several in part.items():
            merged.setdefault(kind, []).extend(several)
    merged.setdefault("Node", [node()])
    return merged


def running_pod() -> Objects:
    """Pod node-0 of a StatefulSet, ready, behind Service node."""
    one = pod(state={"running": {"startedAt": time_ago(800)}}, phase="Running")
    one["status"]["containerStatuses"][0]["ready"] = True
    one["status"]["conditions"][-1] = {"type": "Ready", "status": "True", "lastTransitionTime": time_ago(780)}
    return {
        "Pod": [one],
        "StatefulSet": [
            {
                "metadata": make_metadata("node", labels={"app": "node"}),
                "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "node"}}},
                "status": {"replicas": 1, "readyReplicas": 1},
            }
        ],
        "Service": [
            {
                "metadata": make_metadata("node"),
                "spec": {"type": "ClusterIP", "selector": {"app": "node"}, "ports": [{"port": 8545}]},
            }
        ],
        "EndpointSlice": [
            {
                "metadata": make_metadata("node-1", labels={"kubernetes.io/service-name": "node"}),
                "endpoints": [{"conditions": {"ready": True}, "addresses": ["10.0.0.5"]}],
            }
        ],
    }


def crashing_pod(*lines: str) -> dict[str, Any]:
    """Pod node-0, which ends again and again after these lines."""
    waits = {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off 5m0s restarting failed container=node"}}
    ended = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": time_ago(30)}}
    one = pod(state=waits, restarts=6, ended=ended, phase="Running")
    return {"objects": merge({"Pod": [one]}), "logs": {"org/node-0/node": lines}}


def pod_with_warning(reason: str, message: str) -> dict[str, Any]:
    return {"Pod": [pod()], "Event": [event(reason, message)]}


def stuck_pod(reason: str, message: str) -> Objects:
    """A scheduled pod whose volume, sandbox or container fails with this message."""
    return merge(pod_with_warning(reason, message))


PENDING_GATEWAY = {"metadata": make_metadata("gateway"), "spec": {"type": "LoadBalancer", "ports": [{"port": 443}]}, "status": {"loadBalancer": {}}}  # fmt: skip
SERVED_GATEWAY = {
    **PENDING_GATEWAY,
    "metadata": make_metadata(
        "gateway", annotations={"external-dns.alpha.kubernetes.io/hostname": "*.east.example.test"}
    ),
    "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
}


def external_dns_logging(provider: str, *lines: str) -> tuple[Objects, dict[str, tuple[str, ...]]]:
    """external-dns runs and reports errors, and the gateway's name has no record."""
    image = "registry.k8s.io/external-dns/external-dns:v0.13.5"
    dns = cluster_component("external-dns", "external-dns", image, "--source=service", f"--provider={provider}")
    return merge(running_pod(), dns, {"Service": [SERVED_GATEWAY]}), {
        "external-dns/external-dns-6d4b-1/external-dns": lines
    }


def waiting_container(reason: str, message: str) -> Objects:
    """A pod whose container waits with this message."""
    return merge({"Pod": [pod(state={"waiting": {"reason": reason, "message": message}})]})


CEPH_CLAIM = {"metadata": make_metadata("data-node-0"), "spec": {"storageClassName": "rook-ceph-block"}, "status": {"phase": "Pending"}}  # fmt: skip
CEPH_CLASS = {"metadata": make_metadata("rook-ceph-block", None), "provisioner": "rook-ceph.rbd.csi.ceph.com", "volumeBindingMode": "Immediate"}  # fmt: skip


def unprovisioned_by_ceph(message: str) -> Objects:
    """A claim whose driver runs and answers with an error."""
    return merge(
        {
            "Pod": [pod(scheduled="0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.")],
            "PersistentVolumeClaim": [CEPH_CLAIM],
            "StorageClass": [CEPH_CLASS],
            "Event": [
                event(
                    "ProvisioningFailed",
                    f'failed to provision volume with StorageClass "rook-ceph-block": {message}',
                    "PersistentVolumeClaim/data-node-0",
                )
            ],
        },
        cluster_component(
            "csi-rbdplugin-provisioner", "rook-ceph", "registry.k8s.io/sig-storage/csi-provisioner:v5.0.1"
        ),
    )


def rejected_by_kubelet(reason: str, message: str) -> Snapshot:
    """A pod that the kubelet did not take."""
    return snapshot_of(Pod=[pod(phase="Failed", reason=reason, message=message, containerStatuses=[])], Event=[])


def failing_job(*lines: str) -> dict[str, Any]:
    """Job node, whose pod ends again and again after these lines."""
    given = crashing_pod(*lines)
    given["objects"]["Pod"][0]["metadata"]["ownerReferences"] = [{"kind": "Job", "name": "node", "controller": True}]
    given["objects"]["Job"] = [
        {
            "metadata": make_metadata("node"),
            "spec": {"backoffLimit": 6, "completions": 1},
            "status": {"active": 1, "startTime": time_ago(880)},
        }
    ]
    return given


def unscheduled(message: str, *events: dict[str, Any]) -> Objects:
    """A pod that the scheduler refuses, with further events."""
    return {"Pod": [pod(scheduled=message)], "Event": [event("FailedScheduling", message), *events]}


def refused_by_controller(controller: str, image: str, reason: str, message: str) -> Objects:
    """A gateway whose load balancer the controller cannot make."""
    return merge(
        running_pod(), cluster_component(controller, "kube-system", image), {"Service": [PENDING_GATEWAY], "Event": [event(reason, message, "Service/gateway")]}
    )  # fmt: skip


def running_snapshot(*lines: str, restarts: int = 0) -> Snapshot:
    """A container that runs and is ready while it writes these lines."""
    found = pod(phase="Running")
    found["status"]["conditions"] = [{"type": "Ready", "status": "True", "lastTransitionTime": time_ago(800)}]
    entry = {"name": "node", "image": "registry.example.com/node:1", "ready": True, "restartCount": restarts}
    found["status"]["containerStatuses"] = [
        {**entry, "state": {"running": {"startedAt": time_ago(800)}}, "lastState": {}}
    ]
    return snapshot_of(logs=lines, Pod=[found], Event=[])


SET_WITHOUT_PODS = {
    "metadata": make_metadata("node"),
    "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "node"}}},
    "status": {"replicas": 0},
}


def refused_pods(message: str) -> dict[str, Any]:
    """A StatefulSet whose pods the API server refuses."""
    return {
        "StatefulSet": [SET_WITHOUT_PODS],
        "Pod": [],
        "Event": [
            event("FailedCreate", f"create Pod node-0 in StatefulSet node failed error: {message}", "StatefulSet/node")
        ],
    }


MOUNTS = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-node-0"}}]}


def with_claim(found: dict[str, Any]) -> dict[str, Any]:
    """The same pod with the claim data-node-0."""
    return {**found, "spec": {**found["spec"], **MOUNTS}}


def crashing_with_code(code: int, *lines: str) -> dict[str, Any]:
    """Pod node-0, which ends again and again with this exit code."""
    given = crashing_pod(*lines)
    given["objects"]["Pod"][0]["status"]["containerStatuses"][0]["lastState"]["terminated"]["exitCode"] = code
    return given


def routed(name: str, controller: str) -> dict[str, list[dict[str, Any]]]:
    """The Ingress of node, and the class of its gateway."""
    rule = {
        "host": "node.east.example.test",
        "http": {"paths": [{"path": "/", "backend": {"service": {"name": "node", "port": {"number": 8545}}}}]},
    }
    return {
        "Ingress": [{"metadata": make_metadata("node"), "spec": {"ingressClassName": name, "rules": [rule]}}],
        "IngressClass": [{"metadata": make_metadata(name, None), "spec": {"controller": controller}}],
    }


AWS_CONTROLLER = ("aws-load-balancer-controller", "public.ecr.aws/eks/aws-load-balancer-controller:v2.7.1")
SET_WITH_CLAIM = {
    "metadata": make_metadata("node"),
    "spec": {
        "replicas": 1, "selector": {"matchLabels": {"app": "node"}},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
    },
    "status": {"replicas": 1},
}  # fmt: skip


def with_unready_set(*parts: Objects) -> Objects:
    """These objects, and the StatefulSet of pod node-0, which is not ready."""
    (owner,) = running_pod()["StatefulSet"]
    return merge(*parts, {"StatefulSet": [{**owner, "status": {"replicas": 1}}]})


def crashing_node(*lines: str, code: int = 1) -> dict[str, Any]:
    """Pod node-0 with its StatefulSet. It ends again and again after these lines."""
    given = crashing_with_code(code, *lines)
    return {**given, "objects": with_unready_set(given["objects"])}


def service_with_endpoint(name: str, namespace: str, port: int, selector: dict[str, str], *, ready: bool) -> Objects:
    """A Service with one endpoint."""
    return {
        "Service": [
            {
                "metadata": make_metadata(name, namespace, labels=selector),
                "spec": {"type": "ClusterIP", "selector": selector, "ports": [{"port": port}]},
            }
        ],
        "EndpointSlice": [
            {
                "metadata": make_metadata(f"{name}-1", namespace, labels={"kubernetes.io/service-name": name}),
                "endpoints": [{"conditions": {"ready": ready}, "addresses": ["10.0.0.7"]}],
            }
        ],
    }


def component_with_replica_set(
    name: str, namespace: str, image: str, *args: str, fails: bool = False, **labels: str
) -> Objects:
    """A program with the ReplicaSet between its Deployment and its pod."""
    given = cluster_component(name, namespace, image, *args, fails=fails, **labels)
    (owner,) = given["Deployment"]
    metadata = make_metadata(
        f"{name}-6d4b",
        namespace,
        90000,
        labels=owner["metadata"]["labels"],
        ownerReferences=[{"kind": "Deployment", "name": name, "controller": True}],
    )
    status = {"replicas": 1, "readyReplicas": int(not fails)}
    return {**given, "ReplicaSet": [{"metadata": metadata, "spec": dict(owner["spec"]), "status": status}]}


def ordered_certificate(order: dict[str, Any], *challenges: dict[str, Any], request: str) -> Objects:
    """An Ingress whose certificate was asked for with this order."""

    def owned(name: str, kind: str, owner: str) -> dict[str, Any]:
        return make_metadata(name, ownerReferences=[{"kind": kind, "name": owner, "controller": True}])

    def waiting(kind: str, reason: str, message: str) -> dict[str, Any]:
        return {
            "type": kind,
            "status": "False",
            "reason": reason,
            "message": message,
            "lastTransitionTime": time_ago(870),
        }

    return merge(
        {
            "Ingress": [
                {
                    "metadata": make_metadata("node", annotations={"cert-manager.io/cluster-issuer": "letsencrypt"}),
                    "spec": {
                        "ingressClassName": "haproxy",
                        "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                        "rules": [],
                    },
                }
            ],
            "IngressClass": [
                {
                    "metadata": make_metadata("haproxy", None),
                    "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                }
            ],
            "Certificate": [
                {
                    "metadata": make_metadata("node-tls"),
                    "spec": {"secretName": "node-tls"},
                    "status": {
                        "conditions": [
                            waiting("Ready", "DoesNotExist", "Issuing certificate as Secret does not exist"),
                            waiting(
                                "Issuing",
                                "Failed",
                                f"The certificate request has failed to complete and will be retried: {request}",
                            ),
                        ]
                    },
                }
            ],
            "CertificateRequest": [
                {
                    "metadata": owned("node-tls-1", "Certificate", "node-tls"),
                    "status": {"conditions": [waiting("Ready", "Failed", request)]},
                }
            ],
            "Order": [{"metadata": owned("node-tls-1-3211", "CertificateRequest", "node-tls-1"), "status": order}],
            "Challenge": [
                {"metadata": owned("node-tls-1-3211", "Order", "node-tls-1-3211"), **one} for one in challenges
            ],
            "Secret": [],
            "Pod": [],
        }
    )


def crashing_agent(name: str, namespace: str, image: str) -> Objects:
    """A DaemonSet whose pod NAME-x7k2p ends again and again."""
    given = cluster_component(name, namespace, image, fails=True)
    (owner,) = given.pop("Deployment")
    del owner["spec"]["replicas"]
    given["Pod"][0]["metadata"] |= make_metadata(f"{name}-x7k2p", namespace, 90000, ownerReferences=[{"kind": "DaemonSet", "name": name, "controller": True}])  # fmt: skip
    status = {"desiredNumberScheduled": 1, "numberReady": 0, "numberUnavailable": 1}
    return {**given, "DaemonSet": [{**owner, "status": status}]}


def ready_agent(name: str, namespace: str, image: str) -> Objects:
    """A DaemonSet whose pod NAME-x7k2p is ready."""
    given = crashing_agent(name, namespace, image)
    given["DaemonSet"][0]["status"] = {"desiredNumberScheduled": 1, "numberReady": 1}
    given["Pod"][0]["status"] = cluster_component(name, namespace, image)["Pod"][0]["status"]
    return given


def pending_claim(storage_class: str, driver: str, mode: str) -> Objects:
    """Pod node-0 waits for a claim that waits for its driver."""
    unbound = (
        "0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. preemption: "
        "0/1 nodes are available: 1 Preemption is not helpful for scheduling."
    )
    waits = (
        f"Waiting for a volume to be created either by the external provisioner '{driver}' or manually by the "
        "system administrator. If volume creation is delayed, please verify that the provisioner is running and "
        "correctly registered."
    )
    return {
        "Pod": [with_claim(pod(scheduled=unbound))],
        "PersistentVolumeClaim": [
            {
                "metadata": make_metadata(
                    "data-node-0", annotations={"volume.kubernetes.io/storage-provisioner": driver}
                ),
                "spec": {
                    "storageClassName": storage_class,
                    "accessModes": [mode],
                    "resources": {"requests": {"storage": "25Gi"}},
                },
                "status": {"phase": "Pending"},
            }
        ],
        "StorageClass": [
            {"metadata": make_metadata(storage_class, None), "provisioner": driver, "volumeBindingMode": "Immediate"}
        ],
        "Event": [
            event("FailedScheduling", unbound),
            {**event("ExternalProvisioning", waits, "PersistentVolumeClaim/data-node-0"), "type": "Normal"},
        ],
    }


def behind_gateway(
    name: str = "haproxy-ingress",
    image: str = "haproxytech/kubernetes-ingress:1.11.0",
    ingress_class: tuple[str, str] = ("haproxy", "haproxy.org/ingress-controller/haproxy"),
) -> Objects:
    """A ready node with its route, and a ready controller behind Service gateway. `ingress_class`: its name and controller."""
    controller = component_with_replica_set(name, "org", image)
    gateway = service_with_endpoint("gateway", "org", 443, {"app": name}, ready=True)
    (service,) = gateway["Service"]
    service["spec"]["type"] = "LoadBalancer"
    route = routed(*ingress_class)
    service["status"] = route["Ingress"][0]["status"] = SERVED_GATEWAY["status"]
    return merge(gateway, controller, route, running_pod())


def behind_annotated_gateway() -> Objects:
    """As `behind_gateway`, and the Service asks external-dns for a record. external-dns is not among the objects."""
    given = behind_gateway()
    given["Service"][0]["metadata"] |= SERVED_GATEWAY["metadata"]
    return given


def running_node(*lines: str) -> dict[str, Any]:
    """A ready node behind its gateway, which writes these lines."""
    return {"objects": behind_gateway(), "logs": {"org/node-0/node": lines}}


def with_container(given: dict[str, Any], image: str, **container: Any) -> dict[str, Any]:
    """The same, with this image and these fields in the container of pod node-0."""
    (one,) = (each for each in given["objects"]["Pod"] if each["metadata"]["name"] == "node-0")
    one["spec"]["containers"][0] |= {"image": image, **container}
    one["status"]["containerStatuses"][0]["image"] = image
    return given


def failing_script(image: str, script: str, *lines: str, **container: Any) -> dict[str, Any]:
    return with_container(failing_job(*lines), image, command=["sh", "-c"], args=[script], **container)


def with_other_objects(given: dict[str, Any], objects: Objects, logs: dict[str, tuple[str, ...]]) -> dict[str, Any]:
    return {"objects": merge(given["objects"], objects), "logs": {**given["logs"], **logs}}


def unsealed_vault(version: str) -> Objects:
    """Vault, unsealed and ready, behind its Service."""
    labels = {"app.kubernetes.io/name": "vault"}
    given = cluster_component(
        "vault", "vault", f"vault:{version}", "server", "-config=/vault/config/config.hcl", made=1500, **labels
    )
    (owner,) = given.pop("Deployment")
    given["Pod"][0]["metadata"] = make_metadata(
        "vault-0",
        "vault",
        1500,
        labels=labels,
        ownerReferences=[{"kind": "StatefulSet", "name": "vault", "controller": True}],
    )
    owner["metadata"]["creationTimestamp"] = time_ago(9000000)
    given["StatefulSet"] = [{**owner, "status": {"replicas": 1, "readyReplicas": 1}}]
    return {**given, **service_with_endpoint("vault", "vault", 8200, labels, ready=True)}


def node_with_info(**info: str) -> Objects:
    one = node()
    one["status"]["nodeInfo"] = {"operatingSystem": "linux", "architecture": "amd64", **info}
    return {"Node": [one]}


def normal_event(reason: str, message: str, about: str = "Pod/node-0") -> dict[str, Any]:
    return {**event(reason, message, about), "type": "Normal"}
