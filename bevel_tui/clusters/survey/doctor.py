"""Checks of the local machine for `bevel-tui doctor`: whether it can run a deployment at all.

Each function checks one topic and raises no errors. The checks contact no cluster, and write only to the cache
of charts. Only the checks of DNS resolvers and chart sources use the network, and the caller can turn them off.
"""

from __future__ import annotations

import asyncio
import base64
import os
import platform
import shutil
import stat
import sys
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, date, datetime
from importlib import metadata
from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui import __version__, locations
from bevel_tui.clusters.kube import validate_context
from bevel_tui.clusters.kube.contexts import Kubeconfig, read
from bevel_tui.clusters.kube.credentials import uses_plugin
from bevel_tui.clusters.survey.chart_checks import check_charts
from bevel_tui.platforms.common.versions.version_facts import list_unreviewed_defaults
from bevel_tui.records.errors import BevelError
from bevel_tui.records.survey import Answer
from bevel_tui.records.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.network.model import Network

#: packages whose versions a bug report needs
PACKAGES = ("textual", "rich", "kubernetes", "pydantic", "dnspython", "questionary", "helm-python-sdk")
#: timeout in seconds for one query to a resolver
PATIENCE = 5.0
#: a client certificate that expires within this number of days causes a warning
SOON = 7
#: smallest supported terminal
COLUMNS, LINES = 80, 24


async def examine_machine(
    *,
    kubeconfig: str | None = None,
    charts: str | None = None,
    gateway_charts: str | None = None,
    network: Network | None = None,
    online: bool = True,
    progress: Callable[[str], None] | None = None,
    environ: Mapping[str, str] | None = None,
) -> list[Answer]:
    """Return all answers in the order of the topics. With `online=False`, no resolver and no chart source is queried."""
    env = os.environ if environ is None else environ
    answers = [
        *list_versions(),
        check_defaults(datetime.now(UTC).date()),
        *await check_helm(env),
        *check_kubeconfigs(kubeconfig, env),
        *check_terminal(env),
        *check_folders(),
    ]
    chart_answers = check_charts(network, charts, gateway_charts, online=online, progress=progress)
    network_answers = await asyncio.gather(check_resolvers(online), chart_answers)
    return [*answers, *(answer for group in network_answers for answer in group)]


def list_versions() -> Iterator[Answer]:
    """Yield the versions of bevel-tui, Python, the operating system and important packages."""
    yield Answer(topic="program", subject="bevel-tui", status="ok", summary=__version__)
    yield Answer(
        topic="program",
        subject="python",
        status="ok",
        summary=f"{platform.python_version()} on {platform.system()} {platform.machine()}",
    )
    for name in PACKAGES:
        try:
            yield Answer(topic="program", subject=name, status="ok", summary=metadata.version(name))
        except metadata.PackageNotFoundError:
            yield Answer(topic="program", subject=name, status="skipped", summary="not installed")


def check_defaults(today: date) -> Answer:
    """Tell whether the versions that a new network gets were reviewed within six months."""
    unreviewed = list_unreviewed_defaults(today)
    if not unreviewed:
        return Answer(topic="program", subject="default versions", status="ok", summary="reviewed within six months")
    return Answer(
        topic="program",
        subject="default versions",
        status="warning",
        summary=f"not reviewed since {max(unreviewed.values())}: {', '.join(unreviewed)}",
        remedy="Upgrade bevel-tui, or read the advisories of these programs and set platform.version.",
    )


async def check_helm(environ: Mapping[str, str]) -> list[Answer]:
    """Return the Helm driver that a deployment would use."""
    from bevel_tui.clusters.helm.choose_driver import choose

    try:
        driver = await choose(environ=environ)
    except BevelError as error:
        return [_failed_answer("helm", "driver", error)]
    return [Answer(topic="helm", subject="driver", status="ok", summary=driver.name)]


