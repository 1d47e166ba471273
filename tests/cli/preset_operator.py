"""The kinds of objects that a deployed network consists of."""

from __future__ import annotations

KINDS = [
    ("v1", "Namespace"), ("v1", "ConfigMap"), ("v1", "Secret"), ("v1", "Service"), ("v1", "Pod"),
    ("v1", "PersistentVolumeClaim"), ("apps/v1", "StatefulSet"), ("apps/v1", "Deployment"), ("batch/v1", "Job"),
    ("storage.k8s.io/v1", "StorageClass"), ("getambassador.io/v3alpha1", "Mapping"),
    ("getambassador.io/v3alpha1", "TCPMapping"),
]  # fmt: skip
