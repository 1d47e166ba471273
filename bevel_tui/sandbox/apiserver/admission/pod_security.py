"""Pod Security Admission for the baseline and restricted levels, which a namespace selects with its ``enforce`` label.

This module implements the Kubernetes 1.34 checks for Linux pods [pod-security-admission: policy/check_*.go], except
those for SELinux options, /proc mounts and probe hosts.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from bevel_tui.records.objects import JsonView, KubeObject, MutableObject, PodSpec
from bevel_tui.sandbox.apiserver.admission.pod_defaults import list_containers
from bevel_tui.sandbox.apiserver.errors import forbidden
from bevel_tui.sandbox.apiserver.store import Store

_ENFORCE = "pod-security.kubernetes.io/enforce"
#: the reason and its details
Violation = tuple[str, str]
_CAPABILITIES = frozenset(
    [
        "AUDIT_WRITE",
        "CHOWN",
        "DAC_OVERRIDE",
        "FOWNER",
        "FSETID",
        "KILL",
        "MKNOD",
        "NET_BIND_SERVICE",
        "SETFCAP",
        "SETGID",
        "SETPCAP",
        "SETUID",
        "SYS_CHROOT",
    ]
)
_SYSCTLS = frozenset(
    [
        "kernel.shm_rmid_forced",
        "net.ipv4.ip_local_port_range",
        "net.ipv4.tcp_syncookies",
        "net.ipv4.ping_group_range",
        "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ip_local_reserved_ports",
        "net.ipv4.tcp_keepalive_time",
        "net.ipv4.tcp_fin_timeout",
        "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_rmem",
        "net.ipv4.tcp_wmem",
    ]
)
_VOLUMES = frozenset(
    [
        "configMap",
        "csi",
        "downwardAPI",
        "emptyDir",
        "ephemeral",
        "image",
        "persistentVolumeClaim",
        "projected",
        "secret",
    ]
)
_SECCOMP = frozenset({"RuntimeDefault", "Localhost"})


def check_pod(store: Store, pod: MutableObject) -> None:
    """Raise ApiRefusal(403) if a new pod violates the Pod Security level of its namespace."""
    labels = KubeObject(store.get("namespaces", None, pod["metadata"]["namespace"])).labels
    level = labels.get(_ENFORCE, "privileged")
    version = labels.get(f"{_ENFORCE}-version", "latest")
    if level not in {"baseline", "restricted"}:
        return
    violation_texts = [
        f"{reason} ({details})" if details else reason for reason, details in violations(pod["spec"], level)
    ]
    if violation_texts:
        refusal_reason = f'violates PodSecurity "{level}:{version}": {", ".join(violation_texts)}'
        raise forbidden("pods", "", pod["metadata"].get("name", ""), refusal_reason)


def violations(spec: MutableObject, level: str) -> Iterator[Violation]:
    """Yield a pod's violations of a Pod Security level, in the order in which Kubernetes reports them."""
    restricted = level == "restricted"
    # a restricted check replaces the baseline check that it covers
    checks: tuple[Callable[[MutableObject], Violation | None], ...] = (
        *(() if restricted else (_check_capabilities,)),
        _check_host_namespaces,
        *(() if restricted else (_check_host_paths,)),
        _check_host_ports,
        _check_privileged,
        *(() if restricted else (_check_seccomp,)),
        _check_sysctls,
        *(
            (
                _check_escalation,
                _check_capabilities_dropped,
                _check_volume_types,
                _check_run_as_non_root,
                _check_run_as_user,
                _check_seccomp_is_set,
            )
            if restricted
            else ()
        ),
    )
    for check_spec in checks:
        violation = check_spec(spec)
        if violation is not None:
            yield violation


def _pod_context(spec: MutableObject) -> JsonView:
    return JsonView(spec).part("securityContext")


def _security_contexts(spec: MutableObject) -> Iterator[tuple[str, JsonView]]:
    for container in PodSpec(spec).all_containers:
        yield container.name, container.part("securityContext")


def _quote_names(names: Iterable[str]) -> str:
    return ", ".join(f'"{name}"' for name in names)


def _describe_names(noun: str, names: list[str]) -> str:
    """Format a list of names for a message, such as ``container "a"`` or ``containers "a", "b"``."""
    return f"{noun}{'' if len(names) == 1 else 's'} {_quote_names(names)}"


def _describe_violators(spec: MutableObject, is_forbidden: Callable[[JsonView], bool]) -> str:
    """Describe where the spec sets a forbidden security context, such as ``pod and container "a"``.

    Return an empty string if it sets none.
    """
    violators = ["pod"] if is_forbidden(_pod_context(spec)) else []
    names = [name for name, context in _security_contexts(spec) if is_forbidden(context)]
    if names:
        violators.append(_describe_names("container", names))
    return " and ".join(violators)


# ---------------------------------------------------------------- baseline


def _check_capabilities(spec: MutableObject) -> Violation | None:
    bad = {name: set(c.texts("capabilities", "add")) - _CAPABILITIES for name, c in _security_contexts(spec)}
    names = [name for name, added in bad.items() if added]
    added = sorted(set().union(*bad.values()))
    details = f"{_describe_names('container', names)} must not include {_quote_names(added)} in securityContext.capabilities.add"
    return ("non-default capabilities", details) if names else None


