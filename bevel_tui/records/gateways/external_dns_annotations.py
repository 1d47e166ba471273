"""What external-dns needs: the annotations from which it makes a Service's DNS records, and the Secret with its credentials."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.text.shell import kubectl, quoted

#: The prefixes before and since version 0.22. A version reads only its own prefix (kubernetes-sigs/external-dns, PR
#: 6424).
OLD_PREFIX = "external-dns.alpha.kubernetes.io/"
NEW_PREFIX = "external-dns.kubernetes.io/"
#: both are written; each holds names joined by commas
ANNOTATIONS = OLD_ANNOTATION, NEW_ANNOTATION = f"{OLD_PREFIX}hostname", f"{NEW_PREFIX}hostname"
#: the addresses for the records, in place of the Service's own
TARGETS = f"{OLD_PREFIX}target", f"{NEW_PREFIX}target"
#: provider -> the key of the Secret that holds its credentials
CREDENTIAL_KEYS = {
    "aws": "credentials",
    "azure": "azure.json",
    "cloudflare": "token",
    "digitalocean": "token",
    "google": "credentials.json",
    "rfc2136": "tsig-secret",
}


def list_names(domain: str | None, hosts: Iterable[str]) -> tuple[str, ...]:
    """The names that a gateway's Service announces: the domain's wildcard, and each host outside the domain."""
    if not domain:
        return tuple(hosts)
    return (f"*.{domain}", *(host for host in hosts if not host.endswith(f".{domain}")))


def advise_credentials(context: str, namespace: str, secret: str, key: str, *, exists: bool = False) -> str:
    """The command that fills a Secret from a file named `key`, so that no credential is an argument. `exists`: the Secret lacks only the key."""
    start = kubectl(context, namespace)
    command = f"{start} create secret generic {quoted(secret)} --from-file={quoted(key or 'FILE')}"
    if not exists:
        return command
    # `kubectl apply`, also on the server's side, would remove the keys that the Secret's owner has applied.
    patch = f"{start} patch secret {quoted(secret)} --type merge --patch-file /dev/stdin"
    return f"{command} --dry-run=client -o json | {patch}"


def announced(service: Object | None, *annotations: str) -> tuple[str, ...]:
    """The names in these annotations of a Service, unchanged. Default: `ANNOTATIONS`."""
    stated = KubeObject(service).annotations
    texts = (stated.get(annotation) or "" for annotation in annotations or ANNOTATIONS)
    return tuple(dict.fromkeys(name.strip() for text in texts for name in text.split(",") if name.strip()))


def has_common_domain(first_filter: str, second_filter: str) -> bool:
    """Whether two lists of domain filters allow a common domain. An empty list allows all."""
    if not first_filter or not second_filter:
        return True
    pairs = ((a.strip("."), b.strip(".")) for a in first_filter.split(",") for b in second_filter.split(","))
    return any(f".{a}".endswith(f".{b}") or f".{b}".endswith(f".{a}") for a, b in pairs)
