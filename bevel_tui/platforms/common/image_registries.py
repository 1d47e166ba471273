"""Facts about public image registries, for interpreting the preset's `registry.server`."""

from __future__ import annotations

from fnmatch import fnmatchcase

from bevel_tui.records.pods import PUBLIC_REGISTRIES

#: names of Docker Hub that the kubelet does not match with images from docker.io [kubernetes: keyring.go]
DOCKER_HUB_ALIASES = frozenset({"hub.docker.com", "registry.hub.docker.com", "registry-1.docker.io", "docker.com"})
#: registries that many accounts share, so that an image's path must start with an account or a project
_SHARED_HOSTS = (
    *PUBLIC_REGISTRIES,
    *DOCKER_HUB_ALIASES,
    "*.gcr.io",
    "*.pkg.dev",
    "public.ecr.aws",
    "registry.gitlab.com",
)


def parse_registry_host(server: str) -> str:
    """Return the host of a login's server, which may be a URL such as ``https://index.docker.io/v1/``."""
    return server.rpartition("://")[2].partition("/")[0].lower()


def is_missing_account(registry: str) -> bool:
    """Return whether `registry` is only the host of a shared registry, so that nobody can push ``registry/NAME``."""
    return any(fnmatchcase(registry, host) for host in _SHARED_HOSTS)
