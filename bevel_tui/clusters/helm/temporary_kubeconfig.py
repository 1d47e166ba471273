"""Private kubeconfig with one context for a Helm operation. The file is removed when the operation ends."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

from bevel_tui.clusters.helm.child_process import write_private
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.kube import single_context
from bevel_tui.clusters.kube.contexts import kubeconfig_paths, read
from bevel_tui.records.errors import BevelError


@contextlib.contextmanager
def private_kubeconfig(operation: HelmOperation, folder: Path) -> Iterator[Path]:
    """Write the kubeconfig for one operation into a private `folder` and yield its path.

    The content comes from the user's current files. If they cannot be read, for example while another program writes
    them, Helm gets the user's file itself and reports the error.
    """
    explicit = None if operation.kubeconfig is None else str(operation.kubeconfig)
    try:
        merged = read(explicit).only(operation.context)
        text = single_context.render_kubeconfig(merged, operation.context)
    except BevelError:
        yield kubeconfig_paths(explicit)[0]
        return
    path = write_private(folder / "cluster.json", text.encode())
    try:
        yield path
    finally:
        with contextlib.suppress(BevelError):
            single_context.keep_renewed_tokens(merged, operation.context, str(path))
        path.unlink(missing_ok=True)
