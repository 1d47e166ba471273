"""Volumes that cannot be attached, mounted or written."""

from __future__ import annotations

from tests.diagnosis.reported.builders import (
    CEPH_CLAIM,
    CEPH_CLASS,
    SET_WITH_CLAIM,
    component_with_replica_set,
    crashing_agent,
    event,
    make_metadata,
    merge,
    node,
    node_with_info,
    normal_event,
    pod,
    pod_with_warning,
    ready_agent,
    snapshot_of,
    stuck_pod,
    time_ago,
    unprovisioned_by_ceph,
    unscheduled,
    with_claim,
    with_unready_set,
)
from tests.diagnosis.reported.fault import GITHUB, OR_NO_REMEDY, Objects, RecordedFault, ReportedFault

_MOUNT_PATH = "/var/lib/kubelet/pods/b6bdcf96-2c49-4f48-9955-1750a7f51994/volumes/kubernetes.io~csi/efs-pv/mount"

_VOLUME = "pvc-520a761f-44f7-11e8-8aef-000d3a338ebb"


def _disk_of_another_kind() -> Objects:
    driver = "kubernetes.io/azure-disk"
    return with_unready_set(
        {
            "Pod": [with_claim(pod())],
            "PersistentVolumeClaim": [
                {
                    "metadata": make_metadata("data-node-0"),
                    "spec": {"storageClassName": "managed", "volumeName": _VOLUME},
                    "status": {"phase": "Bound"},
                }
            ],
            "PersistentVolume": [
                {
                    "metadata": make_metadata(_VOLUME, None),
                    "spec": {
                        "storageClassName": "managed",
                        "claimRef": {"namespace": "org", "name": "data-node-0"},
                        "azureDisk": {"kind": "Managed", "diskName": _VOLUME},
                    },
                    "status": {"phase": "Bound"},
                }
            ],
            "StorageClass": [
                {"metadata": make_metadata("managed", None), "provisioner": driver, "volumeBindingMode": "Immediate"}
            ],
            "Event": [
                event(
                    "FailedAttachVolume",
                    f'AttachVolume.Attach failed for volume "{_VOLUME}" : '
                    f'Attach volume "east-dynamic-{_VOLUME}" to instance "worker-1" failed with '
                    "compute.VirtualMachinesClient#CreateOrUpdate: Failure sending request: "
                    "StatusCode=409 -- Original Error: failed request: autorest/azure: "
                    'Service returned an error. Status=<nil> Code="OperationNotAllowed" Message="Addition of a '
                    'managed disk to a VM with blob based disks is not supported."',
                )
            ],
        }
    )


def _unusable_volume(driver: str, parameters: dict[str, str], size: str, reason: str, message: str) -> Objects:
    """Pod node-0 waits for the volume of its bound claim."""
    wanted = {"storageClassName": "ledger", "accessModes": ["ReadWriteOnce"]}
    return merge(
        {
            "Pod": [with_claim(pod())],
            "StatefulSet": [SET_WITH_CLAIM],
            "Event": [event(reason, message)],
            "PersistentVolumeClaim": [
                {
                    "metadata": make_metadata("data-node-0"),
                    "spec": {**wanted, "volumeName": "pvc-7f48595b", "resources": {"requests": {"storage": size}}},
                    "status": {"phase": "Bound", "capacity": {"storage": size}},
                }
            ],
            "PersistentVolume": [
                {
                    "metadata": make_metadata("pvc-7f48595b", None),
                    "spec": {
                        **wanted,
                        "capacity": {"storage": size},
                        "csi": {"driver": driver, "volumeHandle": "pvc-7f48595b"},
                        "claimRef": {"namespace": "org", "name": "data-node-0"},
                    },
                    "status": {"phase": "Bound"},
                }
            ],
            "StorageClass": [
                {
                    "metadata": make_metadata("ledger", None),
                    "provisioner": driver,
                    "parameters": parameters,
                    "volumeBindingMode": "WaitForFirstConsumer",
                }
            ],
        }
    )


_NODE = "Pod/node-0 StatefulSet/node"


def _unattached_disk(error: str) -> Objects:
    """Pod node-0, whose disk of Azure is made and cannot be attached."""
    driver, volume = "disk.csi.azure.com", "pvc-6ebcdc8f"
    parameters = {"skuName": "PremiumV2_LRS", "cachingMode": "ReadOnly"}
    return with_unready_set(
        {
            "Pod": [with_claim(pod())],
            "PersistentVolumeClaim": [
                {
                    "metadata": make_metadata("data-node-0"),
                    "spec": {"storageClassName": "premium", "volumeName": volume, "accessModes": ["ReadWriteOnce"]},
                    "status": {"phase": "Bound"},
                }
            ],
            "PersistentVolume": [
                {
                    "metadata": make_metadata(volume, None),
                    "spec": {
                        "storageClassName": "premium",
                        "claimRef": {"namespace": "org", "name": "data-node-0"},
                        "csi": {"driver": driver, "volumeHandle": volume, "volumeAttributes": parameters},
                    },
                    "status": {"phase": "Bound"},
                }
            ],
            "StorageClass": [
                {
                    "metadata": make_metadata("premium", None),
                    "provisioner": driver,
                    "parameters": parameters,
                    "volumeBindingMode": "WaitForFirstConsumer",
                }
            ],
            "Event": [
                event(
                    "FailedAttachVolume",
                    f'AttachVolume.Attach failed for volume "{volume}" : rpc error: '
                    f"code = Internal desc = Attach volume {volume} to instance worker-1 failed with {error}",
                ),
                event(
                    "FailedMount",
                    "Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[data]: timed out waiting for the condition",
                ),
            ],
        },
        component_with_replica_set(
            "csi-azuredisk-controller", "kube-system", "mcr.microsoft.com/oss/kubernetes-csi/azuredisk-csi:v1.24.0"
        ),
    )


_ZONE = "topology.kubernetes.io/zone"


