"""Builders for hand-written Kubernetes manifests, and a lookup for the conditions in an object's status."""

from __future__ import annotations

from typing import Any


def operator_kind(plural: str, kind: str) -> dict[str, Any]:
    """A kind of the Prometheus operator, without the schema of its fields."""
    anything = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": anything}}
    group = "monitoring.coreos.com"
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}"},
        "spec": {
            "group": group,
            "scope": "Namespaced",
            "names": {"plural": plural, "singular": kind.lower(), "kind": kind, "listKind": f"{kind}List"},
            "versions": [version],
        },
    }


def pod_template(labels: dict[str, str], **spec: Any) -> dict[str, Any]:
    body = {"containers": [{"name": "main", "image": "example.com/main:1"}], **spec}
    return {"metadata": {"labels": labels}, "spec": body}


def job(name: str = "work", *, backoff: int = 2, template: dict[str, Any] | None = None) -> dict[str, Any]:
    return {
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name, "namespace": "test"},
        "spec": {"backoffLimit": backoff, "template": template or pod_template({}, restartPolicy="OnFailure")},
    }


def condition(obj: dict[str, Any], kind: str) -> dict[str, Any]:
    return next((c for c in obj.get("status", {}).get("conditions", ()) if c["type"] == kind), {})
