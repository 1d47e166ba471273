"""The pod settings in a preset (images, sizes, labels and scheduling), for the network, a cluster or a role.

All levels accept the same fields, and the more specific level wins. From lowest to highest precedence, the levels are
the network, the cluster, the role in the network, and the role in the cluster. Maps are merged key by key, and all
other values are replaced.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from bevel_tui.records.fields import Model, Name, Text
from bevel_tui.records.variables import Variables
from bevel_tui.text.quantities import number, quantity

Size = Literal["production", "small"]

PUBLIC_REGISTRIES = frozenset({"docker.io", "index.docker.io", "ghcr.io", "quay.io", "gcr.io", "registry.k8s.io"})

ServiceMesh = Literal["linkerd", "istio-ambient"]
#: `job` covers every pod that runs to completion: hooks, Jobs, and bevel-tui's pods for checks, backups and renewals
Role = Literal[
    "ca",
    "orderer",
    "peer",
    "chaincode",
    "console",
    "validator",
    "member",
    "transaction-manager",
    "steward",
    "network-service",
    "network-map",
    "notary",
    "node",
    "ipfs",
    "gateway",
    "external-dns",
    "job",
]


def _stringify_number(value: object) -> object:
    return str(value) if type(value) in (int, float) else value


def _check_cores(text: str) -> str:
    cores = number(text)
    if cores is None or not 0.001 <= cores <= 1024:
        raise ValueError("must be a number of cores, such as 2 or 500m")
    return text


def _check_bytes(text: str) -> str:
    # Kubernetes would accept 512m and 512, but they mean half a byte and 512 bytes
    if (number(text) or 0) >= 10**6:
        return text
    with_unit = re.fullmatch(r" *([0-9]+(?:[.,][0-9]+)?) *([kmgtp])i?b? *", text, re.IGNORECASE)
    if with_unit is None:
        raise ValueError("must be a size such as 512Mi or 4Gi: a positive number, directly followed by Mi, Gi or Ti")
    spelling = f"{with_unit[1].replace(',', '.')}{with_unit[2].upper()}i"
    if quantity(spelling) < 10**6:
        raise ValueError("must be at least 1Mi")
    raise ValueError(f"is not a valid Kubernetes size; did you mean {spelling}?")


Cores = Annotated[
    Annotated[str, Field(max_length=20)],
    BeforeValidator(_stringify_number, json_schema_input_type=str | float),
    AfterValidator(_check_cores),
]
Bytes = Annotated[str, Field(max_length=20), BeforeValidator(_stringify_number), AfterValidator(_check_bytes)]

_HOST = r"[a-zA-Z0-9]([-a-zA-Z0-9.]*[a-zA-Z0-9])?(:[0-9]{1,5})?"
_PATH = r"(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*"
MIRROR_PATTERN = f"^{_HOST}{_PATH}$"
IMAGE_PATTERN = rf"^[-a-zA-Z0-9._]+(:[0-9]{{1,5}})?{_PATH}(:[a-zA-Z0-9_][-a-zA-Z0-9._]*)?(@sha256:[0-9a-f]{{64}})?$"
_WORD = r"[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
KEY_PATTERN = rf"^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?{_WORD}$"
LABEL_PATTERN = f"^({_WORD})?$"
OBJECT_NAME_PATTERN = r"^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"

Image = Annotated[str, Field(pattern=IMAGE_PATTERN, max_length=512)]
Key = Annotated[str, Field(pattern=KEY_PATTERN, max_length=317)]
ObjectName = Annotated[str, Field(pattern=OBJECT_NAME_PATTERN, max_length=253)]


class Toleration(Model):
    """A toleration, as in a pod spec."""

    key: Text | None = Field(
        None, description="Taint key. To tolerate all taints, omit the key and use the `Exists` operator."
    )
    operator: Literal["Exists", "Equal"] = Field(
        "Equal", description="`Equal` compares the key and the value; `Exists` compares only the key."
    )
    value: str | None = Field(None, description="Taint value to match when the operator is `Equal`.")
    effect: Literal["NoSchedule", "PreferNoSchedule", "NoExecute"] | None = Field(
        None, description="Taint effect. Default: all effects."
    )


class Amounts(Model):
    """Amounts of CPU and memory for a container."""

    cpu: Cores | None = Field(None, description="Number of cores, such as 2 or 500m.")
    memory: Bytes | None = Field(None, description="Memory, such as 512Mi or 4Gi.")


class Resources(Model):
    """Requests and limits, as in a container's spec."""

    requests: Amounts = Field(Amounts(), description="Resources that the scheduler reserves for the container.")
    limits: Amounts = Field(Amounts(), description="Maximum resources that the container can use.")

    @model_validator(mode="after")
    def _check_order(self) -> Resources:
        for name in Amounts.model_fields:
            request = getattr(self.requests, name)
            limit = getattr(self.limits, name)
            if request and limit and quantity(request) > quantity(limit):
                raise ValueError(f"the {name} request ({request}) is greater than its limit ({limit})")
        return self