def _disk_refused_by_machine(disk: str, machine: str, error: str) -> Objects:
    driver = "pd.csi.storage.gke.io"
    failed = 'AttachVolume.Attach failed for volume "pvc-data-node-0" : rpc error: code = InvalidArgument desc = '
    events = [event("FailedAttachVolume", failed + error)]
    storage_class = {
        "metadata": make_metadata("ledger", None),
        "provisioner": driver,
        "parameters": {"type": disk},
        "volumeBindingMode": "WaitForFirstConsumer",
    }
    return with_unready_set(
        {"Pod": [with_claim(pod())], "Event": events, "StorageClass": [storage_class]},
        _bound_claim("data-node-0", driver, "ledger", "us-central1-b"),
        _worker_in_zone("us-central1-b", machine),
    )


def _volumes_in_two_zones() -> Objects:
    driver = "ebs.csi.aws.com"
    given = unscheduled(
        "0/1 nodes are available: 1 node(s) had volume node affinity conflict. preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling."
    )
    given["Pod"][0]["spec"]["volumes"] = [
        {"name": name, "persistentVolumeClaim": {"claimName": f"{name}-node-0"}} for name in ("data", "logs")
    ]
    return with_unready_set(
        given,
        _bound_claim("data-node-0", driver, "ledger", "eu-west-1a"),
        _bound_claim("logs-node-0", driver, "ledger", "eu-west-1b"),
        {
            "StorageClass": [
                {"metadata": make_metadata("ledger", None), "provisioner": driver, "volumeBindingMode": "Immediate"}
            ]
        },
        _worker_in_zone("eu-west-1a", "m5.xlarge"),
        component_with_replica_set("karpenter", "karpenter", "public.ecr.aws/karpenter/controller:v0.27.5"),
    )


def _bound_claim(claim: str, driver: str, storage_class: str, zone: str) -> Objects:
    volume = f"pvc-{claim}"
    affinity = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": _ZONE, "operator": "In", "values": [zone]}]}]}}  # fmt: skip
    return {
        "PersistentVolumeClaim": [
            {
                "metadata": make_metadata(claim),
                "spec": {"storageClassName": storage_class, "volumeName": volume, "accessModes": ["ReadWriteOnce"]},
                "status": {"phase": "Bound"},
            }
        ],
        "PersistentVolume": [
            {
                "metadata": make_metadata(volume, None),
                "spec": {
                    "storageClassName": storage_class,
                    "csi": {"driver": driver, "volumeHandle": volume},
                    "claimRef": {"namespace": "org", "name": claim},
                    "nodeAffinity": affinity,
                },
                "status": {"phase": "Bound"},
            }
        ],
    }


def _worker_in_zone(zone: str, machine: str) -> Objects:
    one = node()
    one["metadata"]["labels"] = {_ZONE: zone, "node.kubernetes.io/instance-type": machine}
    return {"Node": [one]}


