"""Read chaincodes from local folders, compute their versions, and prepare the build context for their images.

`source_versions` decides which files count. The image is built from a copy of exactly those files.
"""

from __future__ import annotations

import json
import os
import platform
import re
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path

from bevel_tui.platforms.common.image_build import ImageBuild
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.fabric.definitions.dockerfiles import (
    BUILD_ARGUMENTS,
    SERVER_PORT,
    TRIAL_VARIABLES,
    make_dockerfile,
)
from bevel_tui.platforms.fabric.definitions.source_versions import (
    select_build_files,
    summarize_source,
)
from bevel_tui.platforms.fabric.names import chaincodes, name_server
from bevel_tui.platforms.fabric.settings import INDEX_FOLDER, INDEX_PATH, Chaincode, Fabric
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network
from bevel_tui.records.steps import ObjectRef
from bevel_tui.system.locations import expand_home

#: the only hidden files that a build needs. Others are skipped, because they may contain passwords and differ between
#: machines
_NEEDED_HIDDEN = frozenset({".dockerignore", ".mvn"})
#: the folder with local build output, keyed by the file that identifies the type of project
_BUILD_RESULTS = {"pom.xml": "target", "build.gradle": "build", "build.gradle.kts": "build", "tsconfig.json": "dist"}
_MAX_BYTES = 256 << 20
#: indexes are limited because the package and the network's record are stored in ConfigMaps
_MAX_INDEXES = 200
_MAX_INDEX_BYTES = 64 << 10


def read_versions(network: Network) -> Network:
    """Return a copy of the network in which each chaincode with `source` has the version computed from its folder.

    Raise BevelError if a folder cannot be read or built.
    """
    if not isinstance(network.platform, Fabric) or not any(map(_has_folder, network.platform.chaincodes)):
        return network
    versioned = tuple(_read_version(one) if _has_folder(one) else one for one in network.platform.chaincodes)
    return network.model_copy(update={"platform": network.platform.model_copy(update={"chaincodes": versioned})})


def forget_versions(network: Network) -> Network:
    """Return a copy of the network without the versions and indexes that `read_versions` adds, or what follows from them."""
    if not isinstance(network.platform, Fabric):
        return network
    plain = tuple(
        one.with_source_version("1", {}).model_copy(update={"versioned_server": False}) if one.source else one
        for one in network.platform.chaincodes
    )
    return network.model_copy(update={"platform": network.platform.model_copy(update={"chaincodes": plain})})


def _read_version(chaincode: Chaincode) -> Chaincode:
    """Return the chaincode with the version and the indexes from its folder.

    The indexes affect the package ID, so they are recorded for planning on machines that don't have the folder.
    """
    files = read_source(chaincode)
    summary = summarize_source(chaincode, files)
    return chaincode.with_source_version(summary.version, _select_indexes(files), summary)


def _select_indexes(files: Mapping[str, bytes]) -> dict[str, str]:
    """Return the CouchDB indexes as compact JSON, keyed by their path under `INDEX_FOLDER`.

    Raise ValueError for files that peers would ignore.
    """
    indexes = {}
    for path, content in files.items():
        if not (path.startswith(INDEX_FOLDER) and path.endswith(".json")):
            continue
        name = path.removeprefix(INDEX_FOLDER)
        if not re.fullmatch(INDEX_PATH, name):
            raise ValueError(f"{path} does not match indexes/NAME.json or collections/COLLECTION/indexes/NAME.json")
        try:
            index = json.loads(content)
        except (ValueError, RecursionError):
            index = None
        if not (isinstance(index, dict) and "index" in index):
            raise ValueError(f'{path} is not a JSON object with an "index" key')
        indexes[name] = json.dumps(index, separators=(",", ":"))
    if len(indexes) > _MAX_INDEXES or sum(map(len, indexes.values())) > _MAX_INDEX_BYTES:
        raise ValueError(
            f"it has more than {_MAX_INDEXES} indexes, or they exceed {_MAX_INDEX_BYTES >> 10} KiB in total"
        )
    return indexes


