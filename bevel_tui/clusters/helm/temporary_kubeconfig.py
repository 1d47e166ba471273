"""Private kubeconfig with one context for a Helm operation, so that Helm uses the same connection as bevel-tui.

The file is removed when the operation ends.
"""

from __future__ import annotations

import base64
import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from bevel_tui.clusters.helm.child_process import write_private
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.kube import exec_plugins, oidc, validate_context
from bevel_tui.clusters.kube.contexts import Kubeconfig, kubeconfig_paths, read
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
        text = render_kubeconfig(merged, operation.context)
    except BevelError:
        yield kubeconfig_paths(explicit)[0]
        return
    path = write_private(folder / "cluster.json", text.encode())
    try:
        yield path
    finally:
        with contextlib.suppress(BevelError):
            _keep_renewed_tokens(merged, operation.context, str(path))
        path.unlink(missing_ok=True)


def render_kubeconfig(kubeconfig: Kubeconfig, context: str) -> str:
    """Return a kubeconfig (JSON, which is valid YAML) with one context, absolute paths and the logins of this process.

    The document holds secrets. Raises BevelError(CONTEXT_UNKNOWN), BevelError(KUBECONFIG).
    """
    entry = validate_context.find_usable_entry(kubeconfig, context)
    user = dict(entry.user)
    if user.get("exec") and (status := exec_plugins.remembered_credential(user["exec"])) is not None:
        # the other program has no terminal, so it gets the credential of the interactive login
        del user["exec"]
        if status.get("token"):
            user["token"] = status["token"]
        for key, name in (("clientCertificateData", "client-certificate-data"), ("clientKeyData", "client-key-data")):
            if status.get(key):
                user[name] = base64.b64encode(str(status[key]).encode()).decode()
    if user.get("auth-provider"):
        user["auth-provider"] = {
            **user["auth-provider"],
            "config": oidc.current_settings(user["auth-provider"]["config"]),
        }
    tree: dict[str, Any] = {
        "apiVersion": "v1",
        "kind": "Config",
        "clusters": [{"name": "cluster", "cluster": entry.cluster}],
        "users": [{"name": "user", "user": user}],
        "contexts": [{"name": context, "context": {"cluster": "cluster", "user": "user"}}],
        "current-context": context,
    }
    return json.dumps(tree, default=str)


def _keep_renewed_tokens(kubeconfig: Kubeconfig, context: str, path: str) -> None:
    """Keep the OpenID tokens that another program renewed in its kubeconfig at `path`. Raises BevelError."""
    user = validate_context.find_usable_entry(kubeconfig, context).user
    provider = user.get("auth-provider")
    if provider:
        newer = validate_context.find_usable_entry(read(path), context).user["auth-provider"]["config"]
        oidc.remember_tokens(provider["config"], newer)