class PodSettings(Model):
    """The pod settings that can be set for the network, a cluster or a role."""

    size: Size | None = Field(
        None,
        description="Default CPU, memory and volume sizes: `production`, or `small` for laptops and trials. "
        "Default: `production` with `defaults: 2026`, otherwise the sizes of the charts.",
    )
    resources: Resources = Field(
        Resources(), description="CPU and memory of each pod's main container. Overrides `size`."
    )
    database_resources: Resources = Field(
        Resources(), description="CPU and memory of a node's database: CouchDB, Tessera's MySQL or Corda's H2."
    )
    sidecar_resources: Resources = Field(
        Resources(), description="CPU and memory of all other containers, including init containers."
    )
    volume: Bytes | None = Field(
        None,
        description="Size of the volume that holds a node's ledger. Increasing it expands the claims of a running network.",
    )
    database_volume: Bytes | None = Field(None, description="Size of a node's database volume.")
    mirror: Annotated[str, Field(pattern=MIRROR_PATTERN, max_length=200)] | None = Field(
        None,
        description="Registry and path from which all images are pulled. The image ghcr.io/a/b:1 becomes "
        "MIRROR/ghcr.io/a/b:1. `bevel-tui images` lists the images to copy.",
    )
    images: dict[Image, Image] = Field(
        {},
        description="Images to replace, as a map from an image to its replacement. A key without a tag matches all "
        "tags. A replacement without a tag keeps the tag. `mirror` does not apply to replacements.",
    )
    pull_secret: ObjectName | None = Field(
        None, description="Name of an existing pull secret in the pods' namespace. Default: `registry.pull_secret`."
    )
    labels: dict[Key, Annotated[str, Field(pattern=LABEL_PATTERN)]] = Field(
        {}, description="Additional labels for the pods and their workloads."
    )
    annotations: dict[Key, str] = Field({}, description="Additional annotations for the pods.")
    node_selector: dict[str, str] = Field({}, description="Labels that a Kubernetes node must have.")
    tolerations: Annotated[tuple[Toleration, ...], Field(max_length=50)] | None = Field(
        None, description="Taints that the pods tolerate."
    )
    affinity: dict[Literal["nodeAffinity", "podAffinity", "podAntiAffinity"], dict[str, Any]] = Field(
        {}, description="Affinity, as in a pod spec."
    )
    priority_class: ObjectName | None = Field(None, description="Name of an existing PriorityClass.")


#: container purpose -> the field that holds its resources
RESOURCE_FIELDS = {"main": "resources", "database": "database_resources", "sidecar": "sidecar_resources"}


class RoleSettings(PodSettings):
    """Settings for the pods of one role. The role `transaction-manager` is Tessera."""

    env: Variables = Field(
        {},
        description="Environment variables for the role's main container, as strings or secret references. Changing them "
        "restarts the pods, one node at a time. You cannot set variables that bevel-tui relies on. Not available for "
        "the `job` role.",
    )
    values: dict[str, Any] = Field(
        {},
        description="Values for the role's Helm chart, as a last resort. You cannot set values that bevel-tui relies on.",
    )


