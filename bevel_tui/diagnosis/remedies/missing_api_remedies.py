"""Derive remedies for messages about something missing from the Kubernetes API: an object, a CRD or a permission."""

from __future__ import annotations

import re
from collections.abc import Mapping
from difflib import get_close_matches

from bevel_tui.diagnosis.knowledge.entries import compile_pattern
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.admission_refusals import advise_limit_range
from bevel_tui.diagnosis.messages.failed_connections import states_failed_connection
from bevel_tui.diagnosis.messages.quoted_message import QuotedMessage
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Remedy
from bevel_tui.text.shell import quoted

# ---------------------------------------------------------------- permissions

#: apimachinery: api/errors NewForbidden; apiserver: endpoints/handlers/responsewriters/errors.go
_FORBIDDEN = LazyRegex(
    r"User \\?\"system:serviceaccount:(?P<namespace>[\w.-]+):(?P<account>[\w.-]+)\\?\" cannot (?P<verb>\w+) resource "
    r"\\?\"(?P<resource>[\w./-]+)\\?\" in API group \\?\"(?P<group>[\w.-]*)\\?\"(?: in the namespace \\?\"(?P<place>[\w.-]+)\\?\")?"
)
#: the account has a binding, but its role is missing [apiserver: plugin/pkg/auth/authorizer/rbac]
_NO_ROLE = LazyRegex(r"RBAC: (?:cluster)?role\.rbac\S* \\?\"[^\"]+\" not found")
#: GKE Autopilot protects its own namespaces
_OTHER_AUTHORIZER = LazyRegex(r"authz.*\bnamespace \S+ is managed")
#: programs that list objects also watch them [client-go: informers]
_VERBS = {"list": "get,list,watch", "watch": "get,list,watch"}


