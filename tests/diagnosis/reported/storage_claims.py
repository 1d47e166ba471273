"""Claims that get no volume, or none that their pod can use."""

from __future__ import annotations

from typing import Any

from tests.diagnosis.reported.builders import (
    PENDING_GATEWAY,
    SET_WITH_CLAIM,
    cluster_component,
    component_with_replica_set,
    crashing_agent,
    event,
    make_metadata,
    merge,
    node,
    pending_claim,
    pod,
    snapshot_of,
    time_ago,
    unprovisioned_by_ceph,
    with_claim,
    with_unready_set,
)
from tests.diagnosis.reported.fault import GITHUB, REAL_CONTROL_PLANE, Objects, RecordedFault, ReportedFault

_EBS_CLAIM = {
    "metadata": make_metadata("data-node-0"),
    "spec": {"storageClassName": "ebs-sc"},
    "status": {"phase": "Pending"},
}
_EBS_CLASS = {"metadata": make_metadata("ebs-sc", None), "provisioner": "ebs.csi.aws.com"}
_NODE_ELSEWHERE = node(name="worker-1")
_NODE_ELSEWHERE["metadata"]["labels"] = {"csi.hetzner.cloud/location": "nbg1"}
_POD_FAR_FROM_VOLUME = pod(
    scheduled="0/1 nodes are available: 1 node(s) had volume node affinity conflict. preemption: "
    "0/1 nodes are available: 1 Preemption is not helpful for scheduling."
)
_POD_FAR_FROM_VOLUME["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data-node-0"}}]
_AFFINITY = {
    "required": {
        "nodeSelectorTerms": [
            {"matchExpressions": [{"key": "csi.hetzner.cloud/location", "operator": "In", "values": ["fsn1"]}]}
        ]
    }
}
_GP2_CLAIM = {
    "metadata": make_metadata("data-node-0"),
    "spec": {"storageClassName": "gp2"},
    "status": {"phase": "Pending"},
}
_RESIZING_CLAIM = {
    "metadata": make_metadata("data-node-0"),
    "spec": {"storageClassName": "gp2", "resources": {"requests": {"storage": "20Gi"}}},
    "status": {"phase": "Bound", "capacity": {"storage": "10Gi"}, "conditions": [{"type": "Resizing", "status": "True"}]},
}  # fmt: skip
_UNBOUND_CLAIM = {
    "metadata": make_metadata("data-node-0"),
    "spec": {"storageClassName": "local", "volumeName": "pv-test", "resources": {"requests": {"storage": "2Gi"}}},
    "status": {"phase": "Pending"},
}
_RELEASED_VOLUME = {
    "metadata": make_metadata("pv-test", None),
    "spec": {
        "storageClassName": "local", "persistentVolumeReclaimPolicy": "Retain", "capacity": {"storage": "2Gi"},
        "claimRef": {"kind": "PersistentVolumeClaim", "namespace": "org", "name": "data-node-0", "uid": "an-earlier-one"},
    },
    "status": {"phase": "Released"},
}  # fmt: skip
_UNBOUND = (
    "0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. preemption: "
    "0/1 nodes are available: 1 Preemption is not helpful for scheduling."
)


def _unprovisioned(driver: str, message: str) -> Objects:
    """A claim whose driver runs and answers with an error."""
    return merge(
        {
            "Pod": [pod(scheduled="0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.")],
            "PersistentVolumeClaim": [{"metadata": make_metadata("data-node-0"), "spec": {"storageClassName": "standard"}, "status": {"phase": "Pending"}}],
            "StorageClass": [{"metadata": make_metadata("standard", None), "provisioner": driver, "volumeBindingMode": "Immediate"}],
            "Event": [event("ProvisioningFailed", f'failed to provision volume with StorageClass "standard": {message}', "PersistentVolumeClaim/data-node-0")],
        },
        cluster_component("csi-controller", "kube-system", "registry.k8s.io/sig-storage/csi-provisioner:v5.0.1"),
    )  # fmt: skip


def _claim_of(size: str, driver: str, message: str) -> dict[str, list[dict[str, Any]]]:
    """A claim for a volume of this size, which the driver refuses."""
    given = _unprovisioned(driver, message)
    given["PersistentVolumeClaim"][0]["spec"]["resources"] = {"requests": {"storage": size}}
    return given


