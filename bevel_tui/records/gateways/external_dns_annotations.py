"""Helpers for the Service annotations that external-dns creates DNS records from, and for its credentials Secret."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.text.shell import quoted

#: The prefix changed in version 0.22, and each version reads only its own (kubernetes-sigs/external-dns, PR 6424).
OLD_PREFIX = "external-dns.alpha.kubernetes.io/"
NEW_PREFIX = "external-dns.kubernetes.io/"
#: bevel-tui sets both annotations, each to a comma-separated list of names
ANNOTATIONS = OLD_ANNOTATION, NEW_ANNOTATION = f"{OLD_PREFIX}hostname", f"{NEW_PREFIX}hostname"
#: these annotations override the Service's own addresses in the records
TARGETS = f"{OLD_PREFIX}target", f"{NEW_PREFIX}target"
#: provider -> the Secret key that holds its credentials
CREDENTIAL_KEYS = {
    "aws": "credentials",
    "azure": "azure.json",
    "cloudflare": "token",
    "digitalocean": "token",
    "google": "credentials.json",
    "rfc2136": "tsig-secret",
}


def list_names(domain: str | None, hosts: Iterable[str]) -> tuple[str, ...]:
    """Return the DNS names to publish for a gateway's Service: the domain's wildcard and any hosts outside the domain."""
    if not domain:
        return tuple(hosts)
    return (f"*.{domain}", *(host for host in hosts if not host.endswith(f".{domain}")))


def advise_credentials(namespace: str, secret: str, key: str, *, exists: bool = False) -> ShellCommand:
    """Return a command that creates the Secret from a file named `key`, which keeps credentials off the command line.

    If `exists` is true, the command adds the missing key to the existing Secret instead.
    """
    create = f"create secret generic {quoted(secret)} --from-file={quoted(key or 'FILE')}"
    if not exists:
        return kubectl(namespace, create)
    # `kubectl apply`, even server-side, would remove the keys that the Secret's owner has applied.
    patch = kubectl(namespace, f"patch secret {quoted(secret)} --type merge --patch-file /dev/stdin")
    return replace(kubectl(namespace, f"{create} --dry-run=client -o json"), pipe=patch)


def announced(service: Object | None, *annotations: str) -> tuple[str, ...]:
    """Return the names listed in the given annotations of a Service (by default, `ANNOTATIONS`), exactly as written."""
    present = KubeObject(service).annotations
    texts = (present.get(annotation) or "" for annotation in annotations or ANNOTATIONS)
    return tuple(dict.fromkeys(name.strip() for text in texts for name in text.split(",") if name.strip()))


def has_common_domain(first_filter: str, second_filter: str) -> bool:
    """Return whether two lists of domain filters overlap. An empty list matches every domain."""
    if not first_filter or not second_filter:
        return True
    pairs = ((a.strip("."), b.strip(".")) for a in first_filter.split(",") for b in second_filter.split(","))
    return any(f".{a}".endswith(f".{b}") or f".{b}".endswith(f".{a}") for a, b in pairs)
