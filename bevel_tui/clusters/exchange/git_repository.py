"""A branch of a Git repository as the exchange, reached with the user's own `git` and credentials.

A run works in a bare repository in its temporary folder, and fetches only the newest commit. Nothing is checked out, so
the repository's links, attributes and hooks have no effect, and a killed run leaves no state behind. A push is never
forced. If another operator was faster, the same files are committed again on top of theirs.
"""

from __future__ import annotations

import asyncio
import os
import random
from collections.abc import Mapping
from pathlib import Path

from bevel_tui.clusters.exchange.exchange_store import MAX_FILE_BYTES, Files
from bevel_tui.clusters.helm.child_process import run_child
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.system.tasks import gather_all
from bevel_tui.text.printable import printable

_COMMAND_SECONDS = 120.0
_PUSH_ATTEMPTS = 12
#: These would point git at the repository of a hook or a pipeline that has started bevel-tui.
_LOCAL_VARIABLES = frozenset(
    {"GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_COMMON_DIR", "GIT_OBJECT_DIRECTORY", "GIT_NAMESPACE"}
)
#: Without a checkout, no name is dangerous, and git would otherwise refuse to commit next to a file such as ``git~1``.
_ACCEPT_ANY_NAME = ("-c", "core.protectNTFS=false", "-c", "core.protectHFS=false")


class GitRepository:
    """An `ExchangeStore` in a branch. `folder` is an empty private folder. Only one call may run at a time."""

    def __init__(self, url: str, branch: str, folder: Path) -> None:
        self._url = url
        self._ref = f"refs/heads/{branch}"
        self._folder = folder
        self._is_created = False
        #: the branch's newest commit that has been fetched or pushed, or "" if it has none
        self._head = ""
        self._blobs: dict[str, bytes] = {}

    async def read_files(self, suffix: str, names: frozenset[str]) -> Files:
        """See `ExchangeStore.read_files`."""
        await self._fetch()
        listing = await self._run("ls-tree", "--long", "-z", self._head) if self._head else ""
        blob_ids: dict[str, str] = {}
        for entry in filter(None, listing.split("\0")):
            facts, _, name = entry.partition("\t")
            mode, _, blob_id, size = facts.split()
            if name.endswith(suffix):
                is_usable = name in names and mode.startswith("100") and int(size) <= MAX_FILE_BYTES
                blob_ids[name] = blob_id if is_usable else ""
        new_ids = list(set(blob_ids.values()) - self._blobs.keys() - {""})
        texts = await gather_all(self._run("cat-file", "blob", blob_id) for blob_id in new_ids)
        self._blobs |= {blob_id: text.encode() for blob_id, text in zip(new_ids, texts, strict=True)}
        return {name: self._blobs.get(blob_id) for name, blob_id in blob_ids.items()}

    async def write_files(self, texts: Mapping[str, str], author: str) -> None:
        """See `ExchangeStore.write_files`."""
        await self._fetch()
        for attempt in range(1, _PUSH_ATTEMPTS + 1):
            parent = self._head
            commit = await self._commit(texts, author)
            try:
                await self._run("push", "--quiet", "--", self._url, f"{commit}:{self._ref}")
            except BevelError:
                await asyncio.sleep(random.uniform(0.1, 0.3) * attempt)  # noqa: S311 - it only separates the rivals
                await self._fetch()
                if self._head == parent or attempt == _PUSH_ATTEMPTS:
                    raise
            else:
                self._head = commit
                return

    async def _fetch(self) -> None:
        if not self._is_created:
            await self._run("init", "--quiet", "--bare", "--template=")
            self._is_created = True
        heads = (line.split() for line in (await self._run("ls-remote", "--", self._url, self._ref)).splitlines())
        head = next((commit for commit, ref in heads if ref == self._ref), "")
        if head and head != self._head:
            await self._run("fetch", "--quiet", "--depth=1", "--no-tags", "--", self._url, f"+{self._ref}:{self._ref}")
            head = (await self._run("rev-parse", self._ref)).strip()
        self._head = head

    async def _commit(self, texts: Mapping[str, str], author: str) -> str:
        await self._run("read-tree", self._head or "--empty")
        for name, text in texts.items():
            content = self._folder / "content"
            content.write_text(text, encoding="utf-8")
            blob_id = (await self._run("hash-object", "-w", "--no-filters", str(content))).strip()
            await self._run("update-index", "--add", "--replace", "--cacheinfo", f"100644,{blob_id},{name}")
        tree = (await self._run("write-tree")).strip()
        parents = ("-p", self._head) if self._head else ()
        # git prefers the user's own address to EMAIL, which some servers check
        identity = {"GIT_AUTHOR_NAME": author, "GIT_COMMITTER_NAME": author, "EMAIL": "bevel-tui@example.invalid"}
        message = f"Publish the bundle of {author}"
        return (await self._run("commit-tree", *parents, "-m", message, tree, variables=identity)).strip()

    async def _run(self, *arguments: str, variables: Mapping[str, str] | None = None) -> str:
        inherited = {name: value for name, value in os.environ.items() if name not in _LOCAL_VARIABLES}
        environ = {**(variables or {}), **inherited, "GIT_TERMINAL_PROMPT": "0"}
        command = ("git", f"--git-dir={self._folder}", *_ACCEPT_ANY_NAME, *arguments)
        try:
            code, output, errors = await run_child(command, environ, limit=_COMMAND_SECONDS)
        except TimeoutError:
            raise self._describe_failure(f"git {arguments[0]} did not finish within {_COMMAND_SECONDS:g} s") from None
        except OSError as error:
            raise self._describe_failure(f"git cannot be started ({error.strerror})") from None
        if code != 0:
            raise self._describe_failure(f"git {arguments[0]} failed", errors)
        return output

    def _describe_failure(self, reason: str, errors: str = "") -> BevelError:
        details = [printable(line.strip(), 300) for line in errors.splitlines() if line.strip()]
        message = f"The exchange {self._url} cannot be used: {reason}."
        return BevelError(Code.EXCHANGE_UNAVAILABLE, message, details=tuple(details[:4]))
