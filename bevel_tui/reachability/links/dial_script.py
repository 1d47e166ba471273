"""The script with which a ledger node's own container opens connections. It prints ``HOST:PORT OUTCOME`` for each."""

from __future__ import annotations

from bevel_tui.text.shell import read_script

SCRIPT = read_script(__file__, "dial_script.sh")
#: the script's ``$0``
SCRIPT_NAME = "bevel-tui-dial"
