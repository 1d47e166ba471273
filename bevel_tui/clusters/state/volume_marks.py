"""Moved to `plan.running.volume_marks`."""

from bevel_tui.plan.running.volume_marks import (
    ANNOTATION,
    Images,
    VolumeMark,
    find_pod,
    format_mark,
    list_images,
    read_mark,
)

__all__ = ["ANNOTATION", "Images", "VolumeMark", "find_pod", "format_mark", "list_images", "read_mark"]
