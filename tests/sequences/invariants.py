"""The invariants after every step: there is one ledger, other teams' objects are unchanged, and the commands agree."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Any

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.sequences import ground_truth
from tests.sequences.operator import PRESET, Operator

#: kinds that other people's applications consist of here
_FOREIGN = ("Namespace", "ConfigMap", "Secret", "Service", "Deployment", "StorageClass")
#: prefix of annotations that Kubernetes writes itself
_CONTROLLERS = "deployment.kubernetes.io/"
_REPLACEABLE = ("fabric-passwords", "bevel-rpc-tls", "bevel-rpc-token")
_NOT_DEPLOYED = re.compile(r"nothing is deployed|no part of network \w+ is installed")
#: a line of `plan` with a step that would change
_PLANNED = re.compile(r"^  [a-z]+ +\S+/\S+: .*", re.MULTILINE)
#: a remedy whose first sentence names a loss
_BEGINS_WITH_LOSS = re.compile(r"(?:remedy[^:\n]*:|Fix  )(?:(?!\. )[^\n])*(?:--allow-destructive|--purge-data)")


class ViolationError(AssertionError):
    """A rule of the product was broken. `rule` names it in a few words."""

    def __init__(self, rule: str, fact: str) -> None:
        super().__init__(f"{rule}: {fact}")
        self.rule = rule
        self.fact = fact


def is_rendered_by_chart(obj: dict[str, Any]) -> bool:
    """Whether a chart renders an object."""
    return (obj["metadata"].get("labels") or {}).get("app.kubernetes.io/managed-by") == "Helm"


def is_record(obj: dict[str, Any]) -> bool:
    """Whether an object is Helm's record of a release, or has credentials that a deployment may replace."""
    return obj.get("type") == "helm.sh/release.v1" or obj["metadata"]["name"] in _REPLACEABLE


def _is_named_edit(planned: str, diagnosis: str) -> bool:
    """Whether a planned change only undoes a manual edit that the diagnosis names."""
    edit = re.match(r"  repair .* but (\w+) (\S+) was changed", planned)
    return edit is not None and re.search(rf"{edit[1]} \S+/{edit[2]} .*\[CHANGED\]", diagnosis) is not None


def _differ(data: dict[str, str], former: dict[str, str]) -> bool:
    """Whether an object holds other keys than before. Entries without a use may be missing after a repair."""
    common = data.keys() & former.keys()
    return any(data[key] != former[key] for key in common) or (bool(former) and not common)


