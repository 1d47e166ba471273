"""The checks of a cluster refuse only what is certain to fail."""

import json

import pytest

from bevel_tui.diagnosis.preflight.facts import KINDS, ClusterFacts
from bevel_tui.diagnosis.preflight.ip_family import check_ip_family
from bevel_tui.diagnosis.preflight.load_balancer import EXCLUDED, check_load_balancer, has_private_addresses
from bevel_tui.diagnosis.preflight.storage import DEFAULT_CLASS, check_storage
from bevel_tui.records.steps import ObjectRef

GATEWAY = ObjectRef("v1", "Service", "gateway", "edge")
SERVICE_LB = "svccontroller.k3s.cattle.io"


def make_facts(provider="plain", groups=(), **objects):
    """Kinds that are not given are empty, and None is a forbidden one."""
    return ClusterFacts(({kind: [] for kind in KINDS} | objects).get, provider, frozenset(groups))


def node(name="a", address="10.1.0.1", annotations=None, labels=None, **spec):
    return {
        "metadata": {"name": name, "annotations": annotations or {}, "labels": labels or {}},
        "spec": spec,
        "status": {"addresses": [{"type": "InternalIP", "address": address}]},
    }


def server(distribution, *options):
    return node(annotations={f"{distribution}.io/node-args": json.dumps(["server", *options])})


def pod(name, on="a", labels=None, protocol="TCP"):
    ports = [{"hostPort": port, "protocol": protocol} for port in (80, 443)]
    owners = [{"kind": "DaemonSet", "name": name, "controller": True}]
    return {
        "metadata": {"name": f"{name}-x", "namespace": "kube-system", "labels": labels, "ownerReferences": owners},
        "spec": {"nodeName": on, "containers": [{"ports": ports}]},
    }


def publisher(namespace, name, on="a"):
    return pod(f"svclb-{name}", on, {f"{SERVICE_LB}/svcname": name, f"{SERVICE_LB}/svcnamespace": namespace})


def balancer(name, address):
    return {
        "metadata": {"name": name, "namespace": "kube-system"},
        "spec": {"type": "LoadBalancer", "ports": [{"port": 80}, {"port": 443}]},
        "status": {"loadBalancer": {"ingress": [{"ip": address}] if address else []}},
    }


K3S = {
    "Node": [server("k3s")],
    "Pod": [publisher("kube-system", "traefik")],
    "Service": [balancer("traefik", "10.1.0.1")],
}
NGINX = [pod("rke2-ingress-nginx-controller")]
POOL = {"IPAddressPool": [{"metadata": {"name": "lan"}}]}
SECOND = node("b", "10.1.0.2")
TAINTED = node("b", "10.1.0.2", taints=[{"key": "gpu", "effect": "NoSchedule"}])
LIMITED = node(labels={f"{SERVICE_LB}/enablelb": "true"})

BALANCERS = {
    "default k3s": (make_facts("k3s", **K3S), False, "error"),
    "a node is free": (make_facts("k3s", **K3S | {"Node": [server("k3s"), SECOND]}), True, None),
    "the free node is tainted": (make_facts("k3s", **K3S | {"Node": [server("k3s"), TAINTED]}), False, "error"),
    "the free node is excluded": (make_facts("k3s", **K3S | {"Node": [LIMITED, SECOND]}), False, "error"),
    "pods are forbidden": (make_facts("k3s", **K3S | {"Pod": None}), False, "warning"),
    "nodes are forbidden": (make_facts("k3s", **K3S | {"Node": None}), False, "warning"),
    "all is forbidden": (make_facts(**dict.fromkeys(KINDS)), None, None),
    "Cilium may assign one": (make_facts("k3s", ["cilium.io"], **K3S), False, "warning"),
    "another controller": (make_facts("k3s", **K3S | {"Service": [balancer("traefik", "10.9.9.9")]}), True, None),
    "no Traefik": (make_facts("k3s", Node=[server("k3s", "--disable", "traefik")]), True, None),
    "its own pods": (make_facts("k3s", Node=[server("k3s")], Pod=[publisher("edge", "gateway")]), True, None),
    "UDP": (make_facts("k3s", Node=[server("k3s")], Pod=[pod("quic", protocol="UDP")]), True, None),
    "no ServiceLB": (make_facts("k3s", Node=[server("k3s", "--disable=traefik,servicelb")]), False, "warning"),
    "RKE2 and ServiceLB": (make_facts(Node=[server("rke2", "--enable-servicelb", "true")], Pod=NGINX), False, "error"),
    "RKE2, ServiceLB off": (make_facts(Node=[server("rke2", "--enable-servicelb", "false")], Pod=NGINX), False, "warning"),
    "RKE2 and MetalLB": (make_facts(groups=["metallb.io"], Node=[server("rke2")], Pod=NGINX, **POOL), True, None),
    "MetalLB without a pool": (make_facts(groups=["metallb.io"], Node=[node()]), False, "warning"),
    "pools are forbidden": (make_facts(groups=["metallb.io"], Node=[node()], IPAddressPool=None), True, None),
    "no node for MetalLB": (make_facts(groups=["metallb.io"], Node=[node(labels={EXCLUDED: ""})], **POOL), False, "warning"),
    "kubeadm": (make_facts(Node=[node()]), False, "warning"),
    "only a pending Service": (make_facts(Node=[node()], Service=[balancer("web", "")]), False, "warning"),
    "kube-vip": (make_facts(Node=[node()], Pod=[pod("kube-vip-ds")]), True, None),
    "another cloud": (make_facts(Node=[node(providerID="hcloud://1")]), None, None),
    "EKS": (make_facts("EKS"), True, None),
    "minikube": (make_facts("minikube"), False, "warning"),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "is_available", "severity"), BALANCERS.values(), ids=BALANCERS)
