"""Assemble the shell scripts of the channel update chart.

The scripts exit on the first error and skip work that is already done, so a Job can be rerun at any time. Every
signer computes the update from the channel's current configuration, and signs a received update only if it is the same.
"""

from __future__ import annotations

from bevel_tui.platforms.fabric import charts
from bevel_tui.text.shell import read_script

#: the subjects that change the consenters
_CONSENTER_SUBJECTS = ("orderer", "group")


def make_script(*, makes: bool, submits: bool, joins: bool, subject: str = "member") -> str:
    """Return the script for one organization's Job.

    The first Job `makes` the update, the last one `submits` it, and the others only sign. `subject` is one of:

    - ``member``, ``batch`` or ``addresses``;
    - ``partner``, which admits an external organization;
    - ``admission``, which adds an organization without consenters to the Orderer group, or removes it;
    - ``orderer``, which adds a consenter, and ``group``, which removes one, and with the last one its organization;
    - ``endpoints``, which withdraws or restores an organization's endpoints;
    - ``connection``, which only proves that an organization reaches the orderers, before its admission;
    - ``spent`` (see `Update.is_spent`).
    """
    if subject == "spent":
        return read_script(__file__, "spent.sh")
    if subject == "connection":
        return _join_parts("connection")
    if subject in ("batch", "addresses", "endpoints"):
        change = "changes"
    elif joins:
        change = "joins"
    else:
        change = "leaves"
    update = [f"{subject}_{change}", "make_envelope"]
    if not makes:
        update = ["read_envelope", *update, "compare"]
    checks = ["partner_roots", "member_done"] if subject == "partner" else [f"{subject}_done"]
    if subject in (*_CONSENTER_SUBJECTS, "endpoints") or (subject == "admission" and joins):
        checks.insert(0, "waits")
        update.append(f"{subject}_ready")
    update.append("submit" if submits else "sign")
    if submits and subject in _CONSENTER_SUBJECTS:
        update.append("settle")
    return _join_parts("read_channel", *checks, *update)


def _join_parts(*names: str) -> str:
    parts = (read_script(__file__, f"{name}.sh") for name in ("begin", *names))
    return read_script(charts.__file__, "find_orderer.sh") + "".join(parts)


def read_store_script() -> str:
    """Return the script that stores the update in a ConfigMap for the next organization."""
    return read_script(__file__, "keep.sh")
