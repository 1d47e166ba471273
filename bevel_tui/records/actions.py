"""Repair actions that the user can choose: one action on one object, and the equivalent command."""

from __future__ import annotations

from typing import Literal, Protocol

from pydantic import BaseModel, ConfigDict

ActionKind = Literal["restart-pod", "rerun-job", "retry-release", "rollback", "put-back", "rerun-checks"]


class Subject(Protocol):
    """The subject of an action: a finding, or any object."""

    @property
    def cluster(self) -> str: ...
    @property
    def kind(self) -> str: ...
    @property
    def namespace(self) -> str | None: ...
    @property
    def name(self) -> str: ...


class Action(BaseModel):
    """A repair action. It runs only after the user confirms it.

    `title` is the question for the user, `effect` describes the result, and `command` is the equivalent shell
    command. `kubeconfig` is that of `context`, if only this cluster uses it. `revision` is the revision that Helm
    applies. `uid` is that of the observed object, or of a release's newest record: an object that was recreated under
    the same name is not changed.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

    kind: ActionKind
    title: str
    effect: str
    command: str
    cluster: str
    context: str
    kubeconfig: str | None = None
    namespace: str | None = None
    name: str
    network: str | None = None
    revision: int | None = None
    uid: str | None = None
    #: why the ledger cannot spare the node now. bevel-tui then does not perform the action
    objection: str = ""
    #: the step id of the release whose ready pods restart, and (name, context, kubeconfig) for its network's clusters
    node: str = ""
    clusters: tuple[tuple[str, str, str | None], ...] = ()


class ActionDone(BaseModel):
    """The result of an action, in one sentence."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    ok: bool
    message: str
