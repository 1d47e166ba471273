"""Assemble the shell scripts of the channel update chart.

The scripts exit on the first error and skip work that is already done, so a Job can be rerun at any time. Every
signer computes the update from the channel's current configuration, and signs a received update only if it is the same.
"""

from __future__ import annotations

from bevel_tui.records.text.shell import read_script


def make_script(*, makes: bool, submits: bool, joins: bool, subject: str = "member") -> str:
    """Return the script for one organization's Job.

    The first Job `makes` the update, the last one `submits` it, and the others only sign. `subject` is ``member``,
    ``orderer``, ``batch``, ``addresses``, ``group`` (for an orderer whose organization is leaving), ``partner`` (for the admission of
    an external organization), or ``spent`` (see `Update.is_spent`).
    """
    if subject == "spent":
        return read_script(__file__, "spent.sh")
    if subject in ("batch", "addresses"):
        change = "changes"
    elif joins:
        change = "joins"
    else:
        change = "leaves"
    update = [f"{subject}_{change}", "make_envelope"]
    if not makes:
        update = ["read_envelope", *update, "compare"]
    checks = ("partner_roots", "member_done") if subject == "partner" else (f"{subject}_done",)
    parts = ("begin", *checks, *update, "submit" if submits else "sign")
    return "".join(read_script(__file__, f"{part}.sh") for part in parts)


def read_store_script() -> str:
    """Return the script that stores the update in a ConfigMap for the next organization."""
    return read_script(__file__, "keep.sh")
