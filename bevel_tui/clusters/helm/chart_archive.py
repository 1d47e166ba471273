"""Read charts from a gzipped tar archive, such as the source archive of a Bevel release.

The archive is only unpacked in memory, so its paths and links cannot affect the file system, and an interrupted run
leaves no files behind.
"""

from __future__ import annotations

import gzip
import io
import posixpath
import tarfile
import zlib
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from urllib.parse import unquote, urlsplit

from bevel_tui.charts.chart_files import Tree, read_archive
from bevel_tui.clusters.helm.chart_folders import is_chart_named, select_chart
from bevel_tui.clusters.helm.download import OnceInThreads
from bevel_tui.clusters.helm.subcharts import Dependency, gather

#: the source archive of Bevel v1.3.0 unpacks to 12 MB
MAX_UNPACKED = 128 << 20

#: path -> content; None for a link or a device
Files = Mapping[str, bytes | None]


def is_archive_url(url: str) -> bool:
    """Return whether a URL points to an archive rather than a Helm repository.

    GitHub's download URLs have ``/tar.gz/`` in the path instead of a file extension.
    """
    path = urlsplit(url).path
    return path.endswith((".tar.gz", ".tgz")) or "/tar.gz/" in path


def unpack(data: bytes) -> Files:
    """Return the files in an archive. Raise ValueError if it is corrupt or too large, or if a path escapes its root."""
    too_large = ValueError(f"it unpacks to more than {MAX_UNPACKED >> 20} MiB")
    files: dict[str, bytes | None] = {}
    size = 0
    try:
        # Enforce the limit before tarfile reads any header, because headers can be arbitrarily large.
        with gzip.GzipFile(fileobj=io.BytesIO(data)) as compressed:
            plain = compressed.read(MAX_UNPACKED + 1)
        if len(plain) > MAX_UNPACKED:
            raise too_large
        with tarfile.open(fileobj=io.BytesIO(plain), mode="r:") as tar:
            for member in tar:
                if member.name.startswith("/") or ".." in member.name.split("/"):
                    raise ValueError(f"it contains {member.name!r}, which is outside the archive")
                size += member.size  # a sparse file expands beyond its size in the archive
                if size > MAX_UNPACKED:
                    raise too_large
                if not member.isdir():
                    content = tar.extractfile(member) if member.isfile() else None
                    files[posixpath.normpath(member.name)] = None if content is None else content.read()
    except (tarfile.TarError, OSError, EOFError, zlib.error) as error:
        raise ValueError(f"it is not a complete gzipped tar archive ({error})") from None
    return files


class ArchiveSource:
    """Finds charts at any depth in an archive. All methods are blocking and thread-safe.

    `load` returns the archive's bytes. It is called once, and may raise FetchError or OSError.
    """

    def __init__(self, place: str, load: Callable[[], bytes]) -> None:
        self.label = f"archive:{place}"
        self._unpack_once = OnceInThreads(lambda: unpack(load()))

    def read(self, name: str, version: str) -> Tree:
        """Return a chart with its local dependencies. May raise LookupError, FetchError, ValueError or OSError."""
        place, tree = select_chart(self._find_charts(name), name, version, "it contains no chart with that name")
        return gather(tree, partial(self._read_dependency, place))

    def manifest(self, path: str) -> bytes:
        """Return the contents of a plain manifest file. Raise the same errors as `read`.

        `path` may be relative to the archive's top-level folder.
        """
        for name, content in self._unpack_once().items():
            if content is not None and path in (name, name.partition("/")[2]):
                return content
        raise LookupError(f"it does not contain {path}")

    def _find_charts(self, name: str) -> Iterator[tuple[str, Tree]]:
        """Yield the folders and packaged charts that may be the named chart.

        The shortest paths come first, so that a top-level chart takes precedence over a subchart.
        """
        files = self._unpack_once()
        for path in sorted(files, key=lambda path: (path.count("/"), path.endswith(".tgz"), path)):
            folder, file_name = posixpath.split(path)
            content = files[path]
            if content is None:
                continue
            if file_name == "Chart.yaml" and is_chart_named(content, name):
                yield folder, self._read_folder(folder)
            elif file_name.startswith(f"{name}-") and file_name.endswith(".tgz"):
                yield path, read_archive(content)

    def _read_folder(self, folder: str) -> Tree:
        prefix = f"{folder}/" if folder else ""
        tree: Tree = {}
        for path, content in self._unpack_once().items():
            if not path.startswith(prefix):
                continue
            if content is None:
                raise ValueError(f"{path} is a link or a device, which is not allowed in an archived chart")
            tree[path.removeprefix(prefix)] = content
        return tree

    def _read_dependency(self, place: str, dependency: Dependency) -> Tree:
        folder = posixpath.normpath(posixpath.join(place, unquote(dependency.repository.removeprefix("file://"))))
        tree = {} if place.endswith(".tgz") else self._read_folder(folder)  # a packaged chart bundles its dependencies
        if "Chart.yaml" not in tree:
            raise LookupError(f"dependency {dependency.name} of {place} was not found at {folder}")
        return tree
