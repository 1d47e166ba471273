"""A kubeconfig with a single context of the merged kubeconfig, so that Helm uses the same connection as bevel-tui."""

from __future__ import annotations

import base64
import json
from typing import Any

from bevel_tui.clusters.kube import exec_plugins, oidc, validate_context
from bevel_tui.clusters.kube.contexts import Kubeconfig, read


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


def keep_renewed_tokens(kubeconfig: Kubeconfig, context: str, path: str) -> None:
    """Keep the OpenID tokens that another program renewed in its kubeconfig at `path`. Raises BevelError."""
    user = validate_context.find_usable_entry(kubeconfig, context).user
    provider = user.get("auth-provider")
    if provider:
        newer = validate_context.find_usable_entry(read(path), context).user["auth-provider"]["config"]
        oidc.remember_tokens(provider["config"], newer)
