"""The syntax that other programs require of names, addresses and image references.

Each `find_` function returns what is wrong with a value and how to write it, or None if the program accepts it. The messages
never quote a URL, which could contain credentials.
"""

from __future__ import annotations

import ipaddress
import re
from functools import lru_cache
from urllib.parse import urlsplit

_LABEL = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?"
#: [apimachinery: IsDNS1123Subdomain]
_SUBDOMAIN = re.compile(rf"{_LABEL}(\.{_LABEL})*")
#: a label's value, and the part of its key after the slash [apimachinery: IsQualifiedName]
_WORD = re.compile(r"[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")
_WORD_RULE = "at most 63 letters, digits, dots, underscores and hyphens, with a letter or digit at each end"
#: resolvers also accept underscores
_HOST_LABEL = re.compile(r"[\w-]{1,63}")
_MAX_NAME = 253
#: [distribution/reference: regexp.go]
_IMAGE_PART = re.compile(r"[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*")
_IMAGE_TAG = re.compile(r"\w[\w.-]{0,127}", re.ASCII)
_IMAGE_DIGEST = re.compile(r"sha256:[0-9a-f]{64}|sha384:[0-9a-f]{96}|sha512:[0-9a-f]{128}")
_MAX_IMAGE_PATH = 255


def find_object_name_problem(name: str) -> str | None:
    """Check the name of a Kubernetes object, such as a StorageClass."""
    if len(name) <= _MAX_NAME and _SUBDOMAIN.fullmatch(name):
        return None
    return (
        f"Kubernetes does not accept `{name}` as a name; use at most {_MAX_NAME} lower-case letters, digits, hyphens "
        "and dots, with a letter or digit at each end and around each dot"
    )


def find_key_problem(key: str, *, ignores_case: bool = False) -> str | None:
    """Check the key of a label or taint. Kubernetes ignores case when it checks an annotation or a provisioner."""
    prefix, slash, name = (key.lower() if ignores_case else key).rpartition("/")
    if slash and find_object_name_problem(prefix):
        return (
            f"Kubernetes does not accept `{key}`; before the slash, use a lower-case DNS name, as in example.com/team"
        )
    if not _WORD.fullmatch(name):
        return f"Kubernetes does not accept `{key}`; after an optional prefix such as example.com/, use {_WORD_RULE}"
    return None


def find_label_value_problem(value: str) -> str | None:
    """Check the value of a label or taint."""
    if not value or _WORD.fullmatch(value):
        return None
    return f"Kubernetes does not accept the value `{value}`; use {_WORD_RULE}"


def find_dns_name_problem(name: str) -> str | None:
    """Check the limits that apply to every name in a DNS message, such as the name of a TSIG key."""
    relative_name = name.removesuffix(".")
    if len(relative_name) <= _MAX_NAME and all(0 < len(label) < 64 for label in relative_name.split(".")):
        return None
    return f"is not a DNS name; use 1 to 63 characters between the dots, and at most {_MAX_NAME} in total"


def find_host_problem(host: str) -> str | None:
    """Check a hostname or an IP address."""
    if is_ip(host):
        return None
    labels = host.removesuffix(".").split(".")
    if find_dns_name_problem(host) or labels[-1].isdigit() or not all(map(_HOST_LABEL.fullmatch, labels)):
        return "has neither a valid hostname nor a valid IP address; use one such as host.example.com or 192.0.2.1"
    return None


def find_server_problem(server: str) -> str | None:
    """Check ``host`` or ``host:port``."""
    if is_ip(server):
        return None
    if "/" in server:
        return "must be a host with an optional port; remove the scheme and the path"
    host, colon, port = server.partition(":")
    if colon and not (re.fullmatch("[0-9]{1,5}", port) and 0 < int(port) < 65536):
        return "has an invalid port; after the colon, use a number from 1 to 65535"
    return find_host_problem(host)


def find_url_problem(url: str) -> str | None:
    """Check the host and the port of a URL."""
    try:
        parts = urlsplit(url)
        is_port_valid = parts.port != 0
    except ValueError:
        is_port_valid = False
    if not is_port_valid:
        return "has an invalid host or port; write it as in host.example.com:8443, with a port from 1 to 65535"
    return find_host_problem(parts.hostname or "")


def find_image_problem(image: str) -> str | None:
    """Check an image reference, which a container runtime would report as InvalidImageName."""
    tagged_name, at, digest = image.partition("@")
    if at and not _IMAGE_DIGEST.fullmatch(digest):
        return "has an invalid digest; after the @, use sha256: and 64 hexadecimal digits"
    if "://" in image:
        return "is a URL, which is not an image name; remove the scheme"
    *folders, last_part = tagged_name.split("/")
    name, colon, tag = last_part.partition(":")
    if colon and not _IMAGE_TAG.fullmatch(tag):
        return "has an invalid tag; use 1 to 128 letters, digits, dots, underscores and hyphens"
    has_registry = bool(folders) and re.search("[.:A-Z]", folders[0]) is not None
    path = [*(folders[1:] if has_registry else folders), name]
    if len("/".join(path)) > _MAX_IMAGE_PATH or not all(map(_IMAGE_PART.fullmatch, path)):
        return (
            "is not a valid image name; between the slashes, use lower-case letters and digits, separated by "
            "hyphens or by single dots or underscores"
        )
    return find_url_problem(f"//{folders[0]}") if has_registry else None


def find_registry_problem(registry: str) -> str | None:
    """Check a registry with an optional path, to which image names are appended."""
    return find_image_problem(f"{registry}/image")


@lru_cache(maxsize=4096)  # in a large network, each host is compared once for every pair of clusters
def is_ip(text: str) -> bool:
    """Return whether `text` is an IPv4 or IPv6 address."""
    try:
        ipaddress.ip_address(text)
    except ValueError:
        return False
    return True
