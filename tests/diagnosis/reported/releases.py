"""Helm releases that cannot be installed or upgraded."""

from __future__ import annotations

from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState, Snapshot
from tests.diagnosis.reported.builders import (
    NOW,
    SET_WITH_CLAIM,
    component_with_replica_set,
    crashing_pod,
    make_metadata,
    merge,
    node,
    normal_event,
    pod,
    running_pod,
    time_ago,
)
from tests.diagnosis.reported.fault import (
    DELETES_OR_REGISTERS,
    GITHUB,
    REGISTERS_OR_LOSES_DATA,
    Objects,
    RecordedFault,
    ReportedFault,
)


def _failed_upgrade(description: str) -> Snapshot:
    release = ReleaseState("org", "node", 2, "failed", NOW - 600, "net", description)
    objects = {kind: tuple(several) for kind, several in merge(running_pod(), {"Event": [], "Secret": []}).items()}
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, objects, {}, "east", releases=(release,)),))


def _failed_release(description: str) -> Snapshot:
    """A release that Helm could not install, and nothing else that is wrong."""
    release = ReleaseState("org", "node", 1, "failed", NOW - 600, "net", description)
    held = {"Pod": (), "Event": (), "Node": (node(),), "Secret": ()}
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, held, {}, "east", releases=(release,)),))


def _refused_upgrade(description: str) -> Snapshot:
    """A release whose upgrade Kubernetes refused; its StatefulSet runs as before."""
    release = ReleaseState("org", "node", 2, "failed", NOW - 600, "net", description)
    found = pod(phase="Running", state={"running": {"startedAt": time_ago(90000)}})
    found["status"]["containerStatuses"][0]["ready"] = True
    found["status"]["conditions"] = [{"type": "Ready", "status": "True", "lastTransitionTime": time_ago(80000)}]
    held = {"StatefulSet": (SET_WITH_CLAIM,), "Pod": (found,), "Event": (), "Node": (node(),), "Secret": ()}
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, held, {}, "east", releases=(release,)),))


def _failed_upgrade_with_claim(description: str) -> Snapshot:
    """A release whose upgrade the API server refused, while its claim and pod are as before."""
    release = ReleaseState("org", "node", 2, "failed", NOW - 600, "net", description)
    claim = {
        "metadata": make_metadata("data"),
        "spec": {"storageClassName": "local-path"},
        "status": {"phase": "Bound"},
    }
    objects = {kind: tuple(several) for kind, several in merge(running_pod(), {"PersistentVolumeClaim": [claim], "Event": [], "Secret": []}).items()}  # fmt: skip
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, objects, {}, "east", releases=(release,)),))


def _unready_flux_release(reason: str, message: str, git_error: str = "") -> Objects:
    """A HelmRelease with this condition. With `git_error`, its repository is not ready either."""
    unready = {"type": "Ready", "status": "False", "reason": reason, "message": message}
    chart = {
        "chart": "charts/peer",
        "sourceRef": {"kind": "GitRepository", "name": "flux-dev", "namespace": "flux-dev"},
    }
    given = merge(running_pod())
    given["HelmRelease"] = [
        {"metadata": make_metadata("peer"), "spec": {"chart": {"spec": chart}}, "status": {"conditions": [unready]}}
    ]
    if git_error:
        failed = unready | {"reason": "GitOperationFailed", "message": git_error}
        given["GitRepository"] = [
            {"metadata": make_metadata("flux-dev", "flux-dev"), "status": {"conditions": [failed]}}
        ]
    return given


def _failed_upgrade_of_running_node(error: str) -> Snapshot:
    release = ReleaseState("org", "node", 2, "failed", NOW - 600, "net", f'Upgrade "node" failed: {error}')
    objects = {kind: tuple(several) for kind, several in merge(running_pod(), {"Event": [], "Secret": []}).items()}
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, objects, {}, "east", releases=(release,)),))


_COMMA = r"""unable to merge value from key 'backup.yaml' in Secret 'org/node-objstore-secret' into target path 'objstoreConfig': key "\n      \"project_id\": \"project\"" has no value (cannot end with ,)"""


