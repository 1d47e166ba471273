"""Pods that no node takes."""

from __future__ import annotations

from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.reported.builders import (
    cluster_component,
    component_with_replica_set,
    event,
    make_metadata,
    merge,
    node,
    node_with_info,
    pod,
    rejected_by_kubelet,
    running_pod,
    snapshot_of,
    time_ago,
    unscheduled,
    with_unready_set,
)
from tests.diagnosis.reported.fault import GITHUB, REAL_CONTROL_PLANE, Objects, RecordedFault, ReportedFault

_POD_OF_OTHER_SCHEDULER = pod(scheduled="")
_POD_OF_OTHER_SCHEDULER["spec"]["schedulerName"] = "stork"
_POD_OF_OTHER_SCHEDULER["status"] = {"phase": "Pending"}
_TOO_SMALL = "0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod."  # fmt: skip
_NOMINATED = {**event("Nominated", "Pod should schedule on: nodeclaim/default-uswest2aprod-vsvqs"), "type": "Normal"}


def _refused_by_fargate() -> Snapshot:
    """A pod that Fargate's scheduler does not take; it writes no condition."""
    found = pod()
    del found["spec"]["nodeName"]
    found["metadata"]["labels"] = {"app": "node", "eks.amazonaws.com/fargate-profile": "org"}
    found["spec"]["schedulerName"] = "fargate-scheduler"
    found["status"] = {"phase": "Pending"}
    return snapshot_of(
        Pod=[found],
        Event=[
            event(
                "FailedScheduling",
                "Pod not supported on Fargate: volumes not supported: data is of an unsupported volume Type",
                count=1,
            )
        ],
    )


