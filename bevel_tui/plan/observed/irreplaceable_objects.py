"""Select the Secrets and ConfigMaps that a deployment cannot recreate with the same content.

These are the objects that `backup` saves, and that `cleanup` must not delete without a copy.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from bevel_tui.records.labels import MANAGED_BY
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import KeysStep, ObjectRef, Produced, ReleaseStep, SecretStep, Step

_SYSTEM_SECRET_TYPES = frozenset({"helm.sh/release.v1", "kubernetes.io/service-account-token"})
_SYSTEM_CONFIG_MAPS = frozenset({"kube-root-ca.crt", "openshift-service-ca.crt"})
#: label and annotation prefixes of objects that a controller (Istio, trust-manager, Kyverno, Reflector) creates and
#: maintains in every namespace
_CONTROLLERS = ("istio.io/config", "trust.cert-manager.io/", "generate.kyverno.io/", "reflector.v1.k8s.emberstack.com/")


def select_irreplaceable(objects: Iterable[KubeObject], steps: Sequence[Step]) -> Iterator[KubeObject]:
    """Yield the objects that neither the plan's `steps` nor a controller would recreate."""
    recreated = {ref for step in steps for ref in _list_recreated_objects(step)}
    needed = {(item.ref.namespace, item.ref.name) for item in list_produced_objects(steps)}
    for obj in objects:
        if _is_system_object(obj) or (obj.kind, obj.namespace, obj.name) in recreated:
            continue
        if (obj.namespace, obj.name) in needed or not is_controller_managed(obj):
            yield obj


def list_produced_objects(steps: Iterable[Step]) -> Iterator[Produced]:
    """Yield the objects created by these steps that a chart could not recreate with the same content."""
    for step in steps:
        if isinstance(step, ReleaseStep):
            yield from (produced for produced in step.produces if produced.keep)
        elif isinstance(step, KeysStep):
            yield Produced(ObjectRef("v1", "Secret", step.name, step.namespace), keep=True)


def is_controller_managed(obj: KubeObject) -> bool:
    """Return whether a controller in the cluster manages the object and would recreate it."""
    return bool(obj.owners) or any(name.startswith(_CONTROLLERS) for name in (*obj.labels, *obj.annotations))


def _list_recreated_objects(step: Step) -> Iterator[tuple[str, str | None, str]]:
    """Yield the kind, namespace and name of each object that a deployment recreates with the same content.

    This includes everything the charts render. These objects are matched by name, because scripts may have replaced
    them and dropped Helm's labels. It also includes the Secrets defined in the preset (registry credentials and the
    Vault token), because the preset's owner has their values.
    """
    if isinstance(step, SecretStep):
        yield "Secret", step.namespace, step.name
    elif isinstance(step, ReleaseStep):
        for item in step.expects:
            yield item.ref.kind, item.ref.namespace, item.ref.name


def _is_system_object(obj: KubeObject) -> bool:
    """Return whether the object is managed by Helm or by the cluster itself."""
    return (
        obj.text("type") in _SYSTEM_SECRET_TYPES
        or obj.name in _SYSTEM_CONFIG_MAPS
        or obj.labels.get(MANAGED_BY) == "Helm"
    )
