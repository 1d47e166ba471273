"""The interfaces that a run depends on: a chart provider and a cluster client.

They are implemented by `clusters.helm.release_charts.ReleaseCharts` and `clusters.kube.client.KubeClient`. Tests
provide their own implementations.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Mapping, MutableSequence, Sequence
from contextlib import AbstractAsyncContextManager
from pathlib import Path
from typing import Any, Protocol

from bevel_tui.charts.located_chart import LocatedChart
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.kube.client import Change, Objects, PatchType, Propagation
from bevel_tui.clusters.kube.exec_streams import ExecStream
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import ObjectRef, ReleaseStep

__all__ = ["ChartProvider", "ClusterClient", "LocatedChart", "Objects"]


class ChartProvider(Protocol):
    """Provides the charts for a run."""

    async def locate(self, step: ReleaseStep) -> LocatedChart:
        """Find the chart for a release, or raise a BevelError such as CHART_MISSING."""
        ...

    async def prepare(self, step: ReleaseStep, folder: Path, files: Mapping[str, bytes]) -> Path:
        """Write a patched copy of the chart, including `files`, to `folder` and return its path.

        `folder` is private (mode 0700).
        """
        ...


class ClusterClient(Protocol):
    """A client for a Kubernetes cluster. The methods are documented on `clusters.kube.client.KubeClient`."""

    context: str
    #: URL of the API server
    server: str

    async def request(self, method: str, path: str) -> Any: ...

    async def version(self) -> MutableObject: ...

    async def get(self, ref: ObjectRef) -> MutableObject | None: ...

    async def list(
        self,
        api_version: str,
        kind: str,
        namespace: str | None = None,
        *,
        labels: str | None = None,
        fields: str | None = None,
    ) -> Objects: ...

    async def create(self, obj: Object) -> MutableObject: ...

    async def try_create(self, obj: Object) -> MutableObject: ...

    async def try_patch(self, ref: ObjectRef, body: object) -> None: ...

    async def apply(self, obj: Object, *, force: bool = False, manager: str | None = None) -> MutableObject: ...

    async def replace(self, obj: Object, *, subresource: str | None = None) -> MutableObject: ...

    async def patch(
        self, ref: ObjectRef, body: object, *, kind: PatchType = "merge", manager: str | None = None
    ) -> MutableObject: ...

    async def delete(
        self,
        ref: ObjectRef,
        *,
        propagation: Propagation = "Background",
        uid: str | None = None,
        version: str | None = None,
    ) -> bool: ...

    async def logs(
        self,
        namespace: str,
        pod: str,
        container: str,
        *,
        previous: bool = False,
        tail: int = 50,
        size: int | None = None,
    ) -> tuple[str, ...]: ...

    def watch(
        self,
        api_version: str,
        kind: str,
        namespace: str | None = None,
        *,
        labels: str | None = None,
        fields: str | None = None,
    ) -> AsyncIterator[tuple[Change, MutableObject]]: ...

    def exec(
        self, namespace: str, pod: str, container: str, command: Sequence[str], *, stdin: bool = False
    ) -> AbstractAsyncContextManager[ExecStream]: ...

    def follow_logs(
        self, namespace: str, pod: str, container: str, *, tail: int = 50, timestamps: bool = False
    ) -> AsyncIterator[str]: ...

    def forward_port(
        self, namespace: str, pod: str, port: int, errors: MutableSequence[ApiError] | None = None
    ) -> AbstractAsyncContextManager[int]: ...

    async def close(self) -> None: ...