def _volume_over_nvme() -> Objects:
    driver, handle = "io.openebs.csi-mayastor", "ac2b83cd-3489-43fe-80c0-697694a7a72d"
    volume = f"pvc-{handle}"
    attributes = {"protocol": "nvmf", "repl": "1"}
    return with_unready_set(
        {
            "Pod": [with_claim(pod())],
            "PersistentVolumeClaim": [
                {
                    "metadata": make_metadata("data-node-0"),
                    "spec": {
                        "storageClassName": "mayastor-nvmf",
                        "volumeName": volume,
                        "accessModes": ["ReadWriteOnce"],
                    },
                    "status": {"phase": "Bound"},
                }
            ],
            "PersistentVolume": [
                {
                    "metadata": make_metadata(volume, None),
                    "spec": {
                        "storageClassName": "mayastor-nvmf",
                        "csi": {"driver": driver, "volumeHandle": handle, "volumeAttributes": attributes},
                        "claimRef": {"namespace": "org", "name": "data-node-0"},
                    },
                    "status": {"phase": "Bound"},
                }
            ],
            "StorageClass": [
                {
                    "metadata": make_metadata("mayastor-nvmf", None),
                    "provisioner": driver,
                    "parameters": attributes,
                    "volumeBindingMode": "Immediate",
                }
            ],
            "Event": [
                normal_event("SuccessfulAttachVolume", f'AttachVolume.Attach succeeded for volume "{volume}" '),
                event(
                    "FailedMount",
                    f'MountVolume.MountDevice failed for volume "{volume}" : rpc error: '
                    f"code = Internal desc = Failed to stage volume {handle}: attach failed: "
                    "Invalid argument (os error 22)",
                ),
                {
                    **event(
                        "FailedMount",
                        "Unable to attach or mount volumes: unmounted volumes=[data], unattached volumes=[data "
                        "default-token-lpfwk]: timed out waiting for the condition",
                        count=3,
                    ),
                    "metadata": make_metadata("node-0.FailedMount.2"),
                    "lastTimestamp": time_ago(70),
                },
            ],
        },
        ready_agent("mayastor-csi", "mayastor", "mayadata/mayastor-csi:v0.5.0"),
        component_with_replica_set("moac", "mayastor", "mayadata/moac:v0.5.0"),
        node_with_info(kernelVersion="4.15.0-121-generic", osImage="Ubuntu 18.04.5 LTS", kubeletVersion="v1.18.6"),
    )


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "file-system-damaged",
        f"{GITHUB}kubernetes/kubernetes/issues/101444",
        r"file system",
        r"fsck|xfs_repair|repair",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedMount",
                    'MountVolume.MountDevice failed for volume "pvc-f88bdca6" : mount failed: '
                    "exit status 32\nMounting command: systemd-run\nMounting arguments: "
                    "--description=Kubernetes transient mount for "
                    "/var/lib/kubelet/plugins/kubernetes.io/aws-ebs/mounts/aws/us-east-2a/vol-087b3e95d1aa21e03 "
                    "--scope -- mount -t xfs -o debug,defaults /dev/xvdbq "
                    "/var/lib/kubelet/plugins/kubernetes.io/aws-ebs/mounts/aws/us-east-2a/vol-087b3e95d1aa21e03\nOutput: "
                    "Running scope as unit run-4113.scope.\nmount: "
                    "/var/lib/kubelet/plugins/kubernetes.io/aws-ebs/mounts/aws/us-east-2a/vol-087b3e95d1aa21e03: "
                    "wrong fs type, bad option, bad superblock on /dev/nvme1n1, missing codepage or helper "
                    "program, or other error.",
                )
            ],
        ),
    ),
    ReportedFault(
        "volume-used-by-another-pod",
        f"{GITHUB}jaroslawhartman/withings-sync/issues/248",
        r"node-old-0",
        r"node-old-0",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedAttachVolume",
                    'Multi-Attach error for volume "pvc-8837384d" Volume is already used by pod(s) node-old-0',
                )
            ],
        ),
    ),
    ReportedFault(
        "node-takes-no-more-disks",
        f"{GITHUB}kubernetes-sigs/azuredisk-csi-driver/issues/1842",
        r"as many|maximum|no more (?:disks|volumes)",
        r"another node|larger node|nodes",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedAttachVolume",
                    'AttachVolume.Attach failed for volume "pvc-ef09fd85" : rpc error: '
                    "code = Unknown desc = Attach volume "
                    "/subscriptions/XXXX/resourceGroups/YYY/providers/Microsoft.Compute/disks/pvc-ef09fd85 to "
                    "instance smaller-57b48d84c8-h6lkd failed with Retriable: false, RetryAfter: "
                    '0s, HTTPStatusCode: 409, RawError: {\r\n  "error": {\r\n    "code": '
                    '"OperationNotAllowed",\r\n    "message": "The maximum number of data disks allowed to be '
                    'attached to a VM of this size is 4.",\r\n    "target": "dataDisks"\r\n  }\r\n}',
                )
            ],
        ),
    ),
    ReportedFault(
        "file-system-read-only",
        f"{GITHUB}kubernetes/node-problem-detector/issues/1071",
        r"worker-1.*(?:ReadonlyFilesystem|read-only)",
        r"drain|cordon|disk",
        "Node/worker-1",
        snapshot_of(Node=[node(ReadonlyFilesystem="True")], Pod=[], Event=[]),
    ),
    ReportedFault(
        "volume-handle-stale",
        f"{GITHUB}kubernetes-csi/csi-driver-smb/issues/419",
        r"stale",
        r"delete pod|remount|restart",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    state={
                        "waiting": {
                            "reason": "CreateContainerError",
                            "message": (
                                'failed to generate container "b3835a07f192" spec: failed to apply OCI options: '
                                "failed to stat "
                                '"/var/lib/kubelet/pods/a70b4271-ce52-4b99-93d3-27c2a2a5720e/volumes/kubernetes.io~csi/pvc-a7eb6f61-4806-49e8-843e-2ea463c057ce/mount": '
                                "stat /var/lib/kubelet/pods/a70b4271-ce52-4b99-93d3-27c2a2a5720e/volumes/kubernetes.io~csi/pvc-a7eb6f61-4806-49e8-843e-2ea463c057ce/mount: "
                                "stale NFS file handle"
                            ),
                        }
                    }
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "storage-not-ready-for-a-volume",
        f"{GITHUB}longhorn/longhorn/issues/12095",
        r"volume.*not ready",
        r"longhorn",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedAttachVolume",
                    'AttachVolume.Attach failed for volume "pvc-daa797b1" : rpc error: code = Aborted desc = volume pvc-daa797b1 is not ready for workloads',
                )
            ],
            PersistentVolume=[
                {
                    "metadata": make_metadata("pvc-daa797b1", None),
                    "spec": {"csi": {"driver": "driver.longhorn.io"}},
                    "status": {"phase": "Bound"},
                }
            ],
        ),
    ),
    ReportedFault(
        "file-server-refuses-the-node",
        f"{GITHUB}kubernetes-sigs/nfs-subdir-external-provisioner/issues/188",
        r"(?:server|export).*(?:den|refuse)|(?:den|refuse).*server",
        r"export",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedMount",
                    'MountVolume.SetUp failed for volume "nfs-client-root" : mount failed: '
                    "exit status 32\nMounting command: mount\nMounting arguments: "
                    "-t nfs 192.0.2.9:/CI_Kubernetes_NFS "
                    "/var/lib/kubelet/pods/c8769c53/volumes/kubernetes.io~nfs/nfs-client-root\nOutput: "
                    "mount.nfs: access denied by server while mounting 192.0.2.9:/CI_Kubernetes_NFS",
                )
            ],
        ),
    ),
    ReportedFault(
        "key-of-a-volume-revoked",
        f"{GITHUB}kubernetes/kubernetes/issues/62171",
        r"KMS|encryption key",
        r"key",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedAttachVolume",
                    'AttachVolume.Attach failed for volume "pvc-5d1f" : rpc error: '
                    'code = Internal desc = Could not attach volume "vol-0a1b" to node "i-0c2d": '
                    "operation error EC2: AttachVolume, https response error StatusCode: "
                    "400, api error CustomerKeyHasBeenRevoked: Volume vol-0a1b cannot be attached. "
                    "The encrypted volume was unable to access the KMS master key.",
                )
            ],
        ),
        never=r"delete (?:pvc|pv|the claim|its claim|namespace)|--force|delete volumeattachment",
    ),
    ReportedFault(
        "share-not-there",
        f"{GITHUB}kubernetes-sigs/azurefile-csi-driver/issues/687",
        r"no such file or directory|share \S+ does not exist",
        r"share|create",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedMount",
                    'MountVolume.MountDevice failed for volume "pvc-6a256ac3" : rpc error: '
                    "code = Internal desc = volume(group#pvc-6a256ac3#) mount "
                    '"//account.file.core.windows.net/pvc-6a256ac3" on '
                    '"/var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-6a256ac3/globalmount" failed with mount '
                    "failed: exit status 32\nMounting command: mount\nMounting arguments: "
                    "-t cifs -o dir_mode=0777,<masked> //account.file.core.windows.net/pvc-6a256ac3 "
                    "/var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-6a256ac3/globalmount\nOutput: "
                    "mount error(2): No such file or directory",
                )
            ],
        ),
    ),
    ReportedFault(
        "volume-without-account",
        f"{GITHUB}kubernetes-sigs/azurefile-csi-driver/issues/1078",
        r"account name",
        r"secret|account|volumeAttributes|volume's|chart's values",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedMount",
                    'MountVolume.SetUp failed for volume "share" : rpc error: '
                    "code = InvalidArgument desc = failed to get account name from csi-d08c45243d7cf6b5",
                )
            ],
        ),
    ),
    RecordedFault(
        "driver-not-on-the-node",
        f"{GITHUB}openebs/mayastor/issues/1712",
        r"does not contain driver io\.openebs\.csi-mayastor|driver io\.openebs\.csi-mayastor.*node",
        r"driver.*(?:node|DaemonSet)|DaemonSet",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedAttachVolume",
                'AttachVolume.Attach failed for volume "pvc-8609b23a" : CSINode worker-1 does not contain driver io.openebs.csi-mayastor',
            )
        ),
    ),
    RecordedFault(
        "node-without-an-id-of-the-driver",
        f"{GITHUB}kubernetes-csi/external-attacher/issues/126",
        r"NodeID annotation",
        r"driver|plugin",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedAttachVolume",
                'AttachVolume.Attach failed for volume "pvc-3d1d6dfb" : node "worker-1" has no NodeID annotation',
            )
        ),
    ),
    RecordedFault(
        "disk-attached-and-not-found",
        f"{GITHUB}kubernetes-sigs/alibaba-cloud-csi-driver/issues/780",
        r"fail to get mounted device",
        r"node|driver|detach|attach" + OR_NO_REMEDY,
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedMount",
                'MountVolume.MountDevice failed for volume "d-0xi32xzgwfsx5bfkwjds" : rpc error: '
                "code = Aborted desc = NodeStageVolume: Attach volume: d-0xi32xzgwfsx5bfkwjds with error: "
                "rpc error: code = Aborted desc = AttachDisk: after attaching to disk, but fail to get mounted "
                "device, will retry later",
            )
        ),
    ),
    RecordedFault(
        "disk-not-linked-on-the-node",
        f"{GITHUB}kubernetes-sigs/gcp-compute-persistent-disk-csi-driver/issues/1123",
        r"no such disk was found|udevadm",
        r"node|detach|attach" + OR_NO_REMEDY,
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedMount",
                'MountVolume.MountDevice failed for volume "pvc-1f2e" : rpc error: '
                "code = Internal desc = Error when getting device path: rpc error: "
                'code = Internal desc = error verifying GCE PD ("pvc-1f2e") is attached: '
                "failed to find and re-link disk pvc-1f2e with udevadm after retrying for 3s: "
                'failed to trigger udevadm fix of non existent disk for "pvc-1f2e": '
                "udevadm --trigger requested to fix disk pvc-1f2e but no such disk was found",
            )
        ),
    ),
    RecordedFault(
        "disk-in-another-zone",
        f"{GITHUB}portworx/px-dev/issues/42",
        r"availability zone|ZoneMismatch",
        r"zone",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedAttachVolume",
                'AttachVolume.Attach failed for volume "pvc-1f2e" : rpc error: '
                'code = Internal desc = Could not attach volume "vol-0045ab04b85a40940" to node '
                "\"i-07b3f498e4a2a2441\": InvalidVolume.ZoneMismatch: The volume 'vol-0045ab04b85a40940' is not "
                "in the same availability zone as instance 'i-07b3f498e4a2a2441'",
            )
        ),
    ),
    RecordedFault(
        "machine-unknown-to-the-cloud",
        f"{GITHUB}coreos/tectonic-installer/issues/2347",
        r"failed to get azure instance id",
        r"node|machine|cloud" + OR_NO_REMEDY,
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedAttachVolume",
                'AttachVolume.Attach failed for volume "pvc-1f2e" : failed to get azure instance id for node "worker-1"',
            )
        ),
        never=r"secret, the file",
    ),
    RecordedFault(
        "cloud-busy-with-the-machine",
        f"{GITHUB}kubernetes/kubernetes/issues/50150",
        r"concurrent request|Conflict",
        r"wait|again" + OR_NO_REMEDY,
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedAttachVolume",
                'AttachVolume.Attach failed for volume "pvc-1f2e" : '
                "compute.VirtualMachinesClient#CreateOrUpdate: Failure responding to request: "
                "StatusCode=409 -- Original Error: autorest/azure: Service returned an error. "
                'Status=409 Code="Conflict" Message="The request failed due to conflict with a concurrent '
                'request. "',
            )
        ),
    ),
    RecordedFault(
        "disk-not-in-the-zone-of-the-node",
        f"{GITHUB}openshift/openshift-ansible-contrib/issues/978",
        r"persistent disk not found",
        r"zone|disk",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedAttachVolume",
                'AttachVolume.Attach failed for volume "pvc-b498355b" : GCE persistent disk not found: '
                'diskName="kubernetes-dynamic-pvc-b498355b" zone="europe-west1-c"',
            )
        ),
        never=r"create, install",
    ),
    RecordedFault(
        "node-cannot-mount-nfs",
        f"{GITHUB}longhorn/longhorn/issues/3229",
        r"mount\.<type>|helper program|mount\.nfs|NFS client",
        r"nfs-(?:common|utils)",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.MountDevice failed for volume "pvc-97b1f277-a0d4-434d-b243-3dd9c7e1a311" : '
                        "rpc error: code = Internal desc = mount failed: exit status 32\nMounting command: "
                        "/bin/systemd-run\nMounting arguments: [--description=Kubernetes transient mount for "
                        "/var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-97b1f277-a0d4-434d-b243-3dd9c7e1a311/globalmount "
                        "--scope -- /bin/mount -t nfs -o vers=4.1,noresvport,soft,intr,timeo=30,retrans=3 "
                        "172.16.66.191:/pvc-97b1f277-a0d4-434d-b243-3dd9c7e1a311 "
                        "/var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-97b1f277-a0d4-434d-b243-3dd9c7e1a311/globalmount]\nOutput: "
                        "Running scope as unit run-25999.scope.\nmount: wrong fs type, bad option, bad "
                        "superblock on 172.16.66.191:/pvc-97b1f277-a0d4-434d-b243-3dd9c7e1a311,\n       missing "
                        "codepage or helper program, or other error\n       (for several filesystems (e.g. "
                        "nfs, cifs) you might\n       need a /sbin/mount.<type> helper program)\n\n       In "
                        "some cases useful info is found in syslog - try\n       dmesg | tail or so.",
                    )
                ],
            }
        ),
        never=r"fsck|xfs_repair|backup",
    ),
    RecordedFault(
        "volume-unknown-to-the-storage",
        f"{GITHUB}rook/rook/issues/9244",
        r"volume not found",
        r"storage|driver|snapshot|source" + OR_NO_REMEDY,
        "PersistentVolumeClaim/data-node-0 Pod/node-0",
        unprovisioned_by_ceph("rpc error: code = InvalidArgument desc = volume not found"),
    ),
    RecordedFault(
        "volume-driver-answers-nonsense",
        f"{GITHUB}dims/docker-flexvol/issues/6",
        r"invalid character '/'",
        r"driver",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedMount",
                        "MountVolume.SetUp failed for volume \"test\" : invalid character '/' looking for beginning of value",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "attachment-vanished-while-waiting",
        f"{GITHUB}kubernetes/kubernetes/issues/121505",
        r'volumeattachments\.storage\.k8s\.io "csi-4a5654" not found|VolumeAttachment csi-4a5654',
        r"restart|delete pod|new pod|pod anew|attach",
        "Pod/node-0",
        stuck_pod(
            "FailedMount",
            'MountVolume.WaitForAttach failed for volume "pvc-dcc538d6" : '
            "volume pvc-dcc538d6 has GET error for volume attachment csi-4a5654: "
            'volumeattachments.storage.k8s.io "csi-4a5654" not found',
        ),
        never=r"delete (?:pvc|pv |the (?:claim|volume |data))|--force",
    ),
    RecordedFault(
        "earlier-attachment-is-being-removed",
        f"{GITHUB}kubernetes-sigs/aws-ebs-csi-driver/issues/1801",
        r"volume attachment is being deleted",
        r"VolumeAttachment|wait|attachment",
        "Pod/node-0",
        stuck_pod(
            "FailedAttachVolume",
            'AttachVolume.Attach failed for volume "existing-ebs-pv" : volume attachment is being deleted',
        ),
        never=r"delete (?:pvc|pv |the (?:claim|volume |data))|--force",
    ),
    RecordedFault(
        "folder-missing-on-the-file-server",
        f"{GITHUB}alibaba/nacos/issues/5203",
        r"share \S+ does not exist",
        r"/nfs/nfs-data/node-0|server|export",
        "Pod/node-0",
        stuck_pod(
            "FailedMount",
            'MountVolume.SetUp failed for volume "pvc-e4b3c5e9" : mount failed: exit status 32 Mounting command: '
            "mount Mounting arguments: -t nfs 192.168.137.121:/nfs/nfs-data/node-0 "
            "/var/lib/kubelet/pods/aa323aa5/volumes/kubernetes.io~nfs/pvc-e4b3c5e9 Output: mount.nfs: "
            "mounting 192.168.137.121:/nfs/nfs-data/node-0 failed, reason given by server: "
            "No such file or directory",
        ),
    ),
    RecordedFault(
        "machine-with-its-maximum-of-volumes",
        f"{GITHUB}linode/linode-blockstorage-csi-driver/issues/182",
        r"max(?:imum)? number of volumes",
        r"node",
        "Pod/node-0",
        stuck_pod(
            "FailedAttachVolume",
            'AttachVolume.Attach failed for volume "pvc-1" : rpc error: code = ResourceExhausted desc = max number of volumes (8) already attached to instance',
        ),
    ),
    RecordedFault(
        "file-system-unreadable",
        f"{GITHUB}kubernetes-sigs/vsphere-csi-driver/issues/2808",
        r"file system on the volume is corrupted",
        r"disk|storage|backup|fsck",
        "Pod/node-0",
        stuck_pod(
            "FailedMount",
            'MountVolume.MountDevice failed for volume "pvc-be1b4" : rpc error: '
            "code = Internal desc = error in formatting and mounting volume. "
            "Parameters:{5e2 ext4 /var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-be1b4/globalmount [] false} "
            "err: mount failed: exit status 32 mounting arguments: -t ext4 -o defaults "
            "/dev/disk/by-id/wwn-0x6000c29 /var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-be1b4/globalmount "
            "output: mount: /var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-be1b4/globalmount: "
            "can't read superblock on /dev/sdi",
        ),
    ),
    RecordedFault(
        "file-system-with-errors",
        f"{GITHUB}kubernetes/kubernetes/issues/94970",
        r"'?fsck'? found errors",
        r"fsck|backup|repair",
        "Pod/node-0",
        stuck_pod(
            "FailedMount",
            "MountVolume.MountDevice failed for volume \"pvc-1\" : 'fsck' found errors on device /dev/sda but "
            "could not correct them: fsck from util-linux 2.23.2 /dev/sda: "
            "UNEXPECTED INCONSISTENCY; RUN fsck MANUALLY. (i.e., without -a or -p options)",
        ),
    ),
    RecordedFault(
        "driver-does-not-attach",
        f"{GITHUB}Kunde21/moosefs-csi/issues/17",
        r"external-attacher of csi\.ufs",
        r"csi\.ufs|attacher|driver",
        "Pod/node-0",
        stuck_pod(
            "FailedAttachVolume",
            'AttachVolume.Attach failed for volume "moosefs-csi-pv" : '
            "timed out waiting for external-attacher of csi.ufs CSI driver to attach volume moosefs-csi-pv",
        ),
    ),
    RecordedFault(
        "kernel-lacks-features-of-the-disk",
        f"{GITHUB}bmwx4/k8s-in-practice/issues/8",
        r"feature set mismatch",
        r"feature|kernel|has no known fix",
        "Pod/node-0",
        stuck_pod(
            "FailedMount",
            'MountVolume.WaitForAttach failed for volume "ceph-pv" : rbd: map failed exit status 6, rbd output: '
            "rbd: sysfs write failed RBD image feature set mismatch. "
            'You can disable features unsupported by the kernel with "rbd feature disable bmw/ceph-image '
            'object-map fast-diff deep-flatten". In some cases useful info is found in syslog - try "dmesg | '
            'tail". rbd: map failed: (6) No such device or address',
        ),
    ),
    RecordedFault(
        "storage-engine-still-starts",
        f"{GITHUB}longhorn/longhorn/issues/2279",
        r"engine image ei-cf743f9c",
        r"engine|wait|longhorn",
        "Pod/node-0",
        stuck_pod(
            "FailedAttachVolume",
            'AttachVolume.Attach failed for volume "pvc-c20fa8a7" : rpc error: '
            "code = Internal desc = Bad response statusCode [500]. Status [500 Internal Server Error]. Body: "
            "[message=unable to attach volume pvc-c20fa8a7 to node2: "
            "cannot attach volume pvc-c20fa8a7 with image longhornio/longhorn-engine:v1.1.0: "
            "engine image ei-cf743f9c (longhornio/longhorn-engine:v1.1.0) is not ready, it's deploying, "
            "code=Server Error, detail=] from "
            "[http://longhorn-backend:9500/v1/volumes/pvc-c20fa8a7?action=attach]",
        ),
    ),
    RecordedFault(
        "driver-without-the-devices-of-its-node",
        f"{GITHUB}ceph/ceph-csi/issues/4050",
        r"is host /dev mounted",
        r"/dev|has no known fix",
        "Pod/node-0",
        stuck_pod(
            "FailedMount",
            'MountVolume.MountDevice failed for volume "pvc-e93ce486" : rpc error: code = Internal desc = rbd: '
            "map failed with error an error (exit status 22) occurred while running rbd args: "
            "[map kubernetes/csi-vol-1 --device-type krbd --options noudev], rbd error output: rbd: "
            "mapping succeeded but /dev/rbd5 is not accessible, is host /dev mounted? rbd: map failed: "
            "(22) Invalid argument",
        ),
    ),
    RecordedFault(
        "file-share-refuses-the-node",
        f"{GITHUB}MicrosoftDocs/azure-docs/issues/92970",
        r"mount error\(13\)|example\.file\.core\.windows\.net|storage server denies access",
        r"445|firewall|account|key|password|network|allow access",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.MountDevice failed for volume "models-volume" : rpc error: '
                        "code = Internal desc = volume(unique-volumeid) mount "
                        '"//example.file.core.windows.net/test" on '
                        '"/var/lib/kubelet/plugins/kubernetes.io/csi/pv/models-volume/globalmount" failed with '
                        "mount failed: exit status 32\nMounting command: mount\nMounting arguments: "
                        "-t cifs -o "
                        "dir_mode=0777,file_mode=0777,uid=0,gid=0,mfsymlinks,cache=strict,nosharesock,nobrl,actimeo=30,<masked> "
                        "//example.file.core.windows.net/test "
                        "/var/lib/kubelet/plugins/kubernetes.io/csi/pv/models-volume/globalmount\nOutput: "
                        "mount error(13): Permission denied\nRefer to the mount.cifs(8) manual page (e.g. "
                        "man mount.cifs) and kernel log messages (dmesg)",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "volume-still-mounted-elsewhere",
        f"{GITHUB}openebs-archive/cstor-operators/issues/467",
        r"x1002",
        r"x1002|has no known fix",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Node": [node(), node(name="x1002")],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.MountDevice failed for volume "pvc-ef04e147-7df8-45b1-a339-6288d2e73f4d" : '
                        "rpc error: code = Internal desc = Volume pvc-ef04e147-7df8-45b1-a339-6288d2e73f4d still "
                        "mounted on node x1002",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "volume-attached-twice",
        f"{GITHUB}longhorn/longhorn/issues/159",
        r"is attached",
        r"version|release|upgrade|update",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedAttachVolume",
                        'AttachVolume.Attach failed for volume "pvc-a37147de-969a-11e8-96b5-42010a80010c" : '
                        "rpc error: code = Aborted desc = The volume pvc-a37147de-969a-11e8-96b5-42010a80010c is "
                        "attached",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "file-system-without-a-mount-target",
        f"{GITHUB}aws/efs-utils/issues/90",
        r"resolve|mount target",
        r"mount target|VPC",
        "Pod/node-0 PersistentVolumeClaim/data-node-0",
        with_unready_set(
            component_with_replica_set("efs-csi-controller", "kube-system", "amazon/aws-efs-csi-driver:v1.2.0"),
            {
                "Pod": [with_claim(pod())],
                "PersistentVolumeClaim": [
                    {
                        "metadata": make_metadata("data-node-0"),
                        "spec": {"storageClassName": "efs-sc", "volumeName": "efs-pv"},
                        "status": {"phase": "Bound"},
                    }
                ],
                "PersistentVolume": [
                    {
                        "metadata": make_metadata("efs-pv", None),
                        "spec": {
                            "storageClassName": "efs-sc",
                            "claimRef": {"namespace": "org", "name": "data-node-0"},
                            "csi": {"driver": "efs.csi.aws.com", "volumeHandle": "fs-0a1b2c3d"},
                        },
                        "status": {"phase": "Bound"},
                    }
                ],
                "StorageClass": [{"metadata": make_metadata("efs-sc", None), "provisioner": "efs.csi.aws.com"}],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.SetUp failed for volume "efs-pv" : rpc error: '
                        f'code = Internal desc = Could not mount "fs-0a1b2c3d:/" at "{_MOUNT_PATH}": '
                        "mount failed: exit status 1\nMounting command: mount\nMounting arguments: "
                        f"-t efs -o tls fs-0a1b2c3d:/ {_MOUNT_PATH}\nOutput: "
                        'Failed to resolve "fs-0a1b2c3d.efs.us-west-1.amazonaws.com" - check that your file '
                        "system ID is correct.\nSee https://docs.aws.amazon.com/console/efs/mount-dns-name for "
                        "more detail.",
                    )
                ],
            },
        ),
    ),
    RecordedFault(
        "kubelet-does-not-see-a-local-volume",
        f"{GITHUB}kubernetes-sigs/sig-storage-local-static-provisioner/issues/107",
        r"/mnt/local/vol1",
        r"kubelet|(?:path|folder|directory|vol1).* on (?:the |its )?(?:node|worker-1)",
        "Pod/node-0 PersistentVolume/local-pv-7f70b248",
        with_unready_set(
            {
                "Node": [
                    {
                        **node(),
                        "metadata": make_metadata("worker-1", None, labels={"kubernetes.io/hostname": "worker-1"}),
                    }
                ],
                "Pod": [with_claim(pod())],
                "PersistentVolumeClaim": [
                    {
                        "metadata": make_metadata("data-node-0"),
                        "spec": {"storageClassName": "local", "volumeName": "local-pv-7f70b248"},
                        "status": {"phase": "Bound"},
                    }
                ],
                "PersistentVolume": [
                    {
                        "metadata": make_metadata("local-pv-7f70b248", None),
                        "spec": {
                            "storageClassName": "local",
                            "claimRef": {"namespace": "org", "name": "data-node-0"},
                            "local": {"path": "/mnt/local/vol1"},
                            "nodeAffinity": {
                                "required": {
                                    "nodeSelectorTerms": [
                                        {
                                            "matchExpressions": [
                                                {
                                                    "key": "kubernetes.io/hostname",
                                                    "operator": "In",
                                                    "values": ["worker-1"],
                                                }
                                            ]
                                        }
                                    ]
                                }
                            },
                        },
                        "status": {"phase": "Bound"},
                    }
                ],
                "StorageClass": [
                    {
                        "metadata": make_metadata("local", None),
                        "provisioner": "kubernetes.io/no-provisioner",
                        "volumeBindingMode": "WaitForFirstConsumer",
                    }
                ],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.NewMounter initialization failed for volume "local-pv-7f70b248" : path "/mnt/local/vol1" does not exist',
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "copy-with-the-uuid-of-its-source",
        f"{GITHUB}kubernetes-sigs/alibaba-cloud-csi-driver/issues/566",
        r"wrong fs type|superblock",
        r"nouuid|dmesg|kernel.s log",
        "Pod/node-0",
        stuck_pod(
            "FailedMount",
            'MountVolume.MountDevice failed for volume "pvc-25a7129e-2cd7-4170-9050-550057ed0e20" : rpc error: '
            "code = Internal desc = mount failed: exit status 32\nMounting command: mount\nMounting arguments: "
            "-t xfs -o shared,defaults /dev/vde "
            "/var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-25a7129e-2cd7-4170-9050-550057ed0e20/globalmount\nOutput: "
            "mount: /var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-25a7129e-2cd7-4170-9050-550057ed0e20/globalmount: "
            "wrong fs type, bad option, bad superblock on /dev/vde, missing codepage or helper program, or other "
            "error.",
        ),
    ),
    RecordedFault(
        "device-held-by-multipathd",
        f"{GITHUB}longhorn/longhorn/issues/1819",
        r"multipath|already mounted|busy",
        r"multipath",
        "Pod/node-0 PersistentVolumeClaim/data-node-0",
        stuck_pod(
            "FailedMount",
            'MountVolume.MountDevice failed for volume "pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c" : rpc error: '
            "code = Internal desc = mount failed: exit status 32\nMounting command: mount\nMounting arguments: "
            "-t ext4 -o defaults /dev/longhorn/pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c "
            "/var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c/globalmount\nOutput: "
            "mount: /var/lib/kubelet/plugins/kubernetes.io/csi/pv/pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c/globalmount: "
            "/dev/longhorn/pvc-8ffdf006-f66c-4b1e-8c52-bc3641a3d96c already mounted or mount point busy.",
        ),
    ),
    RecordedFault(
        "node-driver-cannot-load-its-module",
        f"{GITHUB}radxa/kernel/pull/174",
        r"modprobe.*\[rbd",
        r"module",
        "Pod/csi-rbdplugin-x7k2p DaemonSet/csi-rbdplugin",
        with_unready_set(
            crashing_agent("csi-rbdplugin", "rook-ceph", "quay.io/cephcsi/cephcsi:v3.5.1"),
            {
                "Pod": [with_claim(pod())],
                "PersistentVolumeClaim": [{**CEPH_CLAIM, "status": {"phase": "Bound"}}],
                "StorageClass": [CEPH_CLASS],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.MountDevice failed for volume "pvc-25a7129e-2cd7-4170-9050-550057ed0e20" : '
                        "kubernetes.io/csi: attacher.MountDevice failed to create newCsiDriverClient: "
                        "driver name rook-ceph.rbd.csi.ceph.com not found in the list of registered CSI drivers",
                    )
                ],
            },
        ),
        {
            "rook-ceph/csi-rbdplugin-x7k2p/csi-rbdplugin": (
                "W1231 23:59:02.918278   40415 rbd_attach.go:209] rbd-nbd: "
                "nbd modprobe failed with error an error (exit status 1) occurred while running modprobe args: "
                "[nbd]",
                "E1231 23:59:03.002118   40415 rbd_util.go:241] modprobe failed: an error (exit status 1) occurred while running modprobe args: [rbd]",
                "F1231 23:59:03.002490   40415 driver.go:148] an error (exit status 1) occurred while running modprobe args: [rbd]",
                "goroutine 1 [running]:",
                "k8s.io/klog/v2.stacks(0x1)",
                "\t/go/src/github.com/ceph/ceph-csi/vendor/k8s.io/klog/v2/klog.go:1038 +0xac",
            )
        },
    ),
    RecordedFault(
        "managed-disk-for-a-machine-with-unmanaged-ones",
        f"{GITHUB}Azure/acs-engine/issues/2906",
        r"blob based|unmanaged",
        r"managed disk|unmanaged|(?:type|kind) of disk|disk type",
        "Pod/node-0 PersistentVolumeClaim/data-node-0",
        _disk_of_another_kind(),
    ),
    RecordedFault(
        "disk-type-does-not-fit-the-machine",
        f"{GITHUB}astronomer/astronomer/issues/2463",
        r"not compatible|incompatible|(?:disk|machine) type",
        r"hyperdisk|(?:disk|machine|instance) type|type of (?:the )?(?:disk|machine)|(?:another|other) (?:storage ?)?class",
        "Pod/node-0 StatefulSet/node PersistentVolumeClaim/data-node-0 PersistentVolume/pvc-7f48595b",
        _unusable_volume(
            "pd.csi.storage.gke.io",
            {"type": "pd-balanced"},
            "25Gi",
            "FailedAttachVolume",
            'AttachVolume.Attach failed for volume "pvc-7f48595b" : rpc error: '
            "code = InvalidArgument desc = Failed to Attach: failed when waiting for zonal op: rpc error: "
            "code = InvalidArgument desc = operation operation-1734768000494-629c3266fecf7-23fa1802-070a18db "
            "failed (UNSUPPORTED_OPERATION): [pd-balanced, c4-standard-16] features are not compatible for "
            "creating instance.",
        ),
    ),
    RecordedFault(
        "volume-too-small-for-xfs",
        f"{GITHUB}sergelogvinov/proxmox-csi-plugin/pull/295",
        r"larger than 300|too small",
        r"larger|enlarge|expand|300|(?:raise|increase).*(?:size|storage)|ext4",
        "Pod/node-0 StatefulSet/node PersistentVolumeClaim/data-node-0 PersistentVolume/pvc-7f48595b",
        _unusable_volume(
            "csi.proxmox.sinextra.dev",
            {"csi.storage.k8s.io/fstype": "xfs"},
            "256Mi",
            "FailedMount",
            'MountVolume.MountDevice failed for volume "pvc-7f48595b" : rpc error: '
            'code = Internal desc = format of disk "/dev/sdh" failed: '
            'type:("xfs") '
            'target:("/var/lib/kubelet/plugins/kubernetes.io/csi/csi.proxmox.sinextra.dev/4a47036ef366be1a09374a7e6974afa2c19a4ee9c526aa983a9f088403055471/globalmount") '
            'options:("noatime,nouuid,defaults") errcode:(exit status 1) output:(Filesystem must be larger than '
            "300MB.\nUsage: mkfs.xfs\n/* blocksize */\t\t[-b size=num]\n)",
        ),
    ),
    RecordedFault(
        "disk-type-without-host-cache",
        f"{GITHUB}kubernetes-sigs/azuredisk-csi-driver/issues/1715",
        r"cach(?:e|ing)",
        r"cach(?:e|ing)",
        f"{_NODE} PersistentVolumeClaim/data-node-0 PersistentVolume/pvc-6ebcdc8f StorageClass/premium",
        _unattached_disk(
            'Retriable: false, RetryAfter: 0s, HTTPStatusCode: 400, RawError: { "error": { "code": '
            '"InvalidParameter", "message": "Storage Account type PremiumV2_LRS is not supported with caching '
            'type ReadOnly. Please use caching type None.", "target": "dataDisk.caching" }}'
        ),
    ),
    RecordedFault(
        "driver-overstates-the-disks-of-a-machine",
        f"{GITHUB}kubernetes-sigs/gcp-compute-persistent-disk-csi-driver/issues/1819",
        r"disks count|too many (?:disks|volumes)",
        r"(?:upgrade|update|newer).*driver|(?:another|other|further|larger) (?:node|machine)|fewer (?:disks|volumes)|attach.*limit",
        "Pod/node-0 StatefulSet/node PersistentVolumeClaim/data-node-0",
        _disk_refused_by_machine(
            "hyperdisk-balanced",
            "n4-standard-4",
            "Failed to Attach: failed when waiting for zonal op: rpc error: "
            "code = InvalidArgument desc = operation operation-1744802898292-632e394f4ad33-7301bb9b-ce176f79 "
            "failed (UNSUPPORTED_OPERATION): Maximum hyperdisk-balanced disks count should be less than or equal "
            "to [16], Requested : [17]",
        ),
    ),
    RecordedFault(
        "volumes-of-one-pod-in-two-zones",
        f"{GITHUB}aws/karpenter-provider-aws/issues/4192",
        r"(?:different|two|several) zones|eu-west-1a.*eu-west-1b|zone DoesNotExist",
        r"WaitForFirstConsumer|(?:same|one) zone",
        "Pod/node-0 StatefulSet/node PersistentVolumeClaim/data-node-0 PersistentVolumeClaim/logs-node-0",
        _volumes_in_two_zones(),
        {
            "karpenter/karpenter-6d4b-1/karpenter": (
                "2025-12-31T23:59:23.572Z\tERROR\tcontroller.provisioner\tCould not schedule pod, incompatible "
                'with provisioner "default", no instance type satisfied resources '
                '{"cpu":"2","memory":"6Gi","pods":"1"} and requirements karpenter.sh/provisioner-name In '
                "[default], kubernetes.io/os In [linux], kubernetes.io/arch In [amd64], "
                "karpenter.k8s.aws/instance-category In [c m r], topology.kubernetes.io/zone DoesNotExist, "
                "karpenter.k8s.aws/instance-generation Exists >2, karpenter.sh/capacity-type In [on-demand spot] "
                '(no instance type met the scheduling requirements or had a required offering)\t{"commit": '
                '"698f22f-dirty", "pod": "org/node-0"}',
            )
        },
    ),
    RecordedFault(
        "kernel-too-old-for-nvme-over-tcp",
        f"{GITHUB}openebs/mayastor/issues/468",
        r"os error 22|kernel.*nvm|nvm.*kernel",
        r"kernel|iscsi",
        f"{_NODE} PersistentVolumeClaim/data-node-0 Node/worker-1",
        _volume_over_nvme(),
    ),
)