def test_load_balancers(facts, is_available, severity):
    support = check_load_balancer(facts, (80, 443), GATEWAY)
    assert (support.is_available, support.problem and support.problem.severity) == (is_available, severity)


def test_other_ports_do_not_conflict():
    assert check_load_balancer(make_facts("k3s", **K3S), [15010]).problem is None


def test_a_conflict_names_the_holder_and_both_remedies():
    problem = check_load_balancer(make_facts("k3s", **K3S)).problem
    assert problem.cause == (
        "Service kube-system/traefik uses ports 80, 443 on every Kubernetes node, so ServiceLB cannot publish the gateway"
    )
    assert problem.remedy == (
        "If nothing needs Traefik, start k3s with `--disable traefik`. Otherwise, set `gateway_service: NodePort` and "
        "`gateway_address: ADDRESS` for this cluster in the preset, and forward the ports that `bevel-tui plan` lists."
    )


def test_private_addresses_suggest_nat_only_outside_of_clouds():
    assert has_private_addresses(make_facts(Node=[node()]))
    assert not has_private_addresses(make_facts(Node=[node()], Service=[balancer("web", "203.0.113.9")]))
    assert not has_private_addresses(make_facts("GKE", Node=[node()]))


def storage_class(provisioner, name="disk", is_default=True):
    annotations = {DEFAULT_CLASS: str(is_default).lower()}
    return {"metadata": {"name": name, "annotations": annotations}, "provisioner": provisioner}


def volume(phase):
    return {"spec": {"storageClassName": "disk"}, "status": {"phase": phase}}


def provisioner(ready):
    template = {"spec": {"containers": [{"image": "rancher/local-path-provisioner:v1"}]}}
    return {"metadata": {"name": "storage"}, "spec": {"template": template}, "status": {"readyReplicas": ready}}


STATIC = [storage_class("kubernetes.io/no-provisioner")]
LOCAL_PATH = [storage_class("rancher.io/local-path")]
LONGHORN = [storage_class("driver.longhorn.io")]
WITH_DRIVER = node(annotations={"csi.volume.kubernetes.io/nodeid": '{"driver.longhorn.io":"a"}'})
MISSING, SUSPECT_ERROR_COUNT = ("PVC-NOSC", "error"), ("PVC-PROV", "warning")

STORAGE = {
    "no class": ({}, MISSING),
    "no default": ({"StorageClass": [storage_class("example.com/disk", is_default=False)]}, MISSING),
    "classes are forbidden": ({"StorageClass": None}, None),
    "unknown provisioner": ({"StorageClass": [storage_class("example.com/disk")], "Node": [node()]}, None),
    "too few volumes": (
        {"StorageClass": STATIC, "PersistentVolume": [volume("Available"), volume("Bound")]},
        SUSPECT_ERROR_COUNT,
    ),
    "enough volumes": ({"StorageClass": STATIC, "PersistentVolume": [volume("Available")] * 2}, None),
    "volumes are forbidden": ({"StorageClass": STATIC, "PersistentVolume": None}, None),
    "provisioner is down": (
        {"StorageClass": LOCAL_PATH, "Deployment": [provisioner(0)], "Node": [node()]},
        SUSPECT_ERROR_COUNT,
    ),
    "provisioner waits for a node": ({"StorageClass": LOCAL_PATH, "Deployment": [provisioner(0)]}, None),
    "provisioner runs": ({"StorageClass": LOCAL_PATH, "Deployment": [provisioner(1)]}, None),
    "no CSI driver": ({"StorageClass": LONGHORN, "Node": [node()]}, SUSPECT_ERROR_COUNT),
    "CSI driver": ({"StorageClass": LONGHORN, "Node": [node(), WITH_DRIVER]}, None),
    "EKS without its add-on": (
        {"StorageClass": [storage_class("kubernetes.io/aws-ebs")], "Node": [node()]},
        SUSPECT_ERROR_COUNT,
    ),
    "no nodes yet": ({"StorageClass": LONGHORN}, None),
}


@pytest.mark.parametrize(("objects", "expected"), STORAGE.values(), ids=STORAGE)
def test_storage(objects, expected):
    problem = check_storage(make_facts(**objects), claims=2)
    assert (problem and (problem.code, problem.severity)) == expected


def test_eks_auto_mode_is_not_sent_to_gp2():
    nodes = [node(labels={"eks.amazonaws.com/compute-type": "auto"})]
    problem = check_storage(make_facts(Node=nodes, StorageClass=[storage_class("kubernetes.io/aws-ebs", "gp2")]))
    assert problem.remedy == (
        "Create a StorageClass with the provisioner ebs.csi.eks.amazonaws.com, and set `clusters[].storage.class` to its name."
    )


@pytest.mark.parametrize(
    ("nodes", "is_ipv6_only"),
    [
        ([node(podCIDRs=["fd00:1::/64"])], True),
        ([node(address="fd00::1")], True),
        ([node(address="fd00::1", podCIDRs=["fd00:1::/64", "10.42.0.0/24"])], False),
        ([node()], False),
        (None, False),
    ],
)
def test_ipv6_only_clusters(nodes, is_ipv6_only):
    assert (check_ip_family(make_facts(Node=nodes)) is not None) == is_ipv6_only
