"""Simulates unreachable admission webhooks, whose failure policy decides whether a write is rejected.

The sandbox never calls a webhook, because it runs no software that could respond. A webhook allows every write as long
as its Service has a ready endpoint, or if it is configured with a URL.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, Object, matches_selector
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from bevel_tui.sandbox.apiserver.kinds import Kind
from bevel_tui.sandbox.apiserver.store import Store

_GROUP = "admissionregistration.k8s.io"
_PLURALS = (f"mutatingwebhookconfigurations.{_GROUP}", f"validatingwebhookconfigurations.{_GROUP}")


def call_webhooks(store: Store, kind: Kind, obj: MutableObject, operation: str) -> None:
    """Raise ApiRefusal(500) if a matching webhook has no ready endpoint and its failure policy is Fail."""
    if kind.group == _GROUP:  # a broken webhook must not block its own repair
        return
    for hook in _find_matching_webhooks(store, kind, obj, operation):
        service = hook.part("clientConfig", "service")
        unreachable_reason = _find_unreachable_reason(store, service) if service else ""
        if unreachable_reason and hook.get("failurePolicy", "Fail") == "Fail":
            host = f"{service['name']}.{service['namespace']}.svc:{service.get('port') or 443}"
            path = f"{service.get('path') or '/'}?timeout={hook.get('timeoutSeconds') or 10}s"
            call_error = f'failed to call webhook: Post "https://{host}{path}": {unreachable_reason}'
            message = f'failed calling webhook "{hook["name"]}": {call_error}'
            raise ApiRefusal(
                500, f"Internal error occurred: {message}", reason="InternalError",
                details={"causes": [{"message": message}]},
            )  # fmt: skip


def _find_matching_webhooks(store: Store, kind: Kind, obj: MutableObject, operation: str) -> Iterator[JsonView]:
    """Yield the webhooks that match a write, mutating webhooks first."""
    namespace = obj["metadata"].get("namespace")
    namespace_object = store.get("namespaces", None, namespace) if namespace else None
    labels = KubeObject(obj).labels
    namespace_labels = KubeObject(namespace_object or obj).labels if namespace or kind.kind == "Namespace" else None
    for plural in _PLURALS:
        for config in sorted(map(KubeObject, store.collection(plural).all(None)), key=lambda config: config.name):
            for hook in config.parts("webhooks"):
                is_excluded = namespace_labels is not None and not matches_selector(
                    hook.part("namespaceSelector"), namespace_labels
                )
                if is_excluded or not matches_selector(hook.part("objectSelector"), labels):
                    continue
                if any(_rule_matches(rule, kind, operation) for rule in hook.get("rules") or ()):
                    yield hook


def _rule_matches(rule: Object, kind: Kind, operation: str) -> bool:
    required_values = ((kind.group, "apiGroups"), (kind.version, "apiVersions"), (operation, "operations"))
    if not all({"*", value} & set(rule.get(field) or ()) for value, field in required_values):
        return False
    scope = "Namespaced" if kind.namespaced else "Cluster"
    return bool({"*", "*/*", kind.plural} & set(rule.get("resources") or ())) and rule.get("scope", "*") in {"*", scope}


def _find_unreachable_reason(store: Store, service: JsonView) -> str:
    """Return why a webhook's Service is unreachable, or an empty string if it has a ready endpoint."""
    namespace = service["namespace"]
    name = service["name"]
    if store.get("services", namespace, name) is None:
        return f'service "{name}" not found'
    for endpoint_slice in map(KubeObject, store.collection("endpointslices.discovery.k8s.io").all(namespace)):
        if endpoint_slice.labels.get("kubernetes.io/service-name") != name:
            continue
        if any(endpoint.value("conditions", "ready") is not False for endpoint in endpoint_slice.parts("endpoints")):
            return ""
    return f'no endpoints available for service "{name}"'