def derive_permission(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy that grants a ServiceAccount the role and binding that it is missing."""
    match = _FORBIDDEN.search(quotation.text)
    if match is None or _NO_ROLE.search(quotation.text):
        return None
    if _OTHER_AUTHORIZER.search(quotation.text):
        return Remedy(
            "The cloud provider forbids this request, so a role will not help. Configure the application to use its own namespace "
            "(cert-manager: global.leaderElection.namespace)."
        )
    place = match["place"]
    resource = f"{match['resource']}.{match['group']}" if match["group"] else match["resource"]
    kinds = "ClusterRole and a ClusterRoleBinding"
    where = "all namespaces"
    if place:
        kinds = "Role and a RoleBinding"
        where = f"namespace {place}"
    text = f"ServiceAccount {match['namespace']}/{match['account']} needs a {kinds} to {match['verb']} {resource} in {where}."
    if quotation.finding.kind == "Challenge" and not place:
        return Remedy(
            f"Compare groupName in the issuer's solver ({match['group']}) with the group of the DNS webhook's APIService. If they "
            f"match, {text}",
            kubectl(None, "get apiservices"),
        )
    # permissions are checked before the API group is looked up, so the group may not exist
    if "." in match["group"] and not match["group"].endswith(".k8s.io"):
        text = f"First check that the operator or webhook that serves {match['group']} is installed. If so, {text}"
    if quotation.network and quotation.cluster.covers(match["namespace"]):
        return Remedy(
            f"{text} The first release in the namespace creates these objects. Deploy again.",
            quotation.settings.command,
        )
    check = "If the application was installed from a chart, check that the chart's binding refers to this account."
    if match["account"] == "default":
        check = "If the application has its own ServiceAccount, set serviceAccountName in its pod template instead."
    return Remedy(f"{text} {check}", _build_grant_command(match, resource))


def _build_grant_command(match: re.Match[str], resource: str) -> ShellCommand:
    prefix = "" if match["place"] else "cluster"
    role = quoted(f"{match['account']}-{match['resource'].replace('/', '-')}")
    verbs = "get,create,update" if match["resource"] == "leases" else _VERBS.get(match["verb"], match["verb"])
    create = f"create {prefix}role {role} --verb={verbs} --resource={quoted(resource)}"
    bind = f"create {prefix}rolebinding {role} --{prefix}role={role} --serviceaccount={match['namespace']}:{match['account']}"
    return kubectl(match["place"], create).and_then(kubectl(match["place"], bind))


# ---------------------------------------------------------------- definitions

#: apimachinery: api/meta/errors.go NoKindMatchError, NoResourceMatchError; Emissary: kubebootstrap
_NO_KIND = LazyRegex(
    r"no matches for (?:kind )?\\?\"?(?P<kind>\w+)\\?\"? in (?:version|group) \\?\"(?P<api>[\w./-]+)\\?\"|"
    r"unrecognized resource: (?P<other>\w+)|"
    r"could not find the requested resource \((?:get|list|post|put|patch|watch) (?P<resource>[\w.]+)\)|"
    r"customresourcedefinitions?(?:\.apiextensions\.k8s\.io)? \\?\"(?P<definition>[\w.-]+)\\?\" not found"
)
#: the software that installs an API group's CRDs, by the suffix of the group's name
_SOFTWARE = {
    "getambassador.io": "Emissary-ingress or the Edge Stack",
    "cert-manager.io": "cert-manager",
    "gateway.networking.k8s.io": "the Gateway API",
    "monitoring.coreos.com": "the Prometheus Operator",
    "snapshot.storage.k8s.io": "the CSI snapshot controller",
    "fluxcd.io": "Flux",
    "argoproj.io": "Argo CD",
    "istio.io": "Istio",
    "traefik.io": "Traefik",
    "haproxy.org": "the HAProxy ingress controller",
    "metallb.io": "MetalLB",
    "longhorn.io": "Longhorn",
}


#: built-in API groups, which have no CRDs
_BUILT_IN = frozenset(
    {
        "admissionregistration.k8s.io",
        "apiextensions.k8s.io",
        "apiregistration.k8s.io",
        "apps",
        "autoscaling",
        "batch",
        "certificates.k8s.io",
        "coordination.k8s.io",
        "discovery.k8s.io",
        "events.k8s.io",
        "extensions",
        "flowcontrol.apiserver.k8s.io",
        "networking.k8s.io",
        "node.k8s.io",
        "policy",
        "rbac.authorization.k8s.io",
        "scheduling.k8s.io",
        "storage.k8s.io",
    }
)


def derive_definition(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy if the cluster is missing a CRD or does not serve the requested version of it."""
    match = _NO_KIND.search(quotation.text)
    if match is None or compile_pattern("<<stored-manifest>>").search(quotation.text):
        return None
    wanted = match["kind"] or match["other"] or match["resource"] or match["definition"]
    api = match["api"] or ""
    group, _, version = api.partition("/")
    for definition in quotation.cluster.of("CustomResourceDefinition"):
        names = {definition.spec.text("names", "kind"), definition.spec.text("names", "plural"), definition.name}
        if wanted in names and group in {"", definition.spec.text("group")}:
            return _advise_on_version(definition, wanted, version)
    return _advise_on_missing_kind(wanted, api)


def _advise_on_version(definition: KubeObject, wanted: str, version: str) -> Remedy | None:
    served = [entry.text("name") for entry in definition.spec.parts("versions") if entry.flag("served")]
    if not version or version in served:
        return None
    return Remedy(
        f"The cluster's definition of {wanted} serves {', '.join(served) or 'no version'}, but {version} is needed. Install "
        "the definitions that match the software's version.",
        kubectl(None, f"get crd {quoted(definition.name)}"),
    )


def _advise_on_missing_kind(wanted: str, api: str) -> Remedy:
    group, _, version = api.partition("/")
    group = group or wanted.partition(".")[2]
    if group in _BUILT_IN:
        # an upgrade does not bring back a beta version that Kubernetes has removed
        other = "disable the option that needs this kind" if "beta" in version else "upgrade the cluster"
        return Remedy(
            f"This Kubernetes version does not serve {wanted} in {api or group}. "
            f"Use a chart or application that supports the cluster's version, or {other}.",
            kubectl(None, f"api-resources --api-group={group}"),
        )
    if api and "." not in group:  # the group of a custom resource definition always contains a dot
        return Remedy(
            f"{api} is not a valid apiVersion for {wanted}. Change it to the one that kubectl api-resources shows.",
            kubectl(None, "api-resources"),
        )
    software = next((title for end, title in _SOFTWARE.items() if group.endswith(end)), "")
    source = f"They come with {software}" if software else "They come with the software that reads these objects"
    return Remedy(
        f"The cluster is missing the custom resource definition for {wanted}. Install the definitions first. {source}, usually as a "
        "separate file or chart.",
        kubectl(None, "get customresourcedefinitions"),
    )


# ---------------------------------------------------------------- objects

#: messages about a missing object that include its kind: `secrets "x" not found`, `RuntimeClass "x" not found`, `no
#: PriorityClass with name x was found`, `service 'org/x' does not exist`
_MISSING = LazyRegex(
    r"\b(?P<kind>[A-Za-z]+)(?:\.[a-z][\w-]*)*:? \\?[\"'`](?P<name>[\w./:@-]+)\\?[\"'`] (?:(?:is|was) )?(?:not found|does not exist(?! in \[)|doesn't exist)"
    r"|\bno (?P<other_kind>\w+)(?: resource)? with name \\?[\"'`]?(?P<other_name>[\w./-]+?)\\?[\"'`]? (?:was )?(?:found|exists)"
)
#: two easily confused kinds, each with the annotation that refers to it
_ISSUERS = {"Issuer": "cert-manager.io/issuer", "ClusterIssuer": "cert-manager.io/cluster-issuer"}
#: how to get a missing object of each kind; {workload} is the object that refers to it
_CREATORS: Mapping[str, str] = {
    "RuntimeClass": "Compare {name} with the names of the cluster's RuntimeClasses. If none matches, install the runtime (such as Kata Containers or "
    "gVisor), or remove runtimeClassName from {workload} so that its pods use the default runtime.",
    "PriorityClass": "Create PriorityClass {name}, or remove priorityClassName from {workload}.",
    "StorageClass": "Set clusters[].storage in the preset to a class that exists, or install the storage driver that provides "
    "StorageClass {name}.",
    "IngressClass": "IngressClass {name} is installed together with its gateway. Install the gateway, or specify a class that exists.",
    "ServiceAccount": "The first release in the namespace creates ServiceAccount {name}. Reinstall that release.",
    "Namespace": "Create namespace {name}, or correct the setting that refers to it.",
    "Service": "Create Service {name} by installing the application that provides it, or correct the setting in {workload} that refers to it.",
    "Middleware": "Create Middleware {name}, or correct the route annotation that refers to it.",
    "ClusterRole": "A binding grants ClusterRole {name}, which is missing. Reinstall the application's chart or manifest.",
    "Secret": "Secret {name} does not exist. If it existed before, restore it from a backup (bevel-tui restore). Otherwise, install the component that "
    "creates it, or correct the setting that refers to it.",
    "ConfigMap": "ConfigMap {name} does not exist. Install the release that creates it, or correct the setting that refers to it.",
    "VolumeAttachment": "Kubernetes creates VolumeAttachments automatically. Restart the pod so that the volumes are attached to its replacement.",
    "VolumeSnapshotClass": "Create VolumeSnapshotClass {name} for the storage driver, or specify one that exists.",
}
_CLUSTER_WIDE = frozenset(
    {
        "ClusterRole",
        "IngressClass",
        "Namespace",
        "PriorityClass",
        "RuntimeClass",
        "StorageClass",
        "VolumeAttachment",
        "VolumeSnapshotClass",
    }
)
#: the fallback for all other kinds
_DEFAULT_ADVICE = (
    "{kind} {name} does not exist. Install the component that creates it, or correct the setting that refers to it."
)
_KINDS = {kind.lower(): kind for kind in (*_CREATORS, *_ISSUERS)}


def derive_object(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy that explains how to create the object that a message reports as missing."""
    for match in _MISSING.finditer(quotation.text):
        if states_failed_connection(quotation.text[match.end() :]):
            continue  # the lookup itself failed, so the object may exist
        kind = _read_kind(match)
        if kind:
            return _advise_on_missing_object(quotation, kind, match["name"] or match["other_name"])
    return None


def _read_kind(match: re.Match[str]) -> str | None:
    word = (match["kind"] or match["other_kind"]).lower()
    for singular in (word, word.removesuffix("s"), word.removesuffix("es")):
        if singular in _KINDS:
            return _KINDS[singular]
    is_custom_kind = re.search(r"[a-z][A-Z]", match["kind"] or "")
    return match["kind"] if is_custom_kind else None


def _advise_on_missing_object(quotation: QuotedMessage, kind: str, name: str) -> Remedy:
    if kind in _ISSUERS:
        return _advise_on_missing_issuer(quotation, kind, name)
    if (kind, name) == ("ServiceAccount", "default"):
        return Remedy(
            "kube-controller-manager creates ServiceAccount default in every namespace. If the namespace is new, wait a moment. "
            "Otherwise, check that kube-controller-manager is running, and read its log.",
            kubectl("kube-system", "get pods"),
        )
    if kind == "Secret" and quotation.finding.kind == "ClusterIssuer":
        return Remedy(
            f"A ClusterIssuer reads Secrets only from cert-manager's namespace. If Secret {name} is in another namespace, copy it there. "
            "If it was deleted, restore it from a backup.",
            kubectl(None, f"get secrets -A --field-selector {quoted(f'metadata.name={name}')}"),
        )
    text = _CREATORS.get(kind, _DEFAULT_ADVICE).format(kind=kind, name=name, workload=" ".join(quotation.workload))
    similar = get_close_matches(name.rpartition("/")[2], _list_names(quotation, kind), n=1)
    if similar:
        text += f" The cluster has {kind} {similar[0]}."
    place = None if kind in _CLUSTER_WIDE else quotation.finding.namespace
    return Remedy(text, kubectl(place, f"get {kind.lower()}"))


def _advise_on_missing_issuer(quotation: QuotedMessage, kind: str, issuer: str) -> Remedy:
    """Return the remedy for a missing Issuer or ClusterIssuer.

    The two kinds are often confused, and an Issuer only works in its own namespace.
    """
    place = quotation.finding.namespace
    other = next(each for each in _ISSUERS if each != kind)
    if issuer in _list_names(quotation, other):
        return Remedy(
            f"{other} {issuer} exists, but the certificate refers to {'an' if kind == 'Issuer' else 'a'} {kind} with this name. Change the kind to "
            f"{other} (annotation {_ISSUERS[other]} on the route, or issuerRef.kind).",
            kubectl(place, "get ingress,certificates -o yaml"),
        )
    where = f" in namespace {place}, because an Issuer works only in its own namespace" if kind == "Issuer" else ""
    return Remedy(
        f"Create {kind} {issuer}{where}, or refer to an issuer that exists (annotation {_ISSUERS[kind]} on the route).",
        kubectl(None, "get clusterissuers,issuers -A"),
    )


def _list_names(quotation: QuotedMessage, kind: str) -> list[str]:
    """Return the names of the objects of a kind that are usable from the finding's namespace."""
    return [obj.name for obj in quotation.cluster.of(kind) if obj.namespace in {None, quotation.finding.namespace}]


# ---------------------------------------------------------------- fields

#: apimachinery: pkg/util/validation/field/errors.go; admission plugins only write "FIELD is forbidden"
_FIELD = LazyRegex(
    r"\b(?P<field>(?:spec|metadata|data|webhooks)(?:\.[\w-]+|\[[^\]]+\])*): (?P<error>Required value|Invalid value|Forbidden|Unsupported value|"
    r"Duplicate value|Not found|Too long|Too many)(?:: (?P<reason>.{1,200}))?"
    r"|(?:is forbidden: )(?P<refused>[A-Za-z]\w*(?:\.\w+)+) is forbidden"
)


#: kubernetes: pkg/apis/core/validation, ValidateResourceRequirements
_ABOVE_LIMIT = LazyRegex(r"must be less than or equal to \S+ limit")


def derive_field(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy that identifies the field that the API server rejected, and where it is set."""
    match = _FIELD.search(quotation.text)
    if match is None:
        return None
    settings = quotation.settings
    workload = " ".join(quotation.workload)
    if match["refused"]:
        return Remedy(
            f"An admission plugin in the API server forbids {match['refused']}. Disable this plugin (SecurityContextDeny forbids most "
            f"fields of this kind), or remove the field from {workload}.",
            settings.command,
        )
    kind, name = quotation.workload
    has_invalid_revision_label = kind == "StatefulSet" and f'metadata.labels: Invalid value: "{name}-' in quotation.text
    if has_invalid_revision_label and "63" in quotation.text:
        return Remedy(
            f"Shorten the name of {workload} to at most 52 characters. Kubernetes adds a hash to the name and uses the result as a pod label.",
            settings.command,
        )
    if _ABOVE_LIMIT.search(quotation.text):
        return Remedy(
            f"Raise the container's limit in {workload}, or lower its request. A container without a limit gets the default of the namespace's LimitRange.",
            kubectl(quotation.finding.namespace, "describe limitrange"),
        )
    verb = "Set" if match["error"] == "Required value" else "Correct"
    origin = f" {settings.text}" if quotation.network else ""
    webhooks = _list_pod_mutators(quotation)
    if webhooks:
        origin += f" If the template is valid, a mutating webhook has changed the pod: check {', '.join(webhooks[:3])}."
    elif match["error"] == "Duplicate value" and 'Pod "' in quotation.text:  # the API server accepted the template
        origin += " If the template has this entry only once, a mutating webhook adds the second. Rename the one in the template."
    return Remedy(f"{verb} field {match['field']} in {workload}.{origin}", settings.command)


def _list_pod_mutators(quotation: QuotedMessage) -> list[str]:
    names = []
    for configuration in quotation.cluster.of("MutatingWebhookConfiguration"):
        rules = (rule for hook in configuration.parts("webhooks") for rule in hook.parts("rules"))
        if any("pods" in rule.texts("resources") for rule in rules):
            names.append(configuration.name)
    return names


#: client-go: a program requests an API version that the cluster does not serve
_OLD_API = LazyRegex(
    r"(?:list|watch|get)(?:ing)? (?:\*?v\d\w*\.)?(?P<kind>[A-Z]\w+)\b[^(]{0,40}could not find the requested resource(?! \()"
)


def derive_api_version(quotation: QuotedMessage) -> Remedy | None:
    """Return a remedy if a program requests an API version that the cluster does not serve."""
    match = _OLD_API.search(quotation.text)
    if match is None:
        return None
    return Remedy(
        f"The application uses an API version of {match['kind']} that this cluster does not serve. Switch to a version of the "
        "application that supports this cluster.",
        kubectl(None, "version"),
    )


def derive_limit_range(quotation: QuotedMessage) -> Remedy | None:
    """Suggest a LimitRange with defaults if containers do not specify the resources that a quota requires."""
    return advise_limit_range(quotation.text, quotation.finding.namespace)
