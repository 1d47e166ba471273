"""The script of the pod that reads Substrate nodes, because Bevel's gateway exposes only their p2p port
(`ledger_pods.FUNCTIONS`). It also says ``block HASH``: the answer to `chain_getBlock`."""

from __future__ import annotations

from bevel_tui.records.text.shell import read_script

ROLE = "substrate-ledger"

SCRIPT = read_script(__file__, "ledger_script.sh")