@dataclass
class InvariantChecker:
    """Records the initial ledger and other teams' objects, and checks the invariants against them."""

    operator: Operator

    def __post_init__(self) -> None:
        #: data by context, kind, namespace and name
        self.keys: dict[tuple[str, str, str, str], dict[str, str]] = {}
        self.foreign = self._foreign()
        #: the hash of block 1, as long as a node has had it
        self.block: str | None = None
        #: whether a deployment has completed, or a node has started a ledger
        self.has_run = False
        #: the volumes that have held the ledger
        self.volumes: set[tuple[str, ...]] = set()

    # ------------------------------------------------------------ the ledger

    def begin(self) -> None:
        """Record the current ledger as the expected one."""
        self.keys, self.block, self.volumes = self._keys(), self._block(), self.operator.volumes()

    def _keys(self) -> dict[tuple[str, str, str, str], dict[str, str]]:
        """Key material and genesis: all Secrets that no chart renders, and the ConfigMaps with a genesis."""
        found = {}
        for context, namespace in self.operator.namespaces().values():
            for kind in ("Secret", "ConfigMap"):
                for one in self.operator.objects(context, kind, namespace):
                    name = one["metadata"]["name"]
                    if not is_record(one) and not is_rendered_by_chart(one) and (kind == "Secret" or "genesis" in name):
                        found[context, kind, namespace, name] = dict(one.get("data") or {})
        return found

    def _block(self) -> str | None:
        ledger = self.operator.world.ledgers.get(Ledger)
        spaces = {namespace for _, namespace in self.operator.namespaces().values()}
        nodes = [node for node in ledger.nodes() if node.pod["metadata"]["namespace"] in spaces] if ledger else []
        hashes = {ledger.block_hash(node, 1) for node in nodes}
        return "/".join(sorted(filter(None, hashes))) or None

    def _has_records(self) -> bool:
        """Whether a cluster has the records of bevel-tui."""
        return any(
            True
            for context in self.operator.world.sites
            for _ in self.operator.objects(context, "ConfigMap", "bevel-tui")
        )

    def ledger_exists(self) -> bool:
        """Whether a running node has the blocks of the beginning, or a volume that may hold them is left."""
        if self.operator.world.ledgers.get(Ledger) is None:
            return not self.volumes.isdisjoint(self.operator.volumes())
        return self.block is not None and self._block() == self.block

    def check_ledger(self) -> None:
        """Raises ViolationError if an organization has other keys or another genesis than in the beginning."""
        if losses := self.operator.audit.losses:
            raise ViolationError("nothing is lost without consent", "; ".join(losses[:4]))
        for result in self.operator.shell.log:
            if _BEGINS_WITH_LOSS.search(result.output):
                raise ViolationError("the first remedy loses nothing", str(result))
        if self.operator.starts_new_ledger:
            self.operator.starts_new_ledger = False
            self.begin()
            return
        volumes = self.operator.volumes()
        if self.volumes.isdisjoint(volumes):  # the operators themselves have deleted all copies of the blocks
            self.block, self.volumes = None, set()
        self.volumes |= volumes
        present = self._keys()
        if not present and not self._has_records():  # nobody can tell that there was a ledger
            self.keys = {}
        self.has_run |= self.operator.deployed is not None or bool(ground_truth.read_voters(self.operator.world))
        if not self.has_run and not any("genesis" in name for *_, name in present):  # a founding can begin again
            self.keys = {place: content for place, content in self.keys.items() if place in present}
        if self.operator.renewed:
            self.keys, self.operator.renewed = {**self.keys, **present}, False
        for place, content in self.keys.items():
            if place in present and _differ(present[place], content):
                raise ViolationError("the ledger of the beginning", f"{' '.join(place)} has another content")
        for place in present.keys() - self.keys.keys():
            self.keys[place] = present[place]
        block = self._block()
        if block is not None and self.block is not None and block != self.block:
            raise ViolationError("the ledger of the beginning", f"block 1 is {block}, not {self.block}")
        self.block = self.block or block

    # ------------------------------------------------------------ others

    def _foreign(self) -> dict[tuple[str, str, str, str], Any]:
        found = {}
        for context in self.operator.world.sites:
            for kind in _FOREIGN:
                for one in self.operator.objects(context, kind):
                    meta = one["metadata"]
                    if kind == "Namespace" or meta.get("namespace") != "bevel-tui":
                        content = {key: one.get(key) for key in ("spec", "data")}
                        notes = {
                            k: v for k, v in (meta.get("annotations") or {}).items() if not k.startswith(_CONTROLLERS)
                        }
                        content |= {"annotations": notes, "labels": meta.get("labels"), "uid": meta["uid"]}
                        found[context, kind, meta.get("namespace") or "", meta["name"]] = content
        return found

    def check_foreign(self) -> None:
        """Raises ViolationError if an object that was there before the first deployment has changed."""
        present = self._foreign()
        for place, content in self.foreign.items():
            if place[2] not in {"kube-system", "kube-public", "kube-node-lease"} and present.get(place) != content:
                raise ViolationError("nothing of others changes", f"{' '.join(place)} was changed or deleted")

    # ------------------------------------------------------------ commands

    async def check_agreement(self, *, healthy: bool) -> None:
        """Raises ViolationError if commands contradict each other, or see a fault in a network that was just deployed."""
        asked = {"diagnose": "diagnose", "plan": "plan --exit-code -o wide"}
        if healthy:
            asked |= {"status": "status", "check": "check"}
        results = {
            name: await self.operator.run(f"bevel-tui {command} --preset {PRESET}") for name, command in asked.items()
        }
        codes = {name: result.code for name, result in results.items()}
        words = ", ".join(f"{name} {code}" for name, code in codes.items())
        if healthy and any(codes.values()):
            complaints = [str(result) for result in results.values() if result.code]
            raise ViolationError("what was deployed is healthy and complete", "\n".join([words, *complaints[:2]]))
        if _NOT_DEPLOYED.search(results["diagnose"].output) and codes["plan"] != 2:  # after `destroy`
            return
        changes = _PLANNED.findall(results["plan"].output)
        if (
            codes["plan"] == 6
            and changes
            and all(_is_named_edit(change, results["diagnose"].output) for change in changes)
        ):
            return  # the ledger works, so the manual change is only information for `diagnose`, but work for a deployment
        if codes["plan"] and not codes["diagnose"] and self.operator.preset == self.operator.deployed:
            raise ViolationError("commands agree", f"{words}\n{results['diagnose']}\n{results['plan']}")
