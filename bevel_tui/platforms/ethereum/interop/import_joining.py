"""Import a network.yaml that adds members to a running Besu chain.

Such a file has neither the genesis nor any enode, so the user has to put them next to it.
"""

from __future__ import annotations

from pydantic import ValidationError

from bevel_tui.platforms.common.interop.network_yaml import ImportedPlatform, YamlImport, YamlValue
from bevel_tui.platforms.ethereum.besu_settings import Besu, ExternalNode
from bevel_tui.platforms.ethereum.genesis_file import GenesisFile
from bevel_tui.text.bounded_parsers import load_json

_NO_TESSERA = "Tessera is not supported when joining a chain, so the preset has no private transactions"
_MISSING_FILES = (
    "this file joins a running chain. Ask its operators for its genesis.json and for a static-nodes.json with a few "
    "enode URLs, put both in this file's folder, and import it again"
)


def read_joined_chain(reading: YamlImport, part: ImportedPlatform, running_nodes: YamlValue) -> None:
    """Replace the settings of a new chain with `genesis` and `external_nodes`. Notes refer to `running_nodes`."""
    has_tessera = "transaction_manager" in part.platform
    for name in Besu.unused_when_joining:
        part.platform.pop(name, None)
    genesis = reading.options.read_file("genesis.json")
    enodes = reading.options.read_file("static-nodes.json")
    if genesis is None or enodes is None:
        running_nodes.note("refused", f"{_MISSING_FILES}. {_NO_TESSERA}" if has_tessera else _MISSING_FILES)
        part.is_incomplete = True
        return
    path = str(reading.options.folder / "genesis.json")
    try:
        part.platform |= {
            "genesis": GenesisFile.parse(genesis, path),
            "external_nodes": _parse_nodes(enodes, running_nodes),
        }
    except ValueError as error:
        running_nodes.note("refused", str(error))
        part.is_incomplete = True
        return
    part.origins["platform", "external_nodes"] = running_nodes
    part.platform.setdefault("version", Besu.model_fields["version"].default)
    running_nodes.note("fill-in", "set platform.version to a Besu version that the chain's operators support")
    if has_tessera:
        reading.network.get("config", "transaction_manager").note("changed", _NO_TESSERA)


def _parse_nodes(text: str, running_nodes: YamlValue) -> list[dict[str, object]]:
    """Return an entry for each node, with its first address. Raise ValueError with a message that names the file."""
    try:
        enodes = load_json(text, max_values=1000)
    except ValueError:
        enodes = None
    if not isinstance(enodes, list):
        raise ValueError("static-nodes.json must contain a JSON list of enode URLs")
    entries: dict[str, dict[str, object]] = {}
    for number, enode in enumerate(enodes, 1):
        entry = {"name": f"partner-{len(entries) + 1}", "enode": enode}
        try:
            key = ExternalNode.model_validate(entry).url.key
        except ValidationError as error:
            problem = error.errors()[0]["msg"].removeprefix("Value error, ")
            raise ValueError(f"entry {number} of static-nodes.json is not a usable enode URL: {problem}") from None
        if key in entries:
            text = f"static-nodes.json lists {entries[key]['name']} again in entry {number}; the preset has its first address"
            running_nodes.note("changed", text)
        entries.setdefault(key, entry)
    return list(entries.values())
