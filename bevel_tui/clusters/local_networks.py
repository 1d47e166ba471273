"""What bevel-tui has created on this machine for a network, and the files that store it.

The description is written before each container is created, so that a purge finds all of them. The names of the containers have a
random part, so they never are those of the user's own.
"""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Literal

from pydantic import BaseModel, ValidationError

from bevel_tui import locations
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network
from bevel_tui.records.text import text_files

EngineName = Literal["docker", "podman"]

LOOPBACK = "127.0.0.1"
API_PORT = 6443
_FILE = "clusters.json"
_NAME = "[a-z0-9][-a-z0-9]*"


class LocalCluster(BaseModel, defer_build=True):
    """A kind cluster. `ports`: from a port of its node to one on loopback. `address` is None until the cluster is complete."""

    kind_name: str
    domain: str
    ports: dict[int, int]
    address: str | None = None

    @property
    def node(self) -> str:
        """The name that kind gives to its container."""
        return f"{self.kind_name}-control-plane"


class LocalNetwork(BaseModel, defer_build=True):
    """The clusters of a network by name, and their registry. A process binds `lock_port` while it changes containers."""

    name: str
    engine: EngineName
    suffix: str
    registry_port: int
    lock_port: int
    clusters: dict[str, LocalCluster] = {}

    @property
    def container_network(self) -> str:
        """The engine's network that connects the containers."""
        return f"{self.name}-{self.suffix}"

    @property
    def registry_container(self) -> str:
        """The name of the registry's container."""
        return f"{self.container_network}-registry"

    @property
    def registry(self) -> str:
        """``HOST:PORT`` in the names of images, for this machine and for the nodes."""
        return f"{LOOPBACK}:{self.registry_port}"

    @property
    def routes(self) -> dict[str, str]:
        """From ``address:port`` of a node to ``address:port`` on loopback."""
        return {
            f"{cluster.address}:{port}": f"{LOOPBACK}:{published_port}"
            for cluster in self.clusters.values()
            for port, published_port in cluster.ports.items()
            if cluster.address
        }

    @property
    def domains(self) -> dict[str, str]:
        """The address of all names in each domain."""
        return {cluster.domain: cluster.address for cluster in self.clusters.values() if cluster.address}

    @property
    def start_remedy(self) -> str:
        """The remedy for clusters that do not respond."""
        return f"To start the clusters on this machine, run: bevel-tui deploy {self.name} --local"


def name_context(network: str, cluster: str) -> str:
    """Return the context of a local cluster."""
    return f"local.{network}.{cluster}"


def locate_folder(network: str) -> Path:
    """Return the folder with the files of a local network."""
    return locations.local_networks() / network


def locate_kubeconfig(network: str) -> Path:
    """Return the path of the kubeconfig with the contexts of a local network."""
    return locate_folder(network) / locations.LOCAL_KUBECONFIG


def locate_preset(network: str) -> Path:
    """Return the path of a copy of the preset, by which commands know the network while its clusters are stopped."""
    return locate_folder(network) / "preset.yaml"


def read_local_network(name: str) -> LocalNetwork | None:
    """Return the description; None if this machine has no clusters for the network. Raises BevelError(LOCAL)."""
    path = locate_folder(name) / _FILE
    if not re.fullmatch(_NAME, name) or not os.path.isfile(path):  # noqa: PTH113 - it accepts a name that is too long
        return None
    try:
        return LocalNetwork.model_validate_json(text_files.read_bytes(path, text_files.MIB))
    except (ValidationError, text_files.TooLargeError):
        remedy = f"Delete the clusters that `kind get clusters` lists for {name}, and then the folder {path.parent}."
        raise BevelError(Code.LOCAL, f"{path} does not describe local clusters.", remedy=remedy) from None


def list_local_networks() -> list[LocalNetwork]:
    """Return all descriptions. Raises BevelError(LOCAL)."""
    names = sorted(path.parent.name for path in locations.local_networks().glob(f"*/{_FILE}"))
    return [local for name in names if (local := read_local_network(name)) is not None]


def find_by_context(context: str) -> LocalNetwork | None:
    """Return the description that has this context; None for any other cluster. Raises BevelError(LOCAL)."""
    kubeconfig = locations.find_local_kubeconfig(context)
    return read_local_network(kubeconfig.parent.name) if kubeconfig else None


def is_local(network: Network) -> bool:
    """Whether all contexts of the network are those of its own local clusters."""
    return all(cluster.context == name_context(network.name, cluster.name) for cluster in network.clusters)


def find_local_network(network: Network) -> LocalNetwork | None:
    """Return the description of the network's clusters, if they are local and were created. Raises BevelError(LOCAL)."""
    return read_local_network(network.name) if is_local(network) else None


def save(local: LocalNetwork) -> None:
    """Store the description."""
    replace_file(locate_folder(local.name) / _FILE, local.model_dump_json(indent=2) + "\n")


def replace_file(path: Path, text: str) -> None:
    """Write a file at once, in a folder that only the user can read."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    draft = path.with_name(f"{path.name}.new")
    draft.touch(mode=0o600)
    draft.write_text(text, "utf-8")
    draft.replace(path)