def check_kubeconfigs(explicit: str | None, environ: Mapping[str, str]) -> Iterator[Answer]:
    """Check the kubeconfig files, their contexts and their credential plugins. No cluster is contacted."""
    try:
        kubeconfig = read(explicit)
    except BevelError as error:
        yield _failed_answer("kubeconfig", explicit or "files", error)
        return
    if not kubeconfig.contexts:
        yield Answer(
            topic="kubeconfig",
            subject="contexts",
            status="warning",
            summary="no context was found",
            remedy="Specify a kubeconfig with --kubeconfig or $KUBECONFIG, or try simulated clusters: "
            "bevel-tui deploy --preset besu-haproxy --sandbox",
        )
        return
    for file in kubeconfig.files:
        yield _check_file(file)
    count = len(kubeconfig.contexts)
    yield Answer(topic="kubeconfig", subject="contexts", status="ok", summary=f"{count} context{'s'[: count != 1]}")
    refused = {
        context.name: reason for context in kubeconfig.contexts if (reason := _find_refusal(kubeconfig, context.name))
    }
    for name, (summary, remedy) in refused.items():
        yield Answer(
            topic="kubeconfig",
            subject=name,
            status="failed" if len(refused) == count else "warning",
            summary=summary,
            remedy=remedy,
        )
    yield from _find_hidden_contexts(kubeconfig)
    for context in kubeconfig.contexts:
        if context.insecure:
            yield Answer(
                topic="kubeconfig",
                subject=context.name,
                status="warning",
                summary="insecure-skip-tls-verify: the identity of the API server is not verified",
                remedy="Set certificate-authority-data in the kubeconfig instead.",
            )
    yield from _check_certificates(kubeconfig)
    yield from _check_plugins(kubeconfig, environ)
    yield from _check_load_balancers(kubeconfig, environ)


def _find_refusal(kubeconfig: Kubeconfig, context: str) -> tuple[str, str] | None:
    """Return the reason why kubectl and Helm cannot use a context, and the remedy. Only the files are checked."""
    try:
        validate_context.find_usable_entry(kubeconfig, context)
    except BevelError as refusal:
        return refusal.message.rstrip(".").removeprefix(f"The context {context!r} "), refusal.remedy
    return None


def _find_hidden_contexts(kubeconfig: Kubeconfig) -> Iterator[Answer]:
    """Yield the contexts that change because an earlier file of $KUBECONFIG has entries with the same names."""
    for context in kubeconfig.hidden:
        kind = context.section.removesuffix("s")
        yield Answer(
            topic="kubeconfig",
            subject=context.name,
            status="warning",
            summary=f"the entry in {context.file} is not used, because {context.winner} also has a {kind} {context.entry!r}",
            remedy=f"Specify the file in the preset (clusters[].kubeconfig: {context.file}), or rename its entries.",
        )


def _check_certificates(kubeconfig: Kubeconfig) -> Iterator[Answer]:
    """Yield client certificates that have expired or will expire soon.

    Clusters refuse them with 401 and give no reason.
    """
    from cryptography import x509

    current_time = datetime.now(UTC)
    for entry in kubeconfig.document["users"]:
        user = entry.get("user") or {}
        try:
            inline = user.get("client-certificate-data")
            pem = base64.b64decode(inline) if inline else Path(user["client-certificate"]).read_bytes()
            ends = x509.load_pem_x509_certificate(pem).not_valid_after_utc
        except (KeyError, OSError, ValueError):
            continue  # there is no certificate, or the connection reports the error
        days_left = (ends - current_time).days
        if days_left < SOON:
            yield Answer(
                topic="kubeconfig",
                subject=f"user {entry['name']}",
                status="failed" if ends < current_time else "warning",
                summary=f"the client certificate {'expired on' if ends < current_time else 'is valid until'} {ends:%Y-%m-%d %H:%M} UTC",
                remedy="Download the kubeconfig again from its provider.",
            )


def _check_file(path: Path) -> Answer:
    open_to = stat.S_IRGRP | stat.S_IROTH | stat.S_IWGRP | stat.S_IWOTH
    if os.name == "posix" and path.stat().st_mode & open_to:
        return Answer(
            topic="kubeconfig",
            subject=str(path),
            status="warning",
            summary="other users of this machine can read this file",
            remedy=f"chmod 600 {quoted(path)}",
        )
    return Answer(topic="kubeconfig", subject=str(path), status="ok", summary="readable only by you")


def _check_plugins(kubeconfig: Kubeconfig, environ: Mapping[str, str]) -> Iterator[Answer]:
    """Check that the programs of the users' ``exec`` sections (client.authentication.k8s.io) are installed, each once."""
    checked_commands: set[str] = set()
    for user in kubeconfig.document.get("users", ()):
        if not uses_plugin(user.get("user") or {}):
            continue
        plugin = user["user"]["exec"]
        command = plugin.get("command")
        if not isinstance(command, str) or command in checked_commands:
            continue
        checked_commands.add(command)
        program_path = shutil.which(command, path=environ.get("PATH"))
        if program_path is None:
            hint = " ".join(str(plugin.get("installHint") or f"Install {command} and put it on PATH.").split())
            yield Answer(
                topic="kubeconfig",
                subject=f"exec {command}",
                status="failed",
                summary=f"user {user.get('name')} logs in with this plugin, which is not on PATH",
                remedy=hint,
            )
        else:
            yield Answer(topic="kubeconfig", subject=f"exec {command}", status="ok", summary=program_path)


