"""Stores container logs, as kubelets do in a real cluster.

The workload simulator writes them and pods/log reads them.
"""

from __future__ import annotations

import asyncio
import datetime
from collections import deque
from collections.abc import AsyncIterator, Mapping
from typing import NamedTuple

from aiohttp import web

#: maximum number of lines for one container (a kubelet rotates at 10 MiB)
LIMIT = 10_000


class Line(NamedTuple):
    moment: datetime.datetime
    text: str


class Log:
    """The log of a single container run."""

    def __init__(self) -> None:
        self.lines: deque[Line] = deque(maxlen=LIMIT)
        self.total = 0
        self.closed = False
        self._changed = asyncio.Event()

    def append(self, text: str) -> None:
        written_at = datetime.datetime.now(datetime.UTC)
        for line in text.splitlines():
            self.lines.append(Line(written_at, line))
            self.total += 1
        self._wake()

    def close(self) -> None:
        """Close the log, which ends any streams that are following it."""
        self.closed = True
        self._wake()

    def _wake(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    async def follow(self, seen: int) -> AsyncIterator[Line]:
        """Yield new lines until the log is closed, skipping the first `seen` lines."""
        while True:
            change_event = self._changed
            missing = min(self.total - seen, len(self.lines))
            for line in list(self.lines)[len(self.lines) - missing :] if missing else ():
                yield line
            seen = self.total
            if self.closed:
                return
            await change_event.wait()


class LogStore:
    """The current and previous logs of all containers in a cluster, keyed by ``(namespace, pod, container)``."""

    def __init__(self) -> None:
        self._now: dict[tuple[str, str, str], Log] = {}
        self._before: dict[tuple[str, str, str], Log] = {}

    def append(self, namespace: str, pod: str, container: str, text: str, *, previous: bool = False) -> None:
        """Append lines to a container's current log, or to its previous log if `previous` is set."""
        logs = self._before if previous else self._now
        logs.setdefault((namespace, pod, container), Log()).append(text)

    def restart(self, namespace: str, pod: str, container: str) -> None:
        """Start a new log for a restarted container. The current log becomes the previous one."""
        key = (namespace, pod, container)
        old = self._now.pop(key, None)
        if old is not None:
            old.close()
            self._before[key] = old

    def get(self, namespace: str, pod: str, container: str, *, previous: bool = False) -> Log | None:
        return (self._before if previous else self._now).get((namespace, pod, container))

    def present(self, namespace: str, pod: str, container: str) -> Log:
        """Return a container's current log, creating it if necessary so that a client can follow it."""
        return self._now.setdefault((namespace, pod, container), Log())

    def finish(self, namespace: str, pod: str, container: str | None = None) -> None:
        """Close one container's log, or all logs of a pod, which ends any streams that are following them."""
        for key, log in self._now.items():
            if key[:2] == (namespace, pod) and container in {None, key[2]}:
                log.close()

    def close(self) -> None:
        """Close all logs when the server stops, so that no client keeps following them."""
        for log in self._now.values():
            log.close()

    def forget(self, namespace: str, pod: str) -> None:
        """Remove the logs of a deleted pod."""
        self.finish(namespace, pod)
        for logs in (self._now, self._before):
            for key in [k for k in logs if k[:2] == (namespace, pod)]:
                del logs[key]


def select_lines(lines: list[Line], query: Mapping[str, str]) -> list[Line]:
    """Return the lines selected by a request's `tailLines`, `sinceSeconds` and `sinceTime` parameters."""
    if query.get("sinceSeconds"):
        start = datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=int(query["sinceSeconds"]))
        lines = [line for line in lines if line.moment >= start]
    elif query.get("sinceTime"):
        start = datetime.datetime.fromisoformat(query["sinceTime"])
        lines = [line for line in lines if line.moment >= start]
    if query.get("tailLines"):
        number = int(query["tailLines"])
        lines = lines[-number:] if number else []
    return lines


async def send_log(request: web.BaseRequest, log: Log) -> web.StreamResponse:
    """Send a log in response to a request.

    This supports the `timestamps`, `limitBytes`, `previous` and `follow` parameters, as well as those of
    `select_lines`.
    """
    query = request.query
    timestamps = query.get("timestamps") in {"true", "1"}
    body = b"".join(_render_line(line, timestamps=timestamps) for line in select_lines(list(log.lines), query))
    if query.get("limitBytes"):
        body = body[: int(query["limitBytes"])]
    if query.get("follow") not in {"true", "1"} or query.get("previous") in {"true", "1"}:
        return web.Response(body=body, headers={"Content-Type": "text/plain"})
    line_count = log.total
    response = web.StreamResponse(headers={"Content-Type": "text/plain"})
    response.enable_chunked_encoding()
    try:
        await response.prepare(request)
        if body:
            await response.write(body)
        async for line in log.follow(line_count):
            await response.write(_render_line(line, timestamps=timestamps))
        await response.write_eof()
    except ConnectionError:
        pass  # the client disconnected
    return response


def _render_line(line: Line, *, timestamps: bool) -> bytes:
    stamp = line.moment.strftime("%Y-%m-%dT%H:%M:%S.%f000Z ") if timestamps else ""
    return f"{stamp}{line.text}\n".encode()
