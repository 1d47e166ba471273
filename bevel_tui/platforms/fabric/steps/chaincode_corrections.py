"""Make the chaincode Jobs ask the ledger for their sequence number and endorsers.

This is a correction, so that the completed Jobs of a running network don't run again for it. The uncorrected Jobs have a
fixed sequence, and need every endorser. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.platforms.common.release_steps import expected_objects
from bevel_tui.platforms.fabric.charts.patch_names import LEDGER_SEQUENCE, PRESENT_ENDORSERS
from bevel_tui.platforms.fabric.definitions.committed import Definition
from bevel_tui.platforms.fabric.expected import manifests
from bevel_tui.platforms.fabric.settings import Chaincode
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import EarlierForm, ReleaseStep

ASKS_LEDGER = Correction(
    "chaincode-asks-ledger", "A chaincode's Jobs have a fixed sequence, and need every organization.", is_offered=False
)
_PATCHES = {
    "fabric-chaincode-approve": (LEDGER_SEQUENCE,),
    "fabric-chaincode-commit": (LEDGER_SEQUENCE, PRESENT_ENDORSERS),
    "fabric-chaincode-invoke": (PRESENT_ENDORSERS,),
}


def list_fixed_values(
    values: dict[str, Any], chaincode: Chaincode, definition: Definition
) -> tuple[dict[str, Any], bool]:
    """Return a release's uncorrected values, and whether they fix the sequence even of a chaincode with `source`."""
    if "sequence" not in values["chaincode"]:
        return values, False
    label = definition.label
    if label.isdecimal():
        return _set_sequence(values, int(label)), label != "1"
    return _set_sequence(values, label if definition.is_upgrade else chaincode.sequence), False


def _set_sequence(values: Mapping[str, Any], sequence: int | str) -> dict[str, Any]:
    return {**values, "chaincode": {**values["chaincode"], "sequence": sequence}}


def correct_job(step: ReleaseStep, definition: Definition, *, needs_objects: bool) -> ReleaseStep:
    """Apply the correction to a chaincode's release. Unless it `needs_objects`, it already expects the corrected Job."""
    if step.chart not in _PATCHES:
        return step
    form = _correct_form(EarlierForm(step.values, step.patches), step.chart, definition)
    # A corrected Job that ran with Bevel's images must not run again when Fabric is upgraded. That is the first earlier
    # form. The others predate this correction, so no release was ever installed with both.
    earlier = (*step.earlier, *(_correct_form(one, step.chart, definition) for one in step.earlier[:1]))
    corrected = replace(step, values=form.values, patches=form.patches, earlier=earlier)
    if needs_objects:
        corrected = replace(corrected, expects=expected_objects(manifests(corrected)))
    return mark_correction(ASKS_LEDGER, step, corrected)


def _correct_form(form: EarlierForm, chart: str, definition: Definition) -> EarlierForm:
    values: Mapping[str, Any] = form.values
    if "sequence" in values["chaincode"] and not definition.label.isdecimal():
        values = _set_sequence(values, definition.label)
    material = list(map(_tolerate_missing_endorser, values["global"]["material"]))
    values = {**values, "global": {**values["global"], "material": material}}
    return EarlierForm(values, tuple(dict.fromkeys((*form.patches, *_PATCHES[chart]))), form.correction)


def _tolerate_missing_endorser(source: Object) -> Object:
    """Let the Job start without another endorser's CA certificate, which cannot be copied from an absent one."""
    config_map = source.get("configMap")
    if config_map is None or not config_map["name"].endswith("-endorser-ca"):
        return source
    return {"configMap": {**config_map, "optional": True}}


def identify_outcome(chart: str, values: Mapping[str, Any]) -> str:
    """Identify the definition that a release approves, commits or serves. See `Platform.identify_outcome`."""
    if chart not in (*_PATCHES, "fabric-external-chaincode"):
        return ""
    chaincode = values.get("chaincode") or {}
    return f"{chaincode.get('version')}-{chaincode.get('sequence', '')}"
