"""The scripts of the chart that updates a channel.

A script exits at the first error. It does not repeat finished work, so a Job can run again at any time. Before it signs,
it verifies that the update adds or removes one member or one consenter, or sets the batch settings, and changes no other policy or value.
"""

from __future__ import annotations

from bevel_tui.records.text.shell import read_script


def make_script(*, makes: bool, submits: bool, joins: bool, subject: str = "member") -> str:
    """The script for one organization's Job. The first `makes` the update, the last `submits` it, and all others sign.

    Its `subject` is ``member``, ``orderer``, ``batch``, or ``group``: an orderer whose organization leaves.
    """
    change = "changes" if subject == "batch" else "joins" if joins else "leaves"
    update = (f"{subject}_{change}", "make_envelope") if makes else ("read_envelope",)
    parts = ("begin", f"{subject}_done", *update, f"{subject}_verify", "submit" if submits else "sign")
    return "".join(read_script(__file__, f"{part}.sh") for part in parts)


def read_keeping_script() -> str:
    """The script that stores the update in a ConfigMap, for the next organization."""
    return read_script(__file__, "keep.sh")