def _release_with_a_document_as_a_value() -> Objects:
    release = {
        "apiVersion": "helm.toolkit.fluxcd.io/v2beta1",
        "kind": "HelmRelease",
        "metadata": make_metadata("node", generation=1),
        "spec": {
            "interval": "1m0s",
            "chart": {
                "spec": {
                    "chart": "node",
                    "sourceRef": {"kind": "HelmRepository", "name": "ledger", "namespace": "flux-system"},
                }
            },
            "valuesFrom": [
                {
                    "kind": "Secret",
                    "name": "node-objstore-secret",
                    "valuesKey": "backup.yaml",
                    "targetPath": "objstoreConfig",
                }
            ],
        },
        "status": {
            "observedGeneration": 1,
            "failures": 9,
            "helmChart": "flux-system/org-node",
            "conditions": [
                {
                    "type": "Ready",
                    "status": "False",
                    "reason": "InitFailed",
                    "message": _COMMA,
                    "lastTransitionTime": time_ago(870),
                }
            ],
        },
    }
    return merge(
        {
            "HelmRelease": [release],
            "Secret": [{"metadata": make_metadata("node-objstore-secret"), "type": "Opaque"}],
            "Event": [normal_event("error", _COMMA, "HelmRelease/node")],
        },
        component_with_replica_set("helm-controller", "flux-system", "ghcr.io/fluxcd/helm-controller:v0.11.1"),
        component_with_replica_set("source-controller", "flux-system", "ghcr.io/fluxcd/source-controller:v0.15.3"),
    )


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "statefulset-field-cannot-change",
        f"{GITHUB}helm/helm/issues/7998",
        r"StatefulSet.*cannot (?:be )?change",
        r"--cascade=orphan",
        "Release/node",
        _refused_upgrade(
            """Upgrade "node" failed: cannot patch "node" with kind StatefulSet: StatefulSet.apps "node" is invalid: spec: Forbidden: updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden"""
        ),
    ),
    ReportedFault(
        "node-port-taken",
        f"{GITHUB}open-engineering-nl/coturn-chart/issues/75",
        r"30030.*(?:taken|allocated|in use|used|another Service)",
        r"another node ?port|other Service|which Service|get (?:services|svc)",
        "Release/node Service/node",
        _failed_release(
            'Release "node" failed: failed to create resource: Service "node" is invalid: '
            "spec.ports[0].nodePort: Invalid value: 30030: provided port is already allocated"
        ),
    ),
    ReportedFault(
        "claim-of-no-release",
        f"{GITHUB}s3gw-tech/s3gw/issues/134",
        r"data-node.*(?:exists|there already)",
        r"meta\.helm\.sh/release-name|take-ownership",
        "Release/node PersistentVolumeClaim/data-node",
        _failed_release(
            'Release "node" failed: Unable to continue with install: '
            'PersistentVolumeClaim "data-node" in namespace "org" exists and cannot be imported into the current '
            "release: invalid ownership metadata; label validation error: "
            'missing key "app.kubernetes.io/managed-by": must be set to "Helm"; annotation validation error: '
            'missing key "meta.helm.sh/release-name": must be set to "node"; annotation validation error: '
            'missing key "meta.helm.sh/release-namespace": must be set to "org"'
        ),
    ),
    ReportedFault(
        "claim-asks-for-another-class",
        f"{GITHUB}vsys-host/shkeeper.io/issues/71",
        r"claim|PersistentVolumeClaim.*immutable",
        r"storage\.class|former (?:value|class|StorageClass)",
        "Release/node",
        _failed_upgrade_with_claim(
            'Upgrade "node" failed: cannot patch "data" with kind PersistentVolumeClaim: '
            'PersistentVolumeClaim "data" is invalid: spec: Forbidden: '
            "spec is immutable after creation except resources.requests for bound claims\n  "
            "core.PersistentVolumeClaimSpec{\n        ... // 2 identical fields\n        Resources: "
            '       {Requests: {s"storage": {i: {...}, s: "10Gi", Format: "BinarySI"}}},\n        VolumeName: '
            '      "pvc-5fdd7133-df46-4142-b94d-e04dea4f0605",\n-       StorageClassName: '
            '&"local-path",\n+       StorageClassName: nil,\n        VolumeMode: '
            '      &"Filesystem",\n        DataSource:       nil,\n        DataSourceRef:    nil,\n  }\n'
        ),
        never=DELETES_OR_REGISTERS,
    ),
    ReportedFault(
        "hook-of-an-upgrade-times-out",
        f"{GITHUB}SUSE/suse-ai-up/issues/26",
        r"pre-upgrade hooks|not ready in time|hook",
        r"hook|Job|pods? (?:are )?wait",
        "Release/node",
        _failed_upgrade('Upgrade "node" failed: pre-upgrade hooks failed: context deadline exceeded'),
        never=REGISTERS_OR_LOSES_DATA,
    ),
    RecordedFault(
        "ingress-unknown-to-an-old-cluster",
        f"{GITHUB}aerokube/selenoid-ui/issues/463",
        r'no matches for kind "?Ingress"?|networking\.k8s\.io/v1',
        r"version|upgrade|Kubernetes 1\.19",
        "Pod/node-0",
        **crashing_pod(
            'Release "node" does not exist. Installing it now.',
            'Error: unable to build kubernetes objects from release manifest: unable to recognize "": '
            'no matches for kind "Ingress" in version "networking.k8s.io/v1"',
        ),
        never=r"custom resource definition|install (?:the )?CRD",
    ),
    RecordedFault(
        "chart-too-large-for-its-record",
        f"{GITHUB}getlago/lago-helm-charts/issues/45",
        r"at most 1048576 bytes",
        r"chart|large|small|size|files",
        "Pod/node-0",
        **crashing_pod(
            'Error: INSTALLATION FAILED: create: failed to create: Secret "sh.helm.release.v1.billing.v1" is '
            "invalid: data: Too long: must have at most 1048576 bytes"
        ),
        never=r"--force|create secret",
    ),
    RecordedFault(
        "flux-host-key-changed",
        f"{GITHUB}fluxcd/flux2/issues/3774",
        r"key mismatch",
        r"known_hosts",
        "HelmRelease/peer GitRepository/flux-dev",
        _unready_flux_release(
            "SourceNotReady",
            "HelmChart 'flux-dev/org-peer' is not ready: no artifact available for GitRepository source 'flux-dev'",
            "failed to checkout and determine revision: unable to clone 'ssh://git@git.example.test/bevel': ssh: handshake failed: knownhosts: key mismatch",
        ),
    ),
    RecordedFault(
        "flux-branch-missing",
        f"{GITHUB}fluxcd/source-controller/issues/85",
        r"remote ref",
        r"branch",
        "HelmRelease/peer GitRepository/flux-dev",
        _unready_flux_release(
            "SourceNotReady",
            "HelmChart 'flux-dev/org-peer' is not ready: no artifact available for GitRepository source 'flux-dev'",
            "failed to checkout and determine revision: unable to clone 'ssh://git@git.example.test/bevel': couldn't find remote ref \"refs/heads/master\"",
        ),
    ),
    RecordedFault(
        "flux-chart-path-wrong",
        f"{GITHUB}hmcts/cnp-flux-config/pull/34226",
        r"invalid chart reference",
        r"chart.*path|path.*chart|sourceRef",
        "HelmRelease/peer GitRepository/flux-dev",
        _unready_flux_release(
            "SourceNotReady",
            "HelmChart 'flux-dev/org-peer' is not ready: invalid chart reference: "
            "stat /tmp/helmchart-flux-dev-org-peer-1001221803/source/charts/peer: no such file or directory",
        ),
    ),
    RecordedFault(
        "flux-object-rendered-twice",
        f"{GITHUB}fluxcd/helm-controller/issues/390",
        r"already registered id",
        r"twice|duplicate",
        "HelmRelease/peer GitRepository/flux-dev",
        _unready_flux_release(
            "InstallFailed",
            "Helm install failed: error while running post render on files: may not add resource with an already registered id: ~G_v1_ConfigMap|org|peer",
        ),
    ),
    RecordedFault(
        "flux-operation-in-progress",
        f"{GITHUB}fluxcd/helm-controller/issues/149",
        r"another operation",
        r"roll ?back",
        "HelmRelease/peer GitRepository/flux-dev",
        _unready_flux_release(
            "UpgradeFailed", "Helm upgrade failed: another operation (install/upgrade/rollback) is in progress"
        ),
    ),
    ReportedFault(
        "helm-forces-a-service",
        f"{GITHUB}helm/helm/issues/8234",
        r"clusterIP",
        r"without.*force|clusterIP",
        "Release/node",
        _failed_upgrade(
            'Upgrade "node" failed: failed to replace object: Service "node" is invalid: spec.clusterIP: Invalid value: "": field is immutable'
        ),
        never=r"delete|uninstall",
    ),
    ReportedFault(
        "upgrade-shrinks-a-claim",
        f"{GITHUB}helm/charts/issues/23640",
        r"less than previous|shrink",
        r"size|(?:earlier|previous|former|old) value",
        "Release/node",
        _failed_upgrade(
            'Upgrade "node" failed: cannot patch "node" with kind PersistentVolumeClaim: '
            'PersistentVolumeClaim "node" is invalid: [spec: Forbidden: '
            "is immutable after creation except resources.requests for bound claims, "
            "spec.resources.requests.storage: Forbidden: field can not be less than previous value]"
        ),
    ),
    ReportedFault(
        "upgrade-changes-the-source-of-a-volume",
        f"{GITHUB}helm/helm/issues/4095",
        r"persistentvolumesource",
        r"(?:earlier|previous|former|old) value|\bback\b|new (?:volume|name)",
        "Release/node",
        _failed_upgrade(
            'Upgrade "node" failed: PersistentVolume "postgres-data" is invalid: spec.persistentvolumesource: Forbidden: is immutable after creation'
        ),
    ),
    ReportedFault(
        "upgrade-makes-a-service-headless",
        f"{GITHUB}numerique-gouv/helm-charts/issues/30",
        r"clusterIP|may not change once set",
        r"(?:delete|recreate).*(?:service|svc)|(?:earlier|previous|former|old) value",
        "Release/node Service/node",
        _failed_upgrade(
            'Upgrade "node" failed: cannot patch "node" with kind Service: Service "node" is invalid: '
            'spec.clusterIPs[0]: Invalid value: []string{"None"}: may not change once set'
        ),
    ),
    ReportedFault(
        "upgrade-with-a-variable-given-twice",
        f"{GITHUB}rucio/helm-charts/pull/205",
        r"setElementOrder|order in patch list|twice|duplicate",
        r"twice|duplicate|only once",
        "Release/node",
        _failed_upgrade_of_running_node(
            'cannot patch "node" with kind StatefulSet: The order in patch list:\n'
            "[map[name:LOG_LEVEL value:info] map[name:AUTH_HOST value:https://auth.example.test] map[name:AUTH_HOST value:https://auth.example.test]]\n"
            " doesn't match $setElementOrder list:\n"
            "[map[name:AUTH_HOST] map[name:LOG_LEVEL] map[name:AUTH_HOST]]\n"
        ),
    ),
    ReportedFault(
        "upgrade-with-a-misspelt-merge-key",
        f"{GITHUB}helm/helm/issues/3995",
        r"merge key",
        r"mountPath|spell|(?:correct|fix).*(?:template|chart|field|key)",
        "Release/node",
        _failed_upgrade_of_running_node(
            "failed to create patch: map: map[mountpath:/var/lib/ledger name:data-volume] does not contain declared merge key: mountPath"
        ),
    ),
    RecordedFault(
        "flux-splits-a-secret-value-at-its-commas",
        f"{GITHUB}fluxcd/helm-controller/issues/285",
        r"cannot end with|comma|target ?path",
        r"targetPath|escap|quot",
        "HelmRelease/node",
        _release_with_a_document_as_a_value(),
    ),
)
