"""The changes of a chain's rules, as a simulated node follows them: apply_chain_rules.sh and Besu's transitions.

Changes have real times, which a rehearsal must not wait for. So the sandbox can declare that a time has passed.
"""

from __future__ import annotations

import json
import re
import time
from dataclasses import dataclass, field
from typing import Any

from bevel_tui.records.objects import Object
from bevel_tui.sandbox.workloads.shared_state import Site

_CALL = re.compile(r"^ *apply_chain_rules '([^']*)' '([^']*)' (\d+) ", re.MULTILINE)


@dataclass(slots=True)
class RuleClock:
    """Knows which changes are in effect on a node."""

    #: the latest Unix time that counts as passed, although it may be in the future
    skipped_to: int = 0
    #: pairs (key of a node, time of a withdrawal) whose confirmation the node has marked in its volume
    _marks: set[tuple[str, int]] = field(default_factory=set)

    def has_passed(self, moment: int) -> bool:
        """Whether a Unix time has come."""
        return moment <= max(time.time(), self.skipped_to)

    def read_rules(self, site: Site, pod: Object, key: str) -> dict[str, int]:
        """The entries that have changed since the genesis by now, such as ``shanghaiTime`` and ``blockperiodseconds``."""
        config = self._read_config(site, pod, key)
        transitions = [entry for entries in config.pop("transitions", {}).values() for entry in entries]
        rules = {name: moment for name, moment in config.items() if self.has_passed(moment)}
        for transition in transitions:
            # a block number always counts as passed, so `_read_config` leaves it out until the time of its change
            if self.has_passed(transition["block"]):
                rules |= transition
        return rules

    def _read_config(self, site: Site, pod: Object, key: str) -> dict[str, Any]:
        call = _CALL.search("\n".join(pod["spec"]["containers"][0].get("args") or ()))
        if call is None:
            return {}
        withdraw_at = int(call[3])
        secret = next(one["secret"]["secretName"] for one in pod["spec"]["volumes"] if one["name"] == "chain-rules")
        if site.view.get("Secret", pod["metadata"]["namespace"], secret) is not None:
            self._marks.add((key, withdraw_at))
        has_latest = (key, withdraw_at) in self._marks and self.has_passed(withdraw_at)
        return dict(json.loads("{" + call[2 if has_latest else 1].removesuffix(",") + "}"))
