"""Mask the values that third parties have written to a live object, so that the whole object can be displayed."""

from __future__ import annotations

from bevel_tui.kubernetes_objects.comparison import replace_foreign_values
from bevel_tui.masking.harmless_values import is_free_text, is_harmless, locate_items
from bevel_tui.masking.redaction import MASK
from bevel_tui.records.objects import RELEASE_ANNOTATION, KubeObject, MutableObject, Object


def mask_foreign_values(live: Object) -> MutableObject:
    """Return a copy with third-party environment variables, arguments and annotations masked, unless they are harmless.

    Third-party data in a release's ConfigMap is masked too. Pods do not record who set their values, so all of their
    values are treated as third-party.
    """
    masks_data = RELEASE_ANNOTATION in KubeObject(live).annotations and live.get("kind") != "Secret"

    def mask(path: tuple[str, ...], value: object) -> object:
        if not is_free_text(path) or (path[0] == "data" and not masks_data):
            return value
        if isinstance(value, list):
            return [mask(item_path, item) for item_path, item in locate_items(path, value)]
        if not isinstance(value, str):
            return value
        return "\n".join(dict.fromkeys(line if is_harmless(line, path) else MASK for line in value.split("\n")))

    return replace_foreign_values(live, mask)