def list_builds(network: Network) -> list[ImageBuild]:
    """Return an image build for each chaincode that has a source folder and is run by a managed organization."""
    builds = []
    for chaincode in filter(_has_folder, chaincodes(network)):
        deployments = tuple(
            (member.cluster, ObjectRef("apps/v1", "Deployment", name_server(chaincode), namespace_of(network, member)))
            for member in network.organizations
            if member.managed and member.name in chaincode.organizations
        )
        if deployments and chaincode.server_image:
            builds.append(
                ImageBuild(
                    subject=f"chaincode {chaincode.name}",
                    image=chaincode.server_image,
                    deployments=deployments,
                    write_context=partial(_write_context, chaincode),
                    arguments=BUILD_ARGUMENTS,
                    trial_variables=() if chaincode.env else TRIAL_VARIABLES,
                    port=SERVER_PORT,
                )
            )
    return builds


def _has_folder(chaincode: Chaincode) -> bool:
    """Return whether the chaincode's version should be read from a local folder.

    A chaincode loaded from a record keeps its version, because its folder may be on another machine or may have changed
    since.
    """
    return chaincode.source is not None and (chaincode.preset_folder is not None or not chaincode.has_source_version)


def locate_source(chaincode: Chaincode, preset_folder: Path | None = None) -> Path:
    """Return the absolute path of a chaincode's folder.

    `source` is relative to the preset's folder if there is one, and to the working directory otherwise.
    """
    base = preset_folder or chaincode.preset_folder or Path()
    return Path(os.path.normpath(base.absolute() / expand_home(chaincode.source or "")))


def read_source(chaincode: Chaincode) -> dict[str, bytes]:
    """Return the files in a chaincode's folder by path. Raise BevelError(USAGE) if no image can be built from them."""
    folder = locate_source(chaincode)
    files: dict[str, bytes] = {}
    size = 0
    try:
        if not folder.is_dir():
            raise ValueError("the folder does not exist")
        build_results = {folder / name for mark, name in _BUILD_RESULTS.items() if (folder / mark).exists()}
        for path in _list_files(folder, folder, build_results):
            size += path.stat().st_size
            if size > _MAX_BYTES:
                raise ValueError(f"it is larger than {_MAX_BYTES >> 20} MiB")
            files[path.relative_to(folder).as_posix()] = path.read_bytes()
        make_dockerfile(files, chaincode.main_directory, "amd64", "amd64")
        _select_indexes(files)
    except (OSError, ValueError) as error:
        raise BevelError(
            Code.USAGE,
            f"Chaincode {chaincode.name} cannot be built from {folder}: {error}.",
            remedy="Specify the folder of a Go, Node.js or Java chaincode. In a preset, `source` is relative to the preset file.",
        ) from None
    return files


def _list_files(top: Path, folder: Path, build_results: set[Path]) -> Iterator[Path]:
    for path in sorted(folder.iterdir()):
        if path in build_results or _is_unneeded(path.name):
            continue
        if path.is_symlink() and not (path.is_file() and path.resolve().is_relative_to(top.resolve())):
            raise ValueError(f"{path.relative_to(top)} is a symlink that does not point to a file inside the folder")
        if path.is_dir():
            yield from _list_files(top, path, build_results)
        elif path.is_file():
            yield path


def _is_unneeded(name: str) -> bool:
    return name == "node_modules" or (name.startswith(".") and name not in _NEEDED_HIDDEN)


def _write_context(chaincode: Chaincode, target: Path, architecture: str) -> None:
    files = select_build_files(chaincode, read_source(chaincode))
    folder = locate_source(chaincode)
    if files is None:
        raise BevelError(
            Code.BUILD_FAILED, f"{folder} has changed since this run started.", remedy="Run the same command again."
        )
    for name, content in files.items():
        path = target / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        path.chmod(0o755 if os.access(folder / name, os.X_OK) else 0o644)
    # the image preserves these modes, and its user does not own the files
    for path in target.rglob("*"):
        if path.is_dir():
            path.chmod(0o755)
    own_architecture = "arm64" if platform.machine().lower() in ("arm64", "aarch64") else "amd64"
    (target / "Dockerfile").write_bytes(
        make_dockerfile(files, chaincode.main_directory, architecture, own_architecture)
    )
