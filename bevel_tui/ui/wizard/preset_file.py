"""The preset file behind the wizard's answers. The file belongs to the user: saving changes only what the answers changed."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from bevel_tui.network import load
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump_with_comments
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.text.text_files import replace_file


@dataclass(frozen=True, slots=True)
class PresetFile:
    """A file as the wizard last read or wrote it."""

    path: Path
    text: str
    network: Network

    @classmethod
    def read(cls, path: Path) -> PresetFile:
        """Raises BevelError if the file is not a valid preset."""
        text = load.read_text(path)
        return cls(path, text, load.parse(text, source=str(path)))

    def has_changed(self) -> bool:
        """Whether the file has another content now. A deleted file has not: nothing in it can be lost."""
        try:
            return load.read_text(self.path) != self.text
        except BevelError:
            return self.path.exists()

    def merge(self, network: Network) -> tuple[str, Network]:
        """The present text of the file with the changes of `network`, and the Network that it describes.

        Raises BevelError if the file or the result is not a valid preset.
        """
        from ruamel.yaml.error import YAMLError

        from bevel_tui.network.update_preset import update_text

        present = PresetFile.read(self.path) if self.has_changed() else self
        try:
            text = update_text(present.text, _as_answered(self.network), network)
        except YAMLError as error:
            raise BevelError(Code.USAGE, f"{self.path} cannot be updated.", details=(str(error),)) from None
        merged = load.parse(text, source=f"{self.path} with your answers")
        # an alias lets one change apply in two places
        if present is self and _as_answered(merged) != _as_answered(network):
            raise BevelError(Code.USAGE, f"{self.path} uses YAML aliases that prevent this change.")
        return text, merged


def _as_answered(network: Network) -> Network:
    """The Network in the form that unchanged answers give it. Differences of form must not change the user's text."""
    return Draft.of(network).judge().network or network


def write_preset(path: Path, network: Network, text: str | None = None) -> PresetFile:
    """Write `text`, or a new text for `network`. A failure leaves the earlier file whole. Raises OSError."""
    text = dump_with_comments(network) if text is None else text
    path.resolve().parent.mkdir(parents=True, exist_ok=True)
    replace_file(path, text)
    return PresetFile(path, text, network)