def _check_load_balancers(kubeconfig: Kubeconfig, environ: Mapping[str, str]) -> Iterator[Answer]:
    """Check what local clusters need before a gateway gets an address. Networks within one cluster need no gateway."""
    names = [context.name for context in kubeconfig.contexts]
    if any(name.startswith("kind-") for name in names):
        program_path = shutil.which("cloud-provider-kind", path=environ.get("PATH"))
        yield Answer(
            topic="kubeconfig",
            subject="kind load balancer",
            status="ok" if program_path else "warning",
            summary=f"{program_path}, which must be running" if program_path else "cloud-provider-kind is not on PATH",
            remedy=None
            if program_path
            else "For a multi-cluster network, use `bevel-tui deploy --local`, or run cloud-provider-kind. "
            "A single cluster needs neither.",
        )
    if "minikube" in names:
        yield Answer(
            topic="kubeconfig",
            subject="minikube load balancer",
            status="ok",
            summary="for a multi-cluster network, enable the metallb addon",
        )


def check_terminal(environ: Mapping[str, str]) -> Iterator[Answer]:
    """Check size, type and character encoding of the terminal."""
    size = shutil.get_terminal_size((COLUMNS, LINES))
    small = size.columns < COLUMNS or size.lines < LINES
    yield Answer(
        topic="terminal",
        subject="size",
        status="warning" if small else "ok",
        summary=f"{size.columns}x{size.lines}",
        remedy=f"The full-screen interface needs at least {COLUMNS}x{LINES}. In a smaller terminal, use `bevel-tui setup --plain`."
        if small
        else None,
    )
    term = environ.get("TERM", "")
    dumb = term.lower() in ("", "dumb", "unknown") and sys.platform != "win32"
    yield Answer(
        topic="terminal",
        subject="TERM",
        status="warning" if dumb else "ok",
        summary=term or "not set",
        remedy="The full-screen interface needs a terminal that supports cursor movement. In this terminal, use `bevel-tui setup --plain`."
        if dumb
        else None,
    )
    encoding = (sys.stdout.encoding or "").lower().replace("-", "")
    yield Answer(
        topic="terminal",
        subject="characters",
        status="ok" if encoding == "utf8" else "warning",
        summary=encoding or "unknown",
        remedy=None
        if encoding == "utf8"
        else "Set a UTF-8 locale, such as LANG=C.UTF-8. Until then, letters are shown instead of symbols.",
    )


def check_folders() -> Iterator[Answer]:
    """Check that the folders for journals of runs and for charts are writable."""
    for name, folder in (("runs", locations.runs()), ("charts", locations.charts())):
        existing_parent = next(parent for parent in (folder, *folder.parents) if parent.exists())
        writable = os.access(existing_parent, os.W_OK | os.X_OK)
        yield Answer(
            topic="folders",
            subject=name,
            status="ok" if writable else "warning",
            summary=str(folder) if writable else f"{existing_parent} cannot be written",
            remedy=None if writable else "Set XDG_STATE_HOME and XDG_CACHE_HOME to folders that you can write to.",
        )


async def check_resolvers(online: bool) -> list[Answer]:
    """Check each of the system's DNS resolvers with a query for the root's name servers."""
    import dns.asyncquery
    import dns.exception
    import dns.message
    import dns.resolver

    try:
        servers = [str(server) for server in dns.resolver.Resolver().nameservers]
    except dns.exception.DNSException as error:
        return [
            Answer(
                topic="dns",
                subject="resolvers",
                status="warning",
                summary=f"no resolvers are configured on this system: {error}",
                remedy="Set resolvers in the preset (dns.resolvers).",
            )
        ]

    async def ask(server: str) -> Answer:
        if not online:
            return Answer(topic="dns", subject=server, status="skipped", summary="not checked (--offline)")
        try:
            query = dns.message.make_query(".", "NS")
            await dns.asyncquery.udp_with_fallback(query, server, timeout=PATIENCE)
        except (dns.exception.DNSException, OSError, ValueError) as error:
            return Answer(
                topic="dns",
                subject=server,
                status="warning",
                summary=f"not responding ({type(error).__name__})",
                remedy="Check the network or VPN. In the meantime, bevel-tui checks names only against their authoritative servers.",
            )
        return Answer(topic="dns", subject=server, status="ok", summary="responding")

    return list(await asyncio.gather(*map(ask, servers)))


def _failed_answer(topic: str, subject: str, error: BevelError) -> Answer:
    return Answer(topic=topic, subject=subject, status="failed", summary=error.message, remedy=error.remedy)
