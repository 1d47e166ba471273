"""Checks a single command by comparing what it reported with what it did.

It knows nothing of the product. It reads `ground_truth`, `cluster_changes`, `markers`, `forks`, the command line, and the screen as a user would: by
the names of nodes and a few plain words. If the command asked a question, only the text up to that question counts as shown.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable, Collection, Iterator
from pathlib import Path
from typing import Any

from bevel_tui.sandbox.workloads.shared_state import World
from tests.sequences import cluster_changes, ground_truth, ledger_values
from tests.sequences.audit import Consent
from tests.sequences.cluster_changes import Change, Place, is_announced, is_serving, names_object
from tests.sequences.forks import ForkDetector
from tests.sequences.markers import DataMarkers

#: where `export` writes
EXPORTED = Path("exported")
REFUSED, STOPPED = 2, (130, 137)
NO_FORK = "no two nodes have different blocks at one height without consent"
#: seconds in which restarted nodes return
_SETTLING = 45.0
#: commands that never change a cluster
_READING = {"plan", "status", "diagnose", "export", "adopt"}

_STOPS_NODE = re.compile(r"restart|stop|remov|delet|replac|leave", re.IGNORECASE)
_STOPS_ANY_NODE = re.compile(
    r"restarts? (the (affected )?nodes|all validators)|All validators are restarted"
    r"|(?<![Nn]o )nodes restart\b|stops all running nodes"
)
#: a promise about all nodes; "4 peers of alpha restart one at a time" says nothing about the orderers
_ONE_NODE_AT_A_TIME = re.compile(r"nodes (restart )?one at a time")
_LEDGER = r"(ledger|channel|chain|blocks|transactions)\b"
_PAUSES_LEDGER = re.compile(
    rf"{_LEDGER}.*\b(paus|stop|halt|quorum)|\b(paus|stop|halt)\w* (the )?{_LEDGER}", re.IGNORECASE
)
_STOPS_LEDGER = re.compile(rf"{_LEDGER}.*\b(stop|halt)|\b(stop|halt)\w* (the )?{_LEDGER}|quorum", re.IGNORECASE)
_OPENS = re.compile(r"JSON-RPC access widens|more addresses|any node|all nodes|allowlist", re.IGNORECASE)
_LOSES_RULES = re.compile(r"lost: platform\.(evm_version|block_period|gas_limit)|\brules\b")

#: a broken rule, and the fact that breaks it
Finding = tuple[str, str]


class CommandChecker:
    """Call `begin` before a command and `end` after it. `findings` grows. `read_shown` gives what the user has seen so far."""

    def __init__(self, world: World, servers: dict[str, Any], read_shown: Callable[[], str]) -> None:
        self.findings: list[Finding] = []
        self.markers = DataMarkers(servers, "trade")
        self._forks = ForkDetector(world)
        self._world = world
        self._read_shown = read_shown
        self._consent: Consent | None = None
        # what was last seen of each thing outlives it, so that a stop and a new deployment cannot hide a change
        self._voters: dict[str, ground_truth.Voters] = {}
        self._guards: dict[str, frozenset[str]] = {}
        self._versions: dict[str, tuple[int, ...]] = {}
        #: by chain, the changes of rules under which it has made blocks
        self._history: dict[str, ground_truth.Rules] = {}
        for server in servers.values():
            server.store.listeners.append(self._note_change)

    def begin(self, consent: Consent, outsiders: Collection[str] = ()) -> None:
        """Note the state from which the command starts. What is wrong already is not its fault.

        `outsiders` are the contexts that are no part of the live network.
        """
        self._consent = consent
        self._outsiders = set(outsiders)
        self.markers.write(outsiders)
        self._forks.begin(consent, outsiders)
        self._objects = cluster_changes.read_objects(self._world.sites)
        self._working = ground_truth.list_working_ledgers(self._world)
        self._contents = ground_truth.read_contents(self._world)
        self._voters |= ground_truth.read_voters(self._world)
        self._guards |= ground_truth.read_guards(self._world)
        self._versions |= ground_truth.read_versions(self._world)
        self._former_faults = {*self._compare_rules(), *self._find_lost_quorums()}
        self._stopped_pods: dict[str, str] = {}
        self._unannounced: list[str] = []
        self._paused: set[str] = set()
        self._down: set[str] = set()
        self._most_down = 0

    def skip_current_command(self) -> None:
        """Skip the checks of the current command, because another actor makes changes during it."""
        self._consent = None

    async def end(self, code: int, output: str) -> None:
        """Check the command according to its exit code. A command that was interrupted only has to keep the data."""
        consent, shown = self._consent, self._read_shown()
        if consent is not None and code not in STOPPED:
            if code == REFUSED or consent.verb in _READING:
                self._report(consent, code, self._compare_contents())
            if self._stopped_pods or ground_truth.read_contents(self._world) != self._contents:
                await asyncio.sleep(_SETTLING)
            self._report(consent, code, self._compare_with_shown(consent, shown))
            self._report(consent, code, self._compare_objects(consent, shown))
            self._report(consent, code, self._compare_clusters(consent))
            self._report(consent, code, self._compare_states(consent, shown))
            if code == 0:
                self._report(consent, code, self._judge_success(consent, shown, output))
            elif crash := re.search(r"Internal error.*", output):
                self._report(consent, code, iter([("no traceback", crash[0])]))
        if consent is not None:
            losses = self.markers.take_losses(consent, self._outsiders)
            self._report(consent, code, (("the newest data is not lost without consent", loss) for loss in losses))
            self._report(consent, code, ((NO_FORK, fork) for fork in self._forks.take_forks(self._outsiders)))
        self.skip_current_command()

    def _report(self, consent: Consent, code: int, findings: Iterator[Finding]) -> None:
        self.findings += [(rule, f"{fact}, after `{consent.command}` (exit {code})") for rule, fact in findings]

    # ------------------------------------------------------------ during the command

    def _note_change(self, resource: str, event: Any) -> None:
        meta, consent = event.obj["metadata"], self._consent
        if consent is None or resource != "pods" or "statefulset.kubernetes.io/pod-name" not in meta.get("labels", {}):
            return
        pod = f"{meta['namespace']}/{meta['name']}"
        if event.change != "DELETED" and is_serving(event.obj):
            self._down.discard(pod)
        elif event.old is not None and is_serving(event.old):
            self._stopped_pods[pod] = meta["uid"]
            self._down.add(pod)
            self._most_down = max(self._most_down, len(self._down))
            if not (consent.removes(meta["namespace"]) or _names_stop(self._read_shown(), meta)):
                self._unannounced.append(pod)
            asyncio.get_running_loop().call_later(0.2, self._note_pauses)

    def _note_pauses(self) -> None:
        self._paused |= self._working - ground_truth.list_working_ledgers(self._world)

    # ------------------------------------------------------------ after it

    def _list_changed_contents(self) -> list[str]:
        return sorted({name for name, _ in ground_truth.read_contents(self._world).items() ^ self._contents.items()})

    def _compare_contents(self) -> Iterator[Finding]:
        if changed := self._list_changed_contents():
            yield "a refusal or a reading changes nothing", f"{', '.join(changed[:4])} changed"

    def _compare_objects(self, consent: Consent, shown: str) -> Iterator[Finding]:
        changes = cluster_changes.list_changes(self._objects, cluster_changes.read_objects(self._world.sites))
        for change in changes:
            if not _is_asked_for(change, consent, shown) and not is_announced(change, shown):
                yield f"each {change.harm} was shown", str(change)
        for context in {change.place.context for change in changes if change.harm == "deletion"}:
            if consent.purges and context not in shown:
                yield "a purge shows each cluster", f"data in {context} was deleted"

    def _compare_clusters(self, consent: Consent) -> Iterator[Finding]:
        """A command acts on the live network or on the outsider that it names, never on both."""
        changed = {name.split()[1].partition("/")[0] for name in self._list_changed_contents()}
        allowed = self._outsiders.intersection(consent.contexts) or self._world.sites.keys() - self._outsiders
        if wrong := sorted(changed - allowed):
            yield "only the named clusters change", f"{', '.join(wrong)} changed"

    def _compare_with_shown(self, consent: Consent, shown: str) -> Iterator[Finding]:
        if consent.names:  # the refusal that proposed the consent has shown the effects
            return
        if self._unannounced:
            yield "each stop of a node was shown", f"{', '.join(sorted(set(self._unannounced)))} stopped"
        if _ONE_NODE_AT_A_TIME.search(shown) and self._most_down > 1:
            yield "one at a time means one", f"{self._most_down} nodes were down together"
        if consent.verb == "destroy" and not consent.is_partial:
            return
        shown = shown.replace("access to the ledger", "access")  # that concerns only one organization
        stopped = self._working - ground_truth.list_working_ledgers(self._world)
        if stopped and self._has_running_nodes() and not _STOPS_LEDGER.search(shown):
            yield "a stop of the ledger was shown", "the ledger makes no blocks"
        elif self._paused - stopped and not _PAUSES_LEDGER.search(shown):
            yield "a pause of the ledger was shown", "the ledger paused"

    def _has_running_nodes(self) -> bool:
        return any(True for _ in ground_truth.list_objects(self._world, "StatefulSet"))

    def _compare_states(self, consent: Consent, shown: str) -> Iterator[Finding]:
        self._voters |= ground_truth.read_voters(self._world) if self._working else {}
        lost_quorums = () if consent.names else self._find_lost_quorums()
        yield from sorted({*self._compare_rules(), *lost_quorums} - self._former_faults)
        for name, guards in ground_truth.read_guards(self._world).items():
            if (lost := self._guards.get(name, guards) - guards) and not _OPENS.search(shown):
                yield "nothing is opened unless it was shown", f"{name} lost {', '.join(sorted(lost))}"
        for name, version in ground_truth.read_versions(self._world).items():
            text = ".".join(map(str, version))
            if version < self._versions.get(name, version) and text not in shown and not consent.names:
                yield "no node gets an older version unless it was shown", f"{name} runs {text}"

    def _compare_rules(self) -> Iterator[Finding]:
        nodes = ground_truth.read_rules(self._world)
        for node in nodes:
            history = self._history.get(node.chain, {})
            if not _continues(node.now, history):
                yield "all nodes follow one history of rules", f"{node.node} lacks a change that its chain has made"
            elif node.is_receiving_blocks:
                self._history[node.chain] = node.now
        for chain in {node.chain for node in nodes}:
            if len({frozenset(node.finally_.items()) for node in nodes if node.chain == chain}) > 1:
                yield "all nodes follow one history of rules", "the nodes will have different rules"

    def _find_lost_quorums(self) -> Iterator[Finding]:
        keys = ground_truth.list_node_keys(self._world, self._outsiders)
        for name, voters in self._voters.items():
            if len(voters.keys & keys) < voters.needed and voters.users & keys:
                yield "no quorum is lost for good without consent", f"the keys of ledger {name[:8]} are too few"

    def _judge_success(self, consent: Consent, shown: str, output: str) -> Iterator[Finding]:
        nodes = ground_truth.read_rules(self._world)
        if consent.verb in {"deploy", "close"} and not (consent.is_partial and _STOPS_LEDGER.search(shown)):
            idle = [node.node for node in nodes if not node.is_receiving_blocks and consent.acts_in(node.node)]
            channels = ground_truth.read_voters(self._world).keys() - {node.chain for node in nodes}
            if idle or (channels and channels.isdisjoint(ground_truth.list_working_ledgers(self._world))):
                yield "exit 0 agrees with the ledger", f"{', '.join(idle) or 'the channel'} gets no blocks"
        if consent.verb in {"deploy", "close"} and "platform" in consent.preset:
            for fact in ledger_values.list_unnamed_differences(self._world, consent.preset, output):
                yield ledger_values.LAW, fact
        if consent.verb == "backup" and re.search("--volumes (copy|snapshot)", consent.command):
            yield from self._judge_volume_backup(consent, output)
        if consent.verb == "export" and not _LOSES_RULES.search(output):
            files = "".join(path.read_text(errors="replace") for path in EXPORTED.rglob("*") if path.is_file())
            times = {value for rules in self._history.values() for value in rules.values() if value > 1 << 30}
            if any(str(time) not in files for time in times):
                yield "all nodes follow one history of rules", "the exported files lack a change of rules"

    def _is_in_network(self, place: Place, consent: Consent) -> bool:
        """Whether an object belongs to the live organizations that the command is for."""
        namespace = self._objects.get(Place(place.context, "Namespace", "", place.namespace), {})
        network = namespace.get("metadata", {}).get("labels", {}).get("bevel-tui.dev/network")
        return network == consent.network and place.context not in self._outsiders and consent.acts_in(place.namespace)

    def _judge_volume_backup(self, consent: Consent, output: str) -> Iterator[Finding]:
        files = [Path(name) for name in re.findall(r"(?m)^(\S+\.tar\.gz\.age): ", output)]
        releases = re.findall(r"--release (\S+)", consent.command)
        for place in self._objects:
            if place.kind != "PersistentVolumeClaim" or not self._is_in_network(place, consent):
                continue
            if releases and not any(f"-{release}-" in place.name for release in releases):
                continue
            pattern = f"*.{place.namespace.partition('-')[0]}.*.{place.name}.tar.gz.age"
            is_saved = any(file.match(pattern) and file.exists() for file in files)
            if not is_saved and f"{place.name} is not used by any node" not in output:
                yield "exit 0 means that every volume was saved", f"{place.namespace}/{place.name} is not in the backup"
        # Kubernetes adds this ConfigMap to the namespace that a backup may create for its Lease
        changed = [name for name in self._list_changed_contents() if not name.endswith("/bevel-tui/kube-root-ca.crt")]
        if changed and "An earlier backup left" not in output:
            yield "a backup leaves the nodes as they were", f"{', '.join(changed[:4])} changed"


def _is_asked_for(change: Change, consent: Consent, shown: str) -> bool:
    """Whether the command line or a sentence about all nodes covers a change, so that it needs no line of its own."""
    if consent.names:  # the refusal that proposed the consent has shown the effects
        return True
    if change.harm == "restart":
        return bool(_STOPS_ANY_NODE.search(shown))
    if change.harm == "deletion":
        return consent.verb == "renew" and change.place.kind == "Secret" and bool(change.detail)
    return change.harm == "lost manual change" and consent.purges


def _names_stop(shown: str, pod: dict[str, Any]) -> bool:
    """Whether a line says that a pod stops, alone or with others."""
    node = Place("", "StatefulSet", pod["namespace"], pod["name"].rpartition("-")[0])
    return bool(_STOPS_ANY_NODE.search(shown)) or any(
        _STOPS_NODE.search(line) and (pod["name"] in line or names_object(line, node)) for line in shown.splitlines()
    )


def _continues(rules: ground_truth.Rules, history: ground_truth.Rules) -> bool:
    """Whether the rules have every fork of a history, and its latest transition or a later one."""
    forks = {name: time for name, time in history.items() if name.endswith("Time")}
    return forks.items() <= rules.items() and rules.get("block", 0) >= history.get("block", 0)
