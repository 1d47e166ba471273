"""The script that reads Substrate nodes from inside a pod, because Bevel's gateway only exposes their p2p port.

In addition to the messages of `ledger_pods.FUNCTIONS`, it prints ``block HASH`` with the response to `chain_getBlock`.
"""

from __future__ import annotations

from bevel_tui.text.shell import read_script

ROLE = "substrate-ledger"

SCRIPT = read_script(__file__, "ledger_script.sh")