def _replica_without_node() -> Objects:
    """Pod node-1 must not run beside node-0, and the cluster has one node."""
    said = (
        "0/1 nodes are available: 1 node(s) didn't match pod anti-affinity rules. preemption: "
        "0/1 nodes are available: 1 No preemption victims found for incoming pod."
    )
    second = pod(scheduled=said)
    second["metadata"] |= make_metadata("node-1")
    given = merge(running_pod(), {"Pod": [second], "Event": [event("FailedScheduling", said, "Pod/node-1")]})
    given["StatefulSet"][0]["spec"]["replicas"] = given["StatefulSet"][0]["status"]["replicas"] = 2
    rule = {"labelSelector": {"matchLabels": {"app": "node"}}, "topologyKey": "kubernetes.io/hostname"}
    for one in given["Pod"]:
        one["spec"]["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [rule]}}
    return given


def _without_branch_interfaces() -> Objects:
    """Pod node-0 has a security group. The nodes of its group have no interface left, and the others are tainted."""
    given = unscheduled(
        "0/4 nodes are available: 1 node(s) had taint {NodeType: backend}, that the pod didn't tolerate, 1 "
        "node(s) had taint {NodeType: frontend}, that the pod didn't tolerate, 2 Insufficient "
        "vpc.amazonaws.com/pod-eni."
    )
    one = {"vpc.amazonaws.com/pod-eni": "1"}
    given["Pod"][0]["spec"]["containers"][0]["resources"] = {"requests": one, "limits": one}
    others = [
        node({"key": "NodeType", "value": use, "effect": "NoSchedule"}, name=use) for use in ("backend", "frontend")
    ]
    return with_unready_set(given, {"Node": [node(), node(name="worker-2"), *others]})


_NODE = "Pod/node-0 StatefulSet/node"


def _spread_over_zones(message: str) -> Objects:
    """Pod node-0 must be spread over zones, and the only node has no zone."""
    given = unscheduled(message)
    spread = {"maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {"matchLabels": {"app": "node"}}}
    keys = ("kubernetes.io/hostname", "topology.kubernetes.io/zone")
    given["Pod"][0]["spec"]["topologySpreadConstraints"] = [{**spread, "topologyKey": key} for key in keys]
    worker = node()
    worker["metadata"]["labels"] = {"kubernetes.io/hostname": "worker-1"}
    return with_unready_set(given, {"Node": [worker]})


_GONE = "ip-10-1-56-237.ec2.internal"


def _pod_left_on_a_deleted_machine() -> Objects:
    given = unscheduled(
        "0/1 nodes are available: 1 Insufficient cpu. preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod.."
    )
    spec = given["Pod"][0]["spec"]
    spec["containers"][0]["resources"] = {"requests": {"cpu": "2", "memory": "4Gi"}}
    given["Pod"][0]["metadata"]["labels"]["tier"] = "ledger"
    spec["topologySpreadConstraints"] = [
        {
            "maxSkew": 1,
            "topologyKey": "topology.kubernetes.io/zone",
            "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": {"matchLabels": {"tier": "ledger"}},
        }
    ]
    left = running_pod()["Pod"][0]
    left["metadata"] = make_metadata(
        "explorer-7c9f-k2x8d",
        made=90000,
        labels={"app": "explorer", "tier": "ledger"},
        deletionTimestamp=time_ago(5000),
        deletionGracePeriodSeconds=0,
        finalizers=["example.test/cleanup"],
    )
    left["spec"]["nodeName"] = _GONE
    left["status"]["conditions"] = [
        {"type": "PodScheduled", "status": "True", "lastTransitionTime": time_ago(90000)},
        {"type": "Ready", "status": "False", "lastTransitionTime": time_ago(5300)},
    ]
    left["status"]["containerStatuses"][0]["state"] = {"running": {"startedAt": time_ago(89000)}}
    worker = node_with_info(kubeletVersion="v1.25.12-eks-8ccc7ba")
    worker["Node"][0]["metadata"]["labels"] = {"topology.kubernetes.io/zone": "us-east-1a"}
    worker["Node"][0]["status"]["allocatable"] = {"cpu": "1930m", "memory": "7244288Ki", "pods": "29"}
    return with_unready_set(
        given,
        {"Pod": [left]},
        worker,
        component_with_replica_set("karpenter", "karpenter", "public.ecr.aws/karpenter/controller:v0.30.0"),
    )


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "too-many-volumes-on-nodes",
        f"{GITHUB}aws/karpenter-provider-aws/issues/3647",
        r"as many volumes|max(?:imum)?.*volume",
        r"add nodes|more nodes",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    scheduled="0/5 nodes are available: 2 node(s) had untolerated taint {CriticalAddonsOnly: "
                    "true}, 3 node(s) exceed max volume count. preemption: 0/5 nodes are available: "
                    "2 Preemption is not helpful for scheduling, 3 No preemption victims found for incoming "
                    "pod."
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "nodes-never-initialized",
        f"{GITHUB}awslabs/amazon-eks-ami/issues/1446",
        r"cloud controller|not initiali[sz]ed|uninitialized",
        r"cloud.controller",
        "Pod/node-0 Node/worker-1",
        snapshot_of(
            Node=[
                node({"key": "node.cloudprovider.kubernetes.io/uninitialized", "value": "true", "effect": "NoSchedule"})
            ],
            Pod=[
                pod(
                    scheduled="0/1 nodes are available: 1 node(s) had untolerated taint(s). "
                    "no new claims to deallocate, preemption: 0/1 nodes are available: "
                    "1 Preemption is not helpful for scheduling."
                )
            ],
            Event=[],
        ),
        never=r"placement\.tolerations|taint node",
    ),
    ReportedFault(
        "kubelet-refuses-a-pod",
        f"{GITHUB}kubernetes/node-problem-detector/issues/274",
        r"read-only file system",
        r"worker-1|node",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    phase="Failed",
                    reason="UnexpectedAdmissionError",
                    message="Pod Update plugin resources failed due to failed to write checkpoint file "
                    '"kubelet_internal_checkpoint": open /var/lib/kubelet/device-plugins/.054640323: '
                    "read-only file system, which is unexpected.",
                    containerStatuses=[],
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "host-port-in-use",
        f"{GITHUB}redpanda-data/redpanda/issues/3651",
        r"port 30783|30783.*(?:in use|taken)",
        r"port",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedCreatePodSandBox",
                    "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to add hostport "
                    "mapping for sandbox k8s_node-0_org_702c952c_0(aac29b47): "
                    "cannot open hostport 30783 for pod k8s_node-0_org_702c952c_0_: listen tcp4 :30783: bind: "
                    "address already in use",
                )
            ],
        ),
    ),
    ReportedFault(
        "fargate-takes-no-volume",
        f"{GITHUB}freegroup/kube-s3/issues/14",
        r"Fargate.*volume",
        r"node group|nodes of EC2|Fargate profile",
        "Pod/node-0",
        _refused_by_fargate(),
    ),
    ReportedFault(
        "rejected-for-want-of-cpu",
        f"{GITHUB}kubernetes/kubernetes/issues/105523",
        r"(?:enough|free).*cpu|cpu.*(?:enough|short)",
        r"add nodes|requests|larger",
        "Pod/node-0 Node/worker-1",
        rejected_by_kubelet(
            "OutOfcpu",
            "Pod was rejected: Node didn't have enough resource: cpu, requested: 250, used: 2785, capacity: 3000",
        ),
    ),
    ReportedFault(
        "no-node-fits-the-spread",
        f"{GITHUB}kubernetes/kubernetes/issues/128832",
        r"spread",
        r"topologySpreadConstraints|maxSkew|ScheduleAnyway",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    scheduled="0/3 nodes are available: 3 node(s) didn't match pod topology spread constraints. "
                    "preemption: 0/3 nodes are available: 3 No preemption victims found for incoming pod."
                )
            ],
            Event=[],
        ),
        never=r"placement\.node_selector",
    ),
    RecordedFault(
        "scheduler-does-not-run",
        REAL_CONTROL_PLANE,
        r"scheduler stork is not running",
        r"start the scheduler stork|schedulerName",
        "Pod/node-0",
        merge({"Pod": [_POD_OF_OTHER_SCHEDULER]}),
    ),
    RecordedFault(
        "pod-behind-a-gate",
        f"{GITHUB}kubernetes-sigs/kueue/issues/9482",
        r"gate",
        r"gate|kueue|queue",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    {
                        **pod(),
                        "spec": {"schedulingGates": [{"name": "kueue.x-k8s.io/admission"}], "containers": []},
                        "status": {
                            "phase": "Pending",
                            "conditions": [
                                {
                                    "type": "PodScheduled",
                                    "status": "False",
                                    "reason": "SchedulingGated",
                                    "message": "Scheduling is blocked due to non-empty scheduling gates",
                                    "lastTransitionTime": time_ago(800),
                                }
                            ],
                        },
                    }
                ]
            }
        ),
    ),
    RecordedFault(
        "every-node-full",
        f"{GITHUB}kubernetes/kubernetes/issues/107194",
        r"pod limit|free pods|insufficient pods",
        r"nodes",
        "Pod/node-0",
        merge({"Pod": [pod(scheduled="0/5 nodes are available: 2 node(s) were unschedulable, 3 Insufficient pods.")]}),
    ),
    RecordedFault(
        "cluster-without-nodes",
        f"{GITHUB}rancher/rancher/issues/4587",
        r"no Kubernetes nodes",
        r"nodes?",
        "Pod/node-0",
        {**merge({"Pod": [pod(scheduled="no nodes available to schedule pods")]}), "Node": []},
    ),
    RecordedFault(
        "cloud-has-no-such-machines",
        f"{GITHUB}aws/karpenter-provider-aws/issues/5578",
        r"insufficient capacity|unavailable during launch",
        r"instance[- ]types?|zone|capacity",
        "Pod/node-0 Pod/karpenter-6d4b-1 Deployment/karpenter",
        merge(
            unscheduled(_TOO_SMALL, _NOMINATED),
            cluster_component("karpenter", "karpenter", "public.ecr.aws/karpenter/controller:v0.32.6"),
        ),
        {
            "karpenter/karpenter-6d4b-1/karpenter": (
                '{"level":"INFO","time":"2024-02-06T09:05:23.481Z","logger":"controller.provisioner","message":"created '
                'nodeclaim","commit":"1d7f91c","nodepool":"default-uswest2aprod","nodeclaim":"default-uswest2aprod-vsvqs","requests":{"cpu":"30","memory":"48Gi","pods":"3"}}',
                '{"level":"ERROR","time":"2024-02-06T09:05:23.566Z","logger":"controller.nodeclaim.lifecycle","message":"insufficient '
                "capacity, all requested instance types were unavailable during "
                'launch","commit":"1d7f91c","nodeclaim":"default-uswest2aprod-vsvqs"}',
            )
        },
    ),
    RecordedFault(
        "selected-nodes-without-memory",
        f"{GITHUB}kubernetes/kubernetes/issues/86942",
        r"memory",
        r"memory|selector|label",
        "Pod/node-0",
        merge(unscheduled("0/12 nodes are available: 3 Insufficient memory, 9 node(s) didn't match node selector.")),
    ),
    RecordedFault(
        "limit-of-new-nodes-reached",
        f"{GITHUB}aws/karpenter-provider-aws/issues/4698",
        r"exceed limits",
        r"limit",
        "Pod/node-0 Pod/karpenter-6d4b-1 Deployment/karpenter",
        merge(
            unscheduled(
                "0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes are available: 3 No preemption victims found for incoming pod."
            ),
            cluster_component("karpenter", "karpenter", "public.ecr.aws/karpenter/controller:v0.30.0"),
        ),
        {
            "karpenter/karpenter-6d4b-1/karpenter": (
                "2023-09-26T10:01:47.781Z\tERROR\tcontroller.provisioner\tscheduling/scheduler.go:190\tCould not "
                'schedule pod, all available instance types exceed limits for provisioner: "default"\t{"commit": '
                '"637a642", "pod": "org/node-0"}',
                "github.com/aws/karpenter-core/pkg/controllers/provisioning/scheduling.(*Scheduler).recordSchedulingResults",
                "\tgithub.com/aws/karpenter-core@v0.30.0/pkg/controllers/provisioning/scheduling/scheduler.go:190",
            )
        },
    ),
    RecordedFault(
        "replicas-may-not-share-the-only-node",
        f"{GITHUB}hashicorp/consul-helm/issues/493",
        r"anti-?affinity|same node",
        r"add (?:a |more )?node|anti-?affinity|fewer replicas",
        "Pod/node-1 StatefulSet/node",
        _replica_without_node(),
    ),
    RecordedFault(
        "no-branch-interface-left",
        f"{GITHUB}aws/amazon-vpc-resource-controller-k8s/issues/154",
        r"pod-eni|branch (?:network )?interface",
        r"add (?:a |another |more )?node|(?:more|larger) (?:node|instance)|instance type|security ?group",
        "Pod/node-0 StatefulSet/node",
        _without_branch_interfaces(),
    ),
    RecordedFault(
        "spread-over-zones-that-nodes-lack",
        f"{GITHUB}cozystack/cozystack/issues/3358",
        r"missing required label|(?:lacks?|without|no) .*label",
        r"\blabel|ScheduleAnyway|topologyKey|(?:remove|loosen|relax).*(?:spread|constraint)",
        _NODE,
        _spread_over_zones(
            "0/1 nodes are available: 1 node(s) didn't match pod topology spread constraints (missing required "
            "label). preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling."
        ),
    ),
    RecordedFault(
        "pod-on-a-deleted-machine-stops-karpenter",
        f"{GITHUB}aws/karpenter-provider-aws/issues/4661",
        r"topology counts|ip-10-1-56-237",
        r"finalizer|(?:delete|remove).*(?:left|terminating|explorer)|(?:upgrade|update|newer).*karpenter",
        f"{_NODE} Pod/karpenter-6d4b-1 Deployment/karpenter Pod/explorer-7c9f-k2x8d",
        _pod_left_on_a_deleted_machine(),
        {
            "karpenter/karpenter-6d4b-1/karpenter": tuple(
                line
                for second in (28, 38, 48)
                for line in (
                    f"2025-12-31T23:59:{second}.036Z\tERROR\tcontroller.provisioner\tcreating scheduler, tracking "
                    f'topology counts, getting node {_GONE}, Node "{_GONE}" not found\t{{"commit": "637a642"}}',
                    f"2025-12-31T23:59:{second + 2}.607Z\tDEBUG\tcontroller.provisioner\tdiscovered "
                    'subnets\t{"commit": "637a642", "subnets": ["subnet-0fe763ac94f35b2f0 (us-east-1a)"]}',
                )
            )
        },
        never=r"delete (?:pvc|pv|the claim|its claim|namespace)",
    ),
)
