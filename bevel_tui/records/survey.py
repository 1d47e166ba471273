"""Facts about a kubeconfig context and about this machine, for screens and prompts."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from pydantic import BaseModel, ConfigDict

from bevel_tui.records.checks import CheckStatus
from bevel_tui.records.problem import Problem

#: the progress of the survey; `login`: a credential plugin needs the terminal and was not started
SurveyState = Literal["waiting", "asking", "login", "reachable", "dead"]
#: providers of Kubernetes clusters, as users call them
Provider = Literal["EKS", "AKS", "GKE", "DOKS", "OpenShift", "kind", "minikube", "k3s", "plain"]


@dataclass(frozen=True, slots=True)
class FoundGateway:
    """An installed gateway: its kind as in presets, the name of its Service or Gateway, and its address."""

    kind: Literal["haproxy", "ambassador", "gateway-api", "istio"]
    namespace: str
    service: str
    address: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class SurveyRow:
    """Facts about one context. A later row for the same context replaces the earlier one. `complete`: no further row
    follows.

    None and empty texts are unknown values; `unread` lists those that could not be read. `cpu` is in cores and
    `memory` in bytes, both as allocatable on the nodes. `seconds` is the time until the first answer.
    """

    context: str
    server: str
    user: str = ""
    file: str = ""
    current: bool = False
    insecure: bool = False
    #: whether a credential plugin provides the login
    has_plugin: bool = False
    state: SurveyState = "waiting"
    complete: bool = False
    #: for contexts that cannot be used: the reason, and the remedy
    cause: str = ""
    remedy: str = ""
    #: the server has refused the credentials, or the credential plugin has given none
    is_denied: bool = False
    seconds: float | None = None
    version: str = ""
    provider: Provider | None = None
    nodes: int | None = None
    ready_nodes: int | None = None
    cpu: float | None = None
    memory: int | None = None
    storage_class: str | None = None
    storage_classes: tuple[str, ...] | None = None
    load_balancer: bool | None = None
    #: the source of that fact
    load_balancer_why: str = ""
    #: a self-managed cluster whose load balancers or nodes have only private addresses, so it may be behind NAT
    has_private_addresses: bool = False
    #: what the checks of a deployment would report for a network with a gateway and the default StorageClass
    problems: tuple[Problem, ...] = ()
    #: missing rights that a deployment needs; empty: none; None: not checked
    missing_rights: tuple[str, ...] | None = None
    gateways: tuple[FoundGateway, ...] | None = None
    external_dns: bool | None = None
    #: names of bevel-tui's networks in the cluster
    networks: tuple[str, ...] = ()
    #: uid of the namespace kube-system, equal for all contexts of one cluster
    uid: str = ""
    #: other contexts for the same cluster
    same_as: tuple[str, ...] = ()
    simulated: bool | None = None

    @property
    def is_planned(self) -> bool:
        """Whether the row stands for a local cluster that the deployment will create."""
        return self.provider == "kind" and not self.server

    #: facts that could not be read, as text
    unread: tuple[str, ...] = ()


class Answer(BaseModel):
    """A fact about this machine. `topic` groups facts; `subject` is the examined part."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    topic: str
    subject: str
    status: CheckStatus
    summary: str
    remedy: str | None = None