_VOLUME = "pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c"
_SETUP_POD = f"helper-pod-create-{_VOLUME}"
_SETUP_TIMEOUT = f'failed to provision volume with StorageClass "local-path": failed to create volume {_VOLUME}: create process timeout after 120 seconds'


def _failed_volume_setup() -> Objects:
    """The pod that should create the folder of a volume has failed. It has no owner."""
    given = pending_claim("local-path", "rancher.io/local-path", "ReadWriteOnce")
    given["StorageClass"][0]["volumeBindingMode"] = "WaitForFirstConsumer"
    given["PersistentVolumeClaim"][0]["metadata"]["annotations"]["volume.kubernetes.io/selected-node"] = "worker-1"
    unbound = 'running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded'
    given["Pod"][0]["status"]["conditions"][0] |= {"reason": "SchedulerError", "message": unbound}
    given["Event"][0] = event("FailedScheduling", unbound, count=1)
    container = {"name": "helper-pod", "image": "busybox"}
    entry = {**container, "ready": False, "restartCount": 0, "state": {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": time_ago(5)}}}  # fmt: skip
    return with_unready_set(
        given,
        component_with_replica_set(
            "local-path-provisioner", "local-path-storage", "rancher/local-path-provisioner:v0.0.24"
        ),
        {
            "Pod": [
                {
                    "metadata": make_metadata(_SETUP_POD, "local-path-storage", 8),
                    "spec": {"containers": [container], "nodeName": "worker-1", "restartPolicy": "Never"},
                    "status": {"phase": "Failed", "containerStatuses": [entry]},
                }
            ],
            "Event": [event("ProvisioningFailed", _SETUP_TIMEOUT, "PersistentVolumeClaim/data-node-0", count=5)],
        },
    )


def _pod_with_node_name(message: str) -> Objects:
    given = pending_claim("local-path", "rancher.io/local-path", "ReadWriteOnce")
    given["StorageClass"][0]["volumeBindingMode"] = "WaitForFirstConsumer"
    waiting = event(
        "WaitForFirstConsumer",
        "waiting for first consumer to be created before binding",
        "PersistentVolumeClaim/data-node-0",
    )
    return with_unready_set(
        given | {"Pod": [with_claim(pod())], "Event": [waiting | {"type": "Normal"}, event("FailedMount", message)]}
    )


def _refused_access_point(error: str) -> Objects:
    given = pending_claim("efs", "efs.csi.aws.com", "ReadWriteOnce")
    given["StorageClass"][0]["parameters"] = {
        "basePath": "/",
        "directoryPerms": "700",
        "fileSystemId": "fs-0ea8cf39",
        "provisioningMode": "efs-ap",
    }
    failed = (
        'failed to provision volume with StorageClass "efs": rpc error: '
        "code = Internal desc = Failed to create Access point in File System fs-0ea8cf39 : "
        f"Failed to create access point: {error}"
    )
    return with_unready_set(
        given,
        component_with_replica_set("efs-csi-controller", "kube-system", "amazon/aws-efs-csi-driver:v1.5.8"),
        {"Event": [event("ProvisioningFailed", failed, "PersistentVolumeClaim/data-node-0")]},
    )


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "driver-may-not-create-volumes",
        f"{GITHUB}kubernetes-sigs/aws-ebs-csi-driver/issues/963",
        r"not authori[sz]ed|may not|lacks",
        r"role|policy|rights?",
        "PersistentVolumeClaim/data-node-0",
        snapshot_of(
            PersistentVolumeClaim=[_EBS_CLAIM],
            StorageClass=[_EBS_CLASS],
            Event=[
                event(
                    "ProvisioningFailed",
                    'failed to provision volume with StorageClass "ebs-sc": rpc error: '
                    'code = Internal desc = Could not create volume "pvc-xyz": could not create volume in EC2: '
                    "UnauthorizedOperation: You are not authorized to perform this operation.",
                    "PersistentVolumeClaim/data-node-0",
                )
            ],
        ),
    ),
    ReportedFault(
        "volume-does-not-grow",
        f"{GITHUB}longhorn/longhorn/issues/2749",
        r"(?:attached|enlarge|resize|expan)",
        r"workload|pod|detach|driver",
        "PersistentVolumeClaim/data-node-0",
        snapshot_of(
            PersistentVolumeClaim=[_RESIZING_CLAIM],
            StorageClass=[{"metadata": make_metadata("gp2", None), "provisioner": "driver.longhorn.io"}],
            Event=[
                event(
                    "VolumeResizeFailed",
                    "resize volume pvc-68e713ee-2a1d-488a-a146-2dbbbe8b24ab failed: rpc error: "
                    "code = FailedPrecondition desc = Invalid volume state attached for expansion",
                    "PersistentVolumeClaim/data-node-0",
                )
            ],
        ),
    ),
    ReportedFault(
        "storage-driver-not-installed",
        f"{GITHUB}awslabs/cdk-eks-blueprints/issues/561",
        r"ebs\.csi\.aws\.com",
        r"install.*driver|driver.*(?:install|run)",
        "PersistentVolumeClaim/data-node-0",
        snapshot_of(
            PersistentVolumeClaim=[_GP2_CLAIM],
            StorageClass=[{"metadata": make_metadata("gp2", None), "provisioner": "kubernetes.io/aws-ebs"}],
            Event=[
                {
                    **event(
                        "ExternalProvisioning",
                        'waiting for a volume to be created, either by external provisioner "ebs.csi.aws.com" or manually created by system administrator',
                        "PersistentVolumeClaim/data-node-0",
                        count=2222,
                    ),
                    "type": "Normal",
                }
            ],
        ),
    ),
    ReportedFault(
        "claim-deleted-under-a-pod",
        f"{GITHUB}kubernetes/kubernetes/issues/89910",
        r"claim data-node-0.*(?:does not exist|deleted|gone)",
        r"delete pod node-0",
        "Pod/node-0",
        snapshot_of(
            StatefulSet=[SET_WITH_CLAIM],
            PersistentVolumeClaim=[],
            Event=[],
            Pod=[
                with_claim(
                    pod(
                        scheduled='0/3 nodes are available: persistentvolumeclaim "data-node-0" not found. '
                        "no new claims to deallocate, preemption: 0/3 nodes are available: "
                        "3 Preemption is not helpful for scheduling."
                    )
                )
            ],
        ),
    ),
    ReportedFault(
        "volume-kept-for-an-earlier-claim",
        f"{GITHUB}kubernetes/kubernetes/issues/91847",
        r"pv-test.*earlier claim|earlier claim.*pv-test",
        r"claimRef",
        "PersistentVolumeClaim/data-node-0 PersistentVolume/pv-test",
        snapshot_of(
            PersistentVolumeClaim=[_UNBOUND_CLAIM],
            PersistentVolume=[_RELEASED_VOLUME],
            StorageClass=[{"metadata": make_metadata("local", None), "provisioner": "kubernetes.io/no-provisioner"}],
            Event=[
                event(
                    "FailedBinding",
                    'volume "pv-test" already bound to a different claim.',
                    "PersistentVolumeClaim/data-node-0",
                )
            ],
            Pod=[
                with_claim(
                    pod(
                        scheduled="0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims. "
                        "preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling."
                    )
                )
            ],
        ),
    ),
    RecordedFault(
        "disk-quota-of-a-region",
        REAL_CONTROL_PLANE,
        r"SSD_TOTAL_GB.*us-west1",
        r"raise quota SSD_TOTAL_GB",
        "PersistentVolumeClaim/data-node-0",
        unprovisioned_by_ceph(
            "googleapi: Error 403: Quota 'SSD_TOTAL_GB' exceeded. Limit: 500.0 in region us-west1., quotaExceeded"
        ),
    ),
    RecordedFault(
        "storage-driver-finds-no-socket",
        f"{GITHUB}hetznercloud/csi-driver/issues/742",
        r"hcloud-csi-controller",
        r"hcloud-csi-controller|driver",
        "Deployment/hcloud-csi-controller Pod/hcloud-csi-controller-6d4b-1 PersistentVolumeClaim/data-node-0",
        merge(
            cluster_component(
                "hcloud-csi-controller",
                "kube-system",
                "docker.io/hetznercloud/hcloud-csi-driver:v2.9.0",
                "-controller",
                fails=True,
            ),
            {
                "PersistentVolumeClaim": [
                    {
                        "metadata": make_metadata("data-node-0"),
                        "spec": {"storageClassName": "hcloud-volumes"},
                        "status": {"phase": "Pending"},
                    }
                ],
                "StorageClass": [
                    {
                        "metadata": make_metadata("hcloud-volumes", None),
                        "provisioner": "csi.hetzner.cloud",
                        "volumeBindingMode": "WaitForFirstConsumer",
                    }
                ],
                "Pod": [
                    pod(scheduled='running PreBind plugin "VolumeBinding": binding volumes: context deadline exceeded')
                ],
                "Event": [
                    {
                        **event(
                            "ExternalProvisioning",
                            "Waiting for a volume to be created either by the external provisioner "
                            "'csi.hetzner.cloud' or manually by the system administrator. "
                            "If volume creation is delayed, please verify that the provisioner is running and "
                            "correctly registered.",
                            "PersistentVolumeClaim/data-node-0",
                        ),
                        "type": "Normal",
                    }
                ],
            },
        ),
        {
            "kube-system/hcloud-csi-controller-6d4b-1/hcloud-csi-controller": (
                "W1007 18:45:49.818479       1 connection.go:173] Still connecting to unix:///run/csi/socket",
                'E1007 18:21:31.028816       1 main.go:149] "Failed to connect to the CSI driver" err="context deadline exceeded" csiAddress="/run/csi/socket"',
            )
        },
    ),
    RecordedFault(
        "storage-pool-lacks-a-function",
        f"{GITHUB}rook/rook/issues/7188",
        r"Operation not supported",
        r"driver|storage|has no known fix",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph("rpc error: code = Internal desc = rados: ret=-95, Operation not supported"),
        never=r"delete|quota",
    ),
    RecordedFault(
        "storage-does-not-answer",
        f"{GITHUB}rook/rook/issues/10504",
        r"DeadlineExceeded|deadline exceeded|not (?:answer|reply|respond)|no answer|in time",
        r"driver|storage|provisioner",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph("rpc error: code = DeadlineExceeded desc = context deadline exceeded"),
        never=r"delete|quota",
    ),
    RecordedFault(
        "storage-class-missing",
        f"{GITHUB}longhorn/longhorn/issues/2000",
        r"longhorn",
        r"StorageClass|storage class|driver|install",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        merge(
            {
                "Pod": [pod(scheduled="0/5 nodes are available: 5 pod has unbound immediate PersistentVolumeClaims.")],
                "PersistentVolumeClaim": [
                    {
                        "metadata": make_metadata("data-node-0"),
                        "spec": {"storageClassName": "longhorn"},
                        "status": {"phase": "Pending"},
                    }
                ],
                "StorageClass": [],
                "Event": [
                    event(
                        "ProvisioningFailed",
                        'storageclass.storage.k8s.io "longhorn" not found',
                        "PersistentVolumeClaim/data-node-0",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "storage-class-with-a-colon-too-many",
        f"{GITHUB}ctrox/csi-s3/issues/50",
        r"unknown parameter key",
        r"StorageClass rook-ceph-block|parameters? (?:of|in) (?:the )?StorageClass",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "failed to strip CSI Parameters of prefixed keys: found unknown parameter key "
            '"csi.storage.k8s.io/provisioner-secret-name:" with reserved namespace csi.storage.k8s.io/'
        ),
        never=r"take the option out of the chart|create, install",
    ),
    RecordedFault(
        "storage-connection-breaks",
        f"{GITHUB}kubernetes-sigs/azurefile-csi-driver/issues/1845",
        r"error reading from server|gets no response",
        r"driver|storage",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph("rpc error: code = Unavailable desc = error reading from server: EOF"),
        never=r"quota|delete",
    ),
    RecordedFault(
        "driver-asks-for-a-removed-api",
        f"{GITHUB}kubernetes-sigs/vsphere-csi-driver/issues/1479",
        r"CSINodes: the server could not find",
        r"version",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "error generating accessibility requirements: error listing CSINodes: the server could not find the requested resource"
        ),
        never=r"allowedTopologies",
    ),
    RecordedFault(
        "driver-knows-no-machines",
        f"{GITHUB}kubernetes-sigs/vsphere-csi-driver/issues/548",
        r"Empty List of Node VMs",
        r"provider ?ID|cloud (?:controller|provider)|has no known fix",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "rpc error: code = Internal desc = failed to get shared datastores in kubernetes cluster. Error: Empty List of Node VMs returned from nodeManager"
        ),
    ),
    RecordedFault(
        "earlier-request-to-the-storage-hangs",
        f"{GITHUB}ceph/ceph-csi/issues/4009",
        r"operation with the given Volume ID .* already exists",
        r"storage system|monitors?|answer",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "rpc error: code = Aborted desc = an operation with the given Volume ID pvc-4383ea14-8575-46cd-921d-1005c6f07611 already exists"
        ),
        never=r"rename|remove one",
    ),
    RecordedFault(
        "volume-in-another-location",
        f"{GITHUB}hetznercloud/csi-driver/issues/1059",
        r"fsn1",
        r"fsn1",
        "Pod/node-0",
        merge(
            {
                "Pod": [_POD_FAR_FROM_VOLUME],
                "Node": [_NODE_ELSEWHERE],
                "PersistentVolumeClaim": [
                    {
                        "metadata": make_metadata("data-node-0"),
                        "spec": {"storageClassName": "hcloud-volumes", "volumeName": "pvc-1"},
                        "status": {"phase": "Bound"},
                    }
                ],
                "PersistentVolume": [
                    {
                        "metadata": make_metadata("pvc-1", None),
                        "spec": {"claimRef": {"namespace": "org", "name": "data-node-0"}, "nodeAffinity": _AFFINITY},
                        "status": {"phase": "Bound"},
                    }
                ],
                "StorageClass": [
                    {"metadata": make_metadata("hcloud-volumes", None), "provisioner": "csi.hetzner.cloud"}
                ],
            }
        ),
    ),
    RecordedFault(
        "driver-does-not-reach-its-server",
        f"{GITHUB}openebs/openebs/issues/2780",
        r"10\.110\.46\.96:5656",
        r"storage system",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "Get http://10.110.46.96:5656/latest/volumes/pvc-ef7a6697: dial tcp 10.110.46.96:5656: i/o timeout"
        ),
    ),
    RecordedFault(
        "nodes-without-room-for-the-volume",
        f"{GITHUB}topolvm/topolvm/issues/235",
        r"topolvm\.cybozu\.com/capacity",
        r"Add nodes",
        "Pod/node-0",
        merge({"Pod": [pod(scheduled="0/6 nodes are available: 6 Insufficient topolvm.cybozu.com/capacity.")]}),
    ),
    RecordedFault(
        "volume-bound-to-another-node",
        f"{GITHUB}intel/pmem-csi/issues/92",
        r"cannot be published on requested node",
        r"has no known fix",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedAttachVolume",
                        'AttachVolume.Attach failed for volume "pvc-bc6f6cb9" : rpc error: '
                        "code = FailedPrecondition desc = Volume cannot be published on requested node host-2",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "too-few-nodes-for-the-copies",
        f"{GITHUB}piraeusdatastore/piraeus-operator/issues/440",
        r"Not enough available nodes",
        r"nodes?|replica|copies|pool",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "rpc error: code = Internal desc = CreateVolume failed for pvc-de4e2543: rpc error: "
            "code = ResourceExhausted desc = failed to enough replicas on requisite nodes: Message: "
            "'Not enough available nodes'; Details: 'Not enough nodes fulfilling the following auto-place "
            "criteria: * has a deployed storage pool named TransactionList [local-disk] * the storage pools have "
            "to have at least '10485760' free space'"
        ),
    ),
    RecordedFault(
        "no-drive-on-the-chosen-node",
        f"{GITHUB}minio/directpv/issues/691",
        r"no drive found for requested topology",
        r"has no known fix",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "rpc error: code = ResourceExhausted desc = no drive found for requested topology; requested "
            "node(s): fir.hq.example.com; requested size: 241591910400 bytes"
        ),
    ),
    RecordedFault(
        "zone-of-the-cloud-is-full",
        f"{GITHUB}kubernetes-sigs/gcp-compute-persistent-disk-csi-driver/issues/1837",
        r"ZONE_RESOURCE_POOL_EXHAUSTED",
        r"zone|later|capacity|quota|limit",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "rpc error: code = Unavailable desc = CreateVolume failed: "
            "operation operation-17271 failed (ZONE_RESOURCE_POOL_EXHAUSTED): "
            "The zone 'projects/example/zones/europe-west4-c' does not have enough resources available to "
            "fulfill the request."
        ),
    ),
    RecordedFault(
        "class-without-zones",
        f"{GITHUB}kubernetes/kubernetes/issues/68043",
        r"cannot determine zones",
        r"has no known fix",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph("cannot determine zones to provision volume in"),
    ),
    RecordedFault(
        "copy-of-a-volume-in-another-zone",
        f"{GITHUB}kubernetes-sigs/azuredisk-csi-driver/issues/571",
        r"different availability zone",
        r"has no known fix",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph(
            "rpc error: code = Unknown desc = Retriable: false, RetryAfter: 0s, HTTPStatusCode: 400, RawError: "
            '{ "error": { "code": "InvalidParameter", "message": "The resource \'pvc-80a6b8d2\' in an '
            "availability zone cannot be copied from the source '/subscriptions/x/disks/pvc-6f9d7a67' in a "
            'different availability zone.", "target": "sourceResourceId" } }'
        ),
    ),
    RecordedFault(
        "driver-without-its-configuration",
        f"{GITHUB}equinixmetal-archive/csi-packet/issues/15",
        r"controller not configured",
        r"configur|credential|secret|driver",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        _unprovisioned("net.packet.csi", "rpc error: code = Internal desc = controller not configured"),
    ),
    RecordedFault(
        "volume-group-without-room",
        f"{GITHUB}aleofreddi/csi-sanlock-lvm/issues/38",
        r"insufficient free space",
        r"space|smaller|extend|larger|capacity|free",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        _unprovisioned(
            "csi-sanlock-lvm.csi.vleo.net",
            "rpc error: code = Internal desc = failed to create volume "
            "csl-v-3C+7ur310_Iusl8KjI4B4Um9+HCv4y_xffD3cwY7BNA@vg_ssd: rpc error: "
            "code = OutOfRange desc = insufficient free space",
        ),
    ),
    RecordedFault(
        "cloud-does-not-answer-in-time",
        f"{GITHUB}jupyterhub/helm-chart/issues/111",
        r"loadbalancer\.eu\.ovhapis\.com",
        r"loadbalancer\.eu\.ovhapis\.com|cloud|provider",
        "Service/gateway",
        merge(
            {
                "Service": [PENDING_GATEWAY],
                "Event": [
                    event(
                        "SyncLoadBalancerFailed",
                        "Error syncing load balancer: failed to ensure load balancer: "
                        "error waiting for load balancer to be deployed Get "
                        "https://loadbalancer.eu.ovhapis.com/1.0/cloud/project/454c02d9087c4e1695f522524a5dda60/loadbalancer: "
                        "context deadline exceeded",
                        "Service/gateway",
                    )
                ],
            }
        ),
        never=r"metallb",
    ),
    RecordedFault(
        "claim-with-a-selector",
        f"{GITHUB}helm/helm/issues/1911",
        r"claim\.Spec\.Selector|selector",
        r"selector",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        _unprovisioned("kubernetes.io/aws-ebs", "claim.Spec.Selector is not supported for dynamic provisioning on AWS"),
    ),
    RecordedFault(
        "claim-below-the-smallest-size",
        f"{GITHUB}gluster/gluster-csi-driver/issues/103",
        r"Minimum size|20971520",
        r"20971520|20 ?Mi|larger|at least|raise|size|has no known fix",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        _claim_of(
            "10Mi",
            "org.gluster.glusterfs",
            "rpc error: code = Internal desc = failed to create volume: invalid Volume Size, Minimum size required is 20971520",
        ),
        never=r"--force",
    ),
    RecordedFault(
        "storage-of-a-cloud-that-is-not-set-up",
        f"{GITHUB}kelseyhightower/kubernetes-the-hard-way/issues/349",
        r"GCECloudProvider",
        r"cloud[- ]provider",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        merge(
            {
                "Pod": [pod(scheduled="pod has unbound immediate PersistentVolumeClaims")],
                "PersistentVolumeClaim": [
                    {
                        "metadata": make_metadata("data-node-0"),
                        "spec": {"storageClassName": "default", "resources": {"requests": {"storage": "10Gi"}}},
                        "status": {"phase": "Pending"},
                    }
                ],
                "StorageClass": [
                    {
                        "metadata": make_metadata("default", None),
                        "provisioner": "kubernetes.io/gce-pd",
                        "volumeBindingMode": "Immediate",
                    }
                ],
                "Event": [
                    event(
                        "ProvisioningFailed",
                        'Failed to provision volume with StorageClass "default": Failed to get GCE GCECloudProvider with error <nil>',
                        "PersistentVolumeClaim/data-node-0",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "no-storage-class-is-the-default",
        f"{GITHUB}rancher/local-path-provisioner/issues/35",
        r"default|no storage ?class",
        r"default|storageClassName|local-path",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        with_unready_set(
            component_with_replica_set(
                "local-path-provisioner", "kube-system", "rancher/local-path-provisioner:v0.0.30"
            ),
            {
                "Pod": [with_claim(pod(scheduled=_UNBOUND))],
                "PersistentVolumeClaim": [
                    {
                        "metadata": make_metadata("data-node-0"),
                        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Gi"}}},
                        "status": {"phase": "Pending"},
                    }
                ],
                "StorageClass": [
                    {
                        "metadata": make_metadata("local-path", None),
                        "provisioner": "cluster.local/local-path-provisioner",
                        "volumeBindingMode": "WaitForFirstConsumer",
                    }
                ],
                "Event": [
                    event("FailedScheduling", _UNBOUND),
                    {
                        **event(
                            "FailedBinding",
                            "no persistent volumes available for this claim and no storage class is set",
                            "PersistentVolumeClaim/data-node-0",
                        ),
                        "type": "Normal",
                    },
                ],
            },
        ),
    ),
    RecordedFault(
        "claim-with-an-unsupported-access-mode",
        f"{GITHUB}hetznercloud/csi-driver/issues/145",
        r"ReadWriteMany|access ?mode|capability at index 0",
        r"ReadWriteOnce|access ?mode",
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        with_unready_set(
            pending_claim("hcloud-volumes", "csi.hetzner.cloud", "ReadWriteMany"),
            component_with_replica_set("hcloud-csi-controller", "kube-system", "hetznercloud/hcloud-csi-driver:1.4.0"),
            {
                "CSIDriver": [{"metadata": make_metadata("csi.hetzner.cloud", None)}],
                "Event": [
                    event(
                        "ProvisioningFailed",
                        'failed to provision volume with StorageClass "hcloud-volumes": rpc error: '
                        "code = InvalidArgument desc = capability at index 0 is not supported",
                        "PersistentVolumeClaim/data-node-0",
                    )
                ],
            },
        ),
    ),
    RecordedFault(
        "storage-manager-without-iscsi",
        f"{GITHUB}longhorn/longhorn/issues/6504",
        r"iscsi",
        r"iscsi",
        "Pod/longhorn-manager-x7k2p DaemonSet/longhorn-manager PersistentVolumeClaim/data-node-0",
        with_unready_set(
            pending_claim("longhorn", "driver.longhorn.io", "ReadWriteOnce"),
            crashing_agent("longhorn-manager", "longhorn-system", "longhornio/longhorn-manager:v1.5.1"),
        ),
        {
            "longhorn-system/longhorn-manager-x7k2p/longhorn-manager": (
                'time="2025-12-31T23:59:20Z" level=fatal msg="Error starting manager: '
                "Failed environment check, please make sure you have iscsiadm/open-iscsi installed on the host: "
                "failed to execute: /usr/bin/nsenter [nsenter --mount=/host/proc/1/ns/mnt "
                "--net=/host/proc/1/ns/net iscsiadm --version], output , stderr nsenter: "
                'failed to execute iscsiadm: No such file or directory\\n: exit status 127"',
            )
        },
    ),
    RecordedFault(
        "setup-script-of-a-volume-gets-no-folder",
        f"{GITHUB}rancher/local-path-provisioner/issues/359",
        r"mkdir|create directory|helper.pod",
        r"setup|local-path-config|helper.pod",
        "PersistentVolumeClaim/data-node-0 Pod/helper-pod-create-pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c Deployment/local-path-provisioner",
        _failed_volume_setup(),
        {
            "local-path-storage/helper-pod-create-pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c/helper-pod": (
                "mkdir: can't create directory '': No such file or directory",
            ),
            "local-path-storage/local-path-provisioner-6d4b-1/local-path-provisioner": (
                "E1231 23:59:50.802274       1 controller.go:913] error syncing claim "
                '"8ffdf006-f66c-4b1e-8c52-bc3641a3d96c": failed to provision volume with StorageClass '
                '"local-path": failed to create volume pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c: '
                "create process timeout after 120 seconds",
                'time="2025-12-31T23:59:52Z" level=info msg="create the helper pod '
                'helper-pod-create-pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c into local-path-storage"',
            ),
        },
    ),
    RecordedFault(
        "pod-bypasses-the-scheduler",
        f"{GITHUB}openebs/openebs/issues/2915",
        r"nodeName",
        r"nodeSelector|affinity",
        "Pod/node-0 PersistentVolumeClaim/data-node-0",
        _pod_with_node_name(
            "Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[], failed to "
            "process volumes=[data]: error processing PVC org/data-node-0: PVC is not bound"
        ),
    ),
    RecordedFault(
        "group-ids-of-a-storage-class-used-up",
        f"{GITHUB}kubernetes-sigs/aws-efs-csi-driver/issues/764",
        r"\bGID|group id",
        r"\bgid|restart.*(?:controller|driver)|new (?:storage ?class|file.system)",
        "PersistentVolumeClaim/data-node-0",
        with_unready_set(
            pending_claim("efs", "efs.csi.aws.com", "ReadWriteMany"),
            component_with_replica_set("efs-csi-controller", "kube-system", "amazon/aws-efs-csi-driver:v1.4.0"),
            {
                "CSIDriver": [{"metadata": make_metadata("efs.csi.aws.com", None)}],
                "Event": [
                    event(
                        "ProvisioningFailed",
                        'failed to provision volume with StorageClass "efs": rpc error: '
                        "code = Internal desc = Failed to locate a free GID for given the file system: "
                        "fs-0a1b2c3d. Please create a new storage class with a new file-system",
                        "PersistentVolumeClaim/data-node-0",
                    )
                ],
            },
        ),
    ),
    RecordedFault(
        "too-many-iops-for-the-size",
        f"{GITHUB}rocicorp/mono/pull/4410",
        r"size ratio",
        r"iops|parameter|larger",
        "PersistentVolumeClaim/data-node-0",
        with_unready_set(
            pending_claim("fast", "ebs.csi.aws.com", "ReadWriteOnce"),
            component_with_replica_set(
                "ebs-csi-controller", "kube-system", "public.ecr.aws/ebs-csi-driver/aws-ebs-csi-driver:v1.10.0"
            ),
            {
                "Event": [
                    event(
                        "ProvisioningFailed",
                        'failed to provision volume with StorageClass "fast": rpc error: '
                        'code = Internal desc = Could not create volume "pvc-6ebcdc8f": '
                        "could not create volume in EC2: InvalidParameterValue: "
                        "Iops to volume size ratio of 750.000000 is too high; maximum is 500",
                        "PersistentVolumeClaim/data-node-0",
                    )
                ]
            },
        ),
    ),
    RecordedFault(
        "base-path-with-a-double-slash",
        f"{GITHUB}kubernetes-sigs/aws-efs-csi-driver/issues/1073",
        r"rootDirectory\.path|basePath",
        r"basePath|parameter",
        "PersistentVolumeClaim/data-node-0 StorageClass/efs",
        _refused_access_point(
            "ValidationException: 1 validation error detected: Value "
            "'//pvc-652c9d9b-947d-4d6a-8562-087f43c7a46b' at 'rootDirectory.path' failed to satisfy constraint: "
            "Member must satisfy regular expression pattern: "
            r"^(\/|(\/(?!\.)+[^$#<>;`|&?{}^*/\n]+){1,4})$"
        ),
    ),
)
