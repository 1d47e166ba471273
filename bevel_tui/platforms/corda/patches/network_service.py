"""Patches for the corda-network-service chart. Two of them also apply to the node and Enterprise charts."""

from __future__ import annotations

import re

from bevel_tui.charts.chart_files import (
    PatchMismatchError,
    Tree,
    replace_in,
    replace_in_templates,
    templates,
)
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.corda.chart_parts import (
    AUTHORITY_DAYS,
    CERTIFICATE_DAYS,
    HOOK_PULL_SECRET,
    NO_ADMIN_ROUTES,
    PUBLIC_PATHS,
)

#: the CA lifetime in days that Corda Enterprise's PKI tool uses [cenm/templates/hooks-pre-install.yaml]
AUTHORITY = 7300
#: the lifetime in days that Bevel's other charts use for gateway certificates
DAYS = 1024
_PULL_SECRETS_LINE = re.compile(r"^\s*imagePullSecrets:", re.MULTILINE)
_ACCOUNT = re.compile(r"^( +)serviceAccountName:.*\n", re.MULTILINE)


def _add_pull_secret(match: re.Match[str]) -> str:
    indent = match[1]
    lines = (
        "{{- if .Values.image.pullSecret }}",
        "imagePullSecrets:",
        "  - name: {{ .Values.image.pullSecret }}",
        "{{- end }}",
    )
    return match[0] + "".join(f"{indent}{line}\n" for line in lines)


@define_patch(AUTHORITY_DAYS, "corda-network-service")
def authority_days(tree: Tree) -> Tree:
    """Extend the lifetime of the root, doorman and network map certificates, which would expire after 1000 days.

    Node certificates cannot outlive them, and a node does not start with an expired certificate (corda/corda:
    KeyStoreHandler.kt). [corda-network-service/templates/hooks-pre-install.yaml]
    """
    return replace_in_templates(
        tree,
        r"^( +openssl (?:req -x509|x509  -req) .*)-days 10(?:24|00) (.*(?:cordarootca|cordadoormanca|cordanetworkmap)\b.*)$",
        rf"\1-days {AUTHORITY} \2",
        what="commands that sign a CA",
        times=3,
    )


@define_patch(NO_ADMIN_ROUTES, "corda-network-service")
def narrow_routes(tree: Tree) -> Tree:
    """Expose only the Corda protocol paths of the doorman and network map, not their admin APIs.

    The Mappings need a rewrite, because Emissary would otherwise replace the prefix with ``/``.
    [corda-network-service/templates/service.yaml]
    """
    for service, path in PUBLIC_PATHS.items():
        tree = replace_in_templates(
            tree,
            rf"^  prefix: /\n(?=  service: \{{\{{ \.Release\.Name \}}\}}-{service}\.)",
            rf"  prefix: {path}\n  rewrite: {path}\n",
            what=f"routes to the {service}",
        )
    return tree


@define_patch(CERTIFICATE_DAYS, "corda-network-service", "corda-node", "cenm", "enterprise-node")
def certificate_days(tree: Tree) -> Tree:
    """Extend the lifetime of the doorman, network map and node certificates, which would expire after a month.

    ``openssl req -x509`` defaults to 30 days. Nothing renews these certificates, and the nodes of every organization
    depend on them. [corda-certs-gen/templates/job.yaml]
    """
    return replace_in(
        tree,
        "charts/corda-certs-gen/templates/job.yaml",
        r"^( +openssl req -x509) (-out \S+ -keyout \S+ -newkey rsa:2048 -nodes -sha256 \\)$",
        rf"\1 -days {DAYS} \2",
        what="commands that sign a certificate",
        times=3,
    )


@define_patch(HOOK_PULL_SECRET, "corda-network-service", "corda-node", "cenm")
def hook_pull_secret(tree: Tree) -> Tree:
    """Add the pull secret to the hook pods, which are the only pods that do not have it.

    [cenm, corda-network-service, corda-node: templates/hooks-pre-install.yaml, hooks-pre-delete.yaml]
    """
    patched = dict(tree)
    for path, text in templates(tree).items():
        if path.startswith("templates/hooks-") and not _PULL_SECRETS_LINE.search(text):
            patched[path] = _ACCOUNT.sub(_add_pull_secret, text).encode()
    if patched == tree:
        raise PatchMismatchError("found no hook that is missing a pull secret")
    return patched