def _check_host_namespaces(spec: MutableObject) -> Violation | None:
    shared = [f"{key}=true" for key in ("hostNetwork", "hostPID", "hostIPC") if spec.get(key)]
    return ("host namespaces", ", ".join(shared)) if shared else None


def _check_host_paths(spec: MutableObject) -> Violation | None:
    names = [volume["name"] for volume in spec.get("volumes") or () if "hostPath" in volume]
    return ("hostPath volumes", _describe_names("volume", names)) if names else None


def _check_host_ports(spec: MutableObject) -> Violation | None:
    ports_by_container = {
        container["name"]: [port["hostPort"] for port in container.get("ports") or () if port.get("hostPort")]
        for container in list_containers(spec)
    }
    names = [name for name, ports in ports_by_container.items() if ports]
    ports = sorted({str(port) for each in ports_by_container.values() for port in each})
    details = f"{_describe_names('container', names)} use{'s' if len(names) == 1 else ''} hostPort{'' if len(ports) == 1 else 's'} {', '.join(ports)}"
    return ("hostPort", details) if names else None


def _check_privileged(spec: MutableObject) -> Violation | None:
    names = [name for name, context in _security_contexts(spec) if context.get("privileged")]
    details = f"{_describe_names('container', names)} must not set securityContext.privileged=true"
    return ("privileged", details) if names else None


def _check_seccomp(spec: MutableObject) -> Violation | None:
    def read_type(context: JsonView) -> str:
        return str(context.part("seccompProfile").get("type", "RuntimeDefault"))

    violators = _describe_violators(spec, lambda context: read_type(context) not in _SECCOMP)
    types = {read_type(_pod_context(spec)), *(read_type(context) for _, context in _security_contexts(spec))}
    details = (
        f"{violators} must not set securityContext.seccompProfile.type to {_quote_names(sorted(types - _SECCOMP))}"
    )
    return ("seccompProfile", details) if violators else None


def _check_sysctls(spec: MutableObject) -> Violation | None:
    requested_sysctls = [sysctl["name"] for sysctl in _pod_context(spec).parts("sysctls")]
    bad = [name for name in requested_sysctls if name not in _SYSCTLS]
    return ("forbidden sysctls", ", ".join(bad)) if bad else None


# ---------------------------------------------------------------- restricted


def _check_escalation(spec: MutableObject) -> Violation | None:
    names = [name for name, context in _security_contexts(spec) if context.get("allowPrivilegeEscalation") is not False]
    details = f"{_describe_names('container', names)} must set securityContext.allowPrivilegeEscalation=false"
    return ("allowPrivilegeEscalation != false", details) if names else None


def _check_capabilities_dropped(spec: MutableObject) -> Violation | None:
    containers_without_drop = []
    containers_with_add = []
    added = set()
    for name, context in _security_contexts(spec):
        if "ALL" not in context.texts("capabilities", "drop"):
            containers_without_drop.append(name)
        extra_capabilities = set(context.texts("capabilities", "add")) - {"NET_BIND_SERVICE"}
        if extra_capabilities:
            containers_with_add.append(name)
            added |= extra_capabilities
    messages = []
    if containers_without_drop:
        messages.append(
            f'{_describe_names("container", containers_without_drop)} must set securityContext.capabilities.drop=["ALL"]'
        )
    if containers_with_add:
        capabilities = f"{_quote_names(sorted(added))} in securityContext.capabilities.add"
        messages.append(f"{_describe_names('container', containers_with_add)} must not include {capabilities}")
    return ("unrestricted capabilities", "; ".join(messages)) if messages else None


def _check_volume_types(spec: MutableObject) -> Violation | None:
    bad = {v["name"]: next(iter(v.keys() - {"name"}), "unknown") for v in spec.get("volumes") or () if not _VOLUMES & v.keys()}  # fmt: skip
    types = sorted(set(bad.values()))
    uses = f"use{'s' if len(bad) == 1 else ''} restricted volume type{'' if len(types) == 1 else 's'} {_quote_names(types)}"
    return ("restricted volume types", f"{_describe_names('volume', list(bad))} {uses}") if bad else None


def _check_run_as_non_root(spec: MutableObject) -> Violation | None:
    violators = _describe_violators(spec, lambda context: context.get("runAsNonRoot") is False)
    if violators:
        return "runAsNonRoot != true", f"{violators} must not set securityContext.runAsNonRoot=false"
    if _pod_context(spec).get("runAsNonRoot"):
        return None
    unset_containers = [name for name, context in _security_contexts(spec) if context.get("runAsNonRoot") is None]
    details = f"pod or {_describe_names('container', unset_containers)} must set securityContext.runAsNonRoot=true"
    return ("runAsNonRoot != true", details) if unset_containers else None


def _check_run_as_user(spec: MutableObject) -> Violation | None:
    violators = _describe_violators(spec, lambda context: context.get("runAsUser") == 0)
    return ("runAsUser=0", f"{violators} must not set runAsUser=0") if violators else None


def _check_seccomp_is_set(spec: MutableObject) -> Violation | None:
    bad = _check_seccomp(spec)
    if bad is not None or _pod_context(spec).get("seccompProfile"):
        return bad
    unset_containers = [name for name, context in _security_contexts(spec) if not context.get("seccompProfile")]
    details = f'pod or {_describe_names("container", unset_containers)} must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"'
    return ("seccompProfile", details) if unset_containers else None