class Pods(PodSettings):
    """Settings for all pods, including hooks, gateways and the pods that bevel-tui starts itself."""

    roles: dict[Role, RoleSettings] = Field(
        {}, description="Settings for individual roles, which override the general pod settings."
    )
    disruption_budget: bool | None = Field(
        None,
        description="Whether a PodDisruptionBudget protects the quorum. Default: true with `defaults: 2026`, unless the "
        "cluster has only one Kubernetes node. For a single-node cluster, set it to false if you use `export` or "
        "cannot list Kubernetes nodes. With `network_policy: false`, only organizations with redundant orderers "
        "or validators get budgets.",
    )
    network_policy: bool | None = Field(
        None,
        description="Whether a NetworkPolicy limits the connections to the nodes. Default: true for a new network. Adding it "
        "to a running network restarts the nodes.",
    )
    client_namespaces: Annotated[tuple[Name, ...], Field(max_length=100)] | None = Field(
        None,
        description="Namespaces whose pods the NetworkPolicy allows to reach the nodes' endpoints. Default: none behind a "
        "gateway or with `access: members`, and otherwise all.",
    )
    allow_mesh: ServiceMesh | None = Field(
        None,
        description="Service mesh whose tunnel the NetworkPolicy allows. Clients in the mesh can then reach every port of "
        "the nodes, including those for administration, unless a mesh policy prevents it.",
    )


def make_resources(requests: str, limits: str) -> Resources:
    """Parse requests and limits. Each is a CPU amount followed by a memory amount, such as ``500m 1Gi``."""
    amounts = [Amounts(cpu=cpu, memory=memory) for cpu, memory in (requests.split(), limits.split())]
    return Resources(requests=amounts[0], limits=amounts[1])


@dataclass(frozen=True, slots=True, kw_only=True)
class PodDefaults:
    """A platform's default pod settings. The scripts in its charts must be able to run as any user."""

    #: the resources of the main container
    resources: Mapping[Role, Mapping[Size, Resources]]
    database_resources: Mapping[Size, Resources]
    #: the role whose nodes form the quorum, and the minimum number of nodes needed to tolerate one failure
    voters: tuple[Role, int]
    #: name prefixes of the workloads that must run as root
    root_workloads: tuple[str, ...] = ()


def merge_trees(weaker: Mapping[str, Any], stronger: Mapping[str, Any]) -> dict[str, Any]:
    """Merge maps recursively. Any other value in `stronger` replaces the one in `weaker`."""
    merged = dict(weaker)
    for key, value in stronger.items():
        are_maps = isinstance(value, Mapping) and isinstance(merged.get(key), Mapping)
        merged[key] = merge_trees(merged[key], value) if are_maps else value
    return merged


@lru_cache(maxsize=256)  # a plan merges the same few values for every release
def merge_resources(weaker: Resources, stronger: Resources) -> Resources:
    """Merge requests and limits, with `stronger` taking precedence.

    If a request would exceed its limit, whichever of the two came from `weaker` is set to the value of the other.
    """
    requests = {}
    limits = {}
    for name in Amounts.model_fields:
        request = getattr(stronger.requests, name) or getattr(weaker.requests, name)
        limit = getattr(stronger.limits, name) or getattr(weaker.limits, name)
        if request and limit and quantity(request) > quantity(limit):
            request = limit = getattr(stronger.requests, name) or limit
        requests[name] = request
        limits[name] = limit
    return Resources(requests=Amounts(**requests), limits=Amounts(**limits))


def combine_settings(*levels: PodSettings | None) -> RoleSettings:
    """Merge the pod settings from several levels, given in order of increasing precedence."""
    tree: dict[str, object] = {}
    resources = dict.fromkeys(RESOURCE_FIELDS.values(), Resources())
    for level in levels:
        if level is None or not level.model_fields_set:
            continue
        tree = merge_trees(
            tree, level.model_dump(mode="json", include=set(RoleSettings.model_fields) - {"env"}, exclude_defaults=True)
        )
        resources = {field: merge_resources(weaker, getattr(level, field)) for field, weaker in resources.items()}
    return RoleSettings.model_validate({**tree, **resources})
