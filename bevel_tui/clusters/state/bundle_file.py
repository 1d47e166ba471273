"""The bundle file format: a single YAML document that users can review before sending or importing it.

A bundle contains the transferred values, a digest of each item and a digest of the whole, and nothing that a reader
cannot verify. A digest proves that the content is unchanged but not who sent it, so users must confirm it with the
sender over another channel.

This module also converts between handoff material and bundle items, using the same filter (`filter.extract`) in both
directions.
"""

from __future__ import annotations

import base64
import binascii
import hashlib
import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated, Any, Literal

import yaml
from pydantic import AwareDatetime, BaseModel, ConfigDict, Field, ValidationError

from bevel_tui.network.consortium.agreement import TermsRevision
from bevel_tui.network.consortium.signatures import Signature
from bevel_tui.plan.private_material_filter import Material, extract, looks_private
from bevel_tui.records.consortium import ConsortiumId
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.steps import HandoffStep, ObjectRef, ReleaseStep, Step
from bevel_tui.stored.formats import HANDOFF_BUNDLE
from bevel_tui.text import text_files
from bevel_tui.text.json_trees import map_leaves
from bevel_tui.text.strict_yaml_parser import YamlSyntaxError, read, scalar
from bevel_tui.text.yaml_documents import IndentingDumper

#: maximum size of a bundle; both a ConfigMap and a chart that includes the content are limited to 1 MiB
MAX_BYTES = 700_000
MAX_ITEMS = 2_000

Digest = Annotated[str, Field(pattern=r"^sha256:[0-9a-f]{64}$")]
Words = Annotated[str, Field(min_length=1, max_length=500)]

_HEADER = """\
# Public material of a ledger network, created by bevel-tui: certificates, public keys, genesis. It has no private key.
# Unless it is in an exchange, import it with:  bevel-tui handoff import --preset FILE THIS-FILE
# If it has no signatures, compare its digest with the sender over another channel.
"""
#: the fields that format 1 lacks. They are left out while empty, which keeps the digests of such bundles valid
_LATER_FIELDS = ("consortium", "revision", "signatures", "receivers")


class _Model(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True)


class ItemSource(_Model):
    """The object in the sender's cluster that an item was taken from."""

    apiVersion: Words  # noqa: N815 - as Kubernetes spells it
    kind: Words
    namespace: Words | None = None
    name: Words

    @property
    def ref(self) -> ObjectRef:
        """The source object as an `ObjectRef`."""
        return ObjectRef(self.apiVersion, self.kind, self.name, self.namespace)

    @classmethod
    def of(cls, ref: ObjectRef) -> ItemSource:
        """Create an item source from an `ObjectRef`."""
        return cls(apiVersion=ref.api_version, kind=ref.kind, namespace=ref.namespace, name=ref.name)


class Item(_Model):
    """The content of one handoff.

    `data` holds the text values and `base64` the binary ones, both by data key. `sha256` is a digest of both. In a
    bundle for several organizations, `receivers` has the handoffs that deliver this content to each of them.
    """

    handoff: Words
    source: ItemSource
    data: dict[str, str] = {}
    base64: dict[str, str] = {}
    sha256: Digest
    receivers: dict[Words, tuple[Words, ...]] = {}

    def plain(self) -> dict[str, Any]:
        """Return the item as JSON data."""
        return _omit_later_fields(self.model_dump(mode="json"))

    @classmethod
    def of(cls, handoff: str, source: ObjectRef, values: Mapping[str, bytes]) -> Item:
        """Create an item from raw values by data key, and compute its digest."""
        data: dict[str, str] = {}
        encoded: dict[str, str] = {}
        for key, value in sorted(values.items()):
            try:
                data[key] = value.decode()
            except UnicodeDecodeError:
                encoded[key] = base64.b64encode(value).decode()
        return cls(
            handoff=handoff, source=ItemSource.of(source), data=data, base64=encoded, sha256=_hash_json((data, encoded))
        )

    @property
    def digest(self) -> str:
        """The digest of the current content."""
        return _hash_json((self.data, self.base64))

    def values(self) -> dict[str, bytes]:
        """Return the raw values by data key. Raise ValueError if a value is not valid base64."""
        raw_values = {key: value.encode() for key, value in self.data.items()}
        for key, value in self.base64.items():
            try:
                raw_values[key] = base64.b64decode(value, validate=True)
            except binascii.Error as error:
                raise ValueError(f"{key} is not valid base64") from error
        return raw_values

    def as_object(self) -> MutableObject:
        """Return the source object in the form that an API server would return it, with only the transferred data."""
        values = self.values()
        obj: MutableObject = {
            "apiVersion": self.source.apiVersion,
            "kind": self.source.kind,
            "metadata": {"name": self.source.name, "namespace": self.source.namespace},
        }
        if self.source.kind == "Secret":
            obj["data"] = {key: base64.b64encode(value).decode() for key, value in sorted(values.items())}
            return obj
        obj["data"] = dict(sorted(self.data.items()))
        if self.base64:
            obj["binaryData"] = dict(sorted(self.base64.items()))
        return obj


class Bundle(_Model):
    """The material that one operator sends to others. `from` and `for` list organizations."""

    apiVersion: Literal["bevel-tui/v1", "bevel-tui/v2"] = "bevel-tui/v1"  # noqa: N815
    kind: Literal["Handoff"] = "Handoff"
    network: Words
    platform: Words
    #: the digest of the sender's common terms
    plan: Words
    senders: tuple[Words, ...] = Field(alias="from", min_length=1)
    receivers: tuple[Words, ...] = Field(alias="for", min_length=1)
    created: AwareDatetime
    items: tuple[Item, ...] = Field((), max_length=MAX_ITEMS)
    #: steps that the sender has completed, and that the receiver waits for or that have changed the ledger
    done: tuple[Words, ...] = Field((), max_length=MAX_ITEMS)
    #: cluster -> IPv4 address of its gateway or nodes
    addresses: dict[str, Annotated[str, Field(pattern=r"^[0-9]{1,3}(\.[0-9]{1,3}){3}$")]] = {}
    #: the recorded state of a running network (`platforms.common.permanent_facts`), for a joining operator; has no
    #: secrets
    memory: dict[Words, str] = Field({}, max_length=20)
    #: material that the receiver needs but the sender does not have yet; a later bundle will contain it
    pending: tuple[Words, ...] = Field((), max_length=MAX_ITEMS)
    #: the preset's `consortium.id`, and the terms that the senders have deployed; only in a signed bundle
    consortium: ConsortiumId | None = None
    revision: TermsRevision | None = None
    digest: Digest = "sha256:" + "0" * 64
    #: each sender's signature of the digest
    signatures: dict[Words, Signature] = Field({}, max_length=100)

    def sealed(self) -> Bundle:
        """Return a copy of the bundle with its digest filled in."""
        return self.model_copy(update={"digest": self.actual_digest()})

    def actual_digest(self) -> str:
        """Compute the digest of everything in the bundle except for `digest` and `signatures`."""
        return _hash_json({key: value for key, value in self.plain().items() if key not in ("digest", "signatures")})

    def plain(self) -> dict[str, Any]:
        """Return the bundle as JSON data, using the same keys as the file."""
        tree = self.model_dump(mode="json", by_alias=True, exclude={"items"})
        ordered_keys = (field.alias or name for name, field in Bundle.model_fields.items())
        tree["items"] = [item.plain() for item in self.items]
        return _omit_later_fields({key: tree[key] for key in ordered_keys})

    def has_same_content(self, other: Bundle | None) -> bool:
        """Return whether another bundle says the same, and is signed with the same keys."""
        if other is None or self.model_copy(update={"created": other.created}).actual_digest() != other.digest:
            return False
        return all(
            name in other.signatures and one.keys == other.signatures[name].keys
            for name, one in self.signatures.items()
        )

    def select_for(self, names: Collection[str]) -> Bundle:
        """Return the bundle with one item for each handoff to these organizations. Its digest remains the original's."""
        items: dict[str, Item] = {}
        for item in self.items:
            receivers = item.receivers or dict.fromkeys(self.receivers, (item.handoff,))
            for handoff in (handoff for name in receivers.keys() & names for handoff in receivers[name]):
                items[handoff] = item.model_copy(update={"handoff": handoff, "receivers": {}})
        return self.model_copy(update={"items": tuple(items[handoff] for handoff in sorted(items))})

    def fill_pending(self, earlier: Bundle) -> Bundle:
        """Return the bundle with what an earlier one had for its pending entries. Both are results of `select_for`."""
        pending = set(self.pending).difference(self.done, (item.handoff for item in self.items))
        items = (*self.items, *(item for item in earlier.items if item.handoff in pending))
        done = (*self.done, *(step_id for step_id in earlier.done if step_id in pending))
        return self.model_copy(update={"items": items, "done": done, "addresses": earlier.addresses | self.addresses})


def _omit_later_fields(tree: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in tree.items() if value or key not in _LATER_FIELDS}


def pack_items(deliveries: Iterable[tuple[Item, Sequence[str]]]) -> list[Item]:
    """Return each content once, however many organizations get it. A delivery is an item with its receivers."""
    packed: dict[tuple[ItemSource, str], tuple[Item, dict[str, tuple[str, ...]]]] = {}
    for item, names in deliveries:
        _, receivers = packed.setdefault((item.source, item.sha256), (item, {}))
        receivers |= {name: (*receivers.get(name, ()), item.handoff) for name in names}
    return [item.model_copy(update={"receivers": receivers}) for item, receivers in packed.values()]


def creation_time() -> datetime:
    """Return the creation time for a new bundle: the current UTC time, truncated to seconds."""
    return datetime.now(UTC).replace(microsecond=0)


def _hash_json(value: object) -> str:
    text = json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=True)
    return "sha256:" + hashlib.sha256(text.encode()).hexdigest()


# ---------------------------------------------------------------- writing


class _BundleDumper(IndentingDumper):
    """A YAML dumper that writes multi-line strings in block style, so that bundles are readable."""


def _represent_text(dumper: _BundleDumper, value: str) -> yaml.ScalarNode:
    """Represent a string in block style if that preserves it. Otherwise, quote it if a parser could misread it."""
    lines = value.split("\n")
    fit = len(lines) > 1 and all(line.isprintable() and line == line.strip() for line in lines) and lines[0]
    return dumper.represent_scalar("tag:yaml.org,2002:str", value, style="|" if fit else _choose_quote(value))


def _choose_quote(value: str) -> str | None:
    plain = value.isascii() and value.replace("-", "").replace("/", "").replace(".", "").isalnum()
    return None if plain and isinstance(scalar(value), str) and value[0].isalpha() else '"'


_BundleDumper.add_representer(str, _represent_text)


def dump(bundle: Bundle) -> str:
    """Serialize a bundle as YAML, omitting empty fields."""
    tree = {key: value for key, value in bundle.plain().items() if value not in ([], {}, None)}
    tree["items"] = [
        {key: value for key, value in item.items() if value not in ([], {}, None)} for item in tree.get("items", [])
    ]
    return _HEADER + yaml.dump(tree, Dumper=_BundleDumper, sort_keys=False, allow_unicode=True, width=1_000_000)


def save_bundle(bundle: Bundle, path: Path) -> None:
    """Write a bundle atomically to a file that only its owner can read. Raise BevelError(USAGE) on failure."""
    try:
        text_files.replace_file(path, dump(bundle), is_private=True)
    except OSError as error:
        raise BevelError(
            Code.USAGE,
            f"The handoff bundle cannot be written to {path}: {error.strerror or error}.",
            remedy="Specify a different file with -o.",
        ) from None


# ---------------------------------------------------------------- reading


def load_bundle(path: Path) -> Bundle:
    """Read and validate a bundle file. Raise BevelError(HANDOFF_REFUSED) if it is unreadable or invalid."""
    try:
        content = text_files.read_bytes(path, 4 * MAX_BYTES)  # UTF-16 and UTF-32 need more bytes
    except text_files.TooLargeError:
        raise bundle_error(f"{path} exceeds the handoff bundle size limit of {MAX_BYTES} bytes") from None
    except OSError as error:
        raise bundle_error(f"{path} cannot be read: {error.strerror or error}") from None
    return parse_bundle(content, str(path))


def parse_bundle(content: bytes, source: str = "the handoff bundle") -> Bundle:
    """Parse a bundle, and check that its format and digests are valid and that it contains no private data.

    Raise BevelError(HANDOFF_REFUSED or NEWER_FORMAT) otherwise. The message never quotes the bundle's content.
    """
    try:
        tree = read(_decode_public_text(content, source))
    except YamlSyntaxError as error:
        line_note = f" (line {error.line})" if error.line else ""
        raise bundle_error(f"{source} is not a YAML document: {error.message}{line_note}") from None
    if tree.problems:
        raise bundle_error(
            f"{source} is not a handoff bundle", *(f"line {tree.line(p.path)}: {p.message}" for p in tree.problems[:10])
        )
    if not isinstance(tree.data, Mapping) or tree.data.get("kind") != "Handoff":
        raise bundle_error(f"{source} is not a handoff bundle: its `kind` is not Handoff")
    HANDOFF_BUNDLE.refuse_newer(tree.data.get("apiVersion"), source)
    try:
        # pydantic's strict JSON mode expects lists, but the parser returns tuples.
        bundle = Bundle.model_validate(map_leaves(tree.data, lambda leaf: leaf))
    except ValidationError as error:
        raise bundle_error(
            f"{source} is a handoff bundle that this version of bevel-tui cannot read",
            *(f"{'.'.join(map(str, detail['loc'])) or 'document'}: {detail['msg']}" for detail in error.errors()[:10]),
        ) from None
    return check_bundle(bundle, source)


def check_bundle(bundle: Bundle, source: str = "the handoff bundle") -> Bundle:
    """Return the bundle if its digests match and it contains no private data, or raise BevelError(HANDOFF_REFUSED)."""
    private = []
    if len({item.handoff for item in bundle.items}) < len(bundle.items):
        raise bundle_error(f"{source} contains a handoff twice")
    for item in bundle.items:
        if item.digest != item.sha256:
            raise bundle_error(f"{source} has been modified: the digest of {item.handoff} does not match its content")
        try:
            values = item.values()
        except ValueError as error:
            raise bundle_error(f"{source} is not a handoff bundle: {item.handoff}: {error}") from None
        for key, value in values.items():
            private_kind = looks_private(value)
            if private_kind:
                private.append(f"{item.handoff}: {key} looks like {private_kind}")
    if private:
        raise bundle_error(f"{source} contains a private key", *private)
    if bundle.actual_digest() != bundle.digest:
        raise bundle_error(f"{source} has been modified: its digest does not match its content")
    return bundle


def _decode_public_text(content: bytes, source: str) -> str:
    try:
        text = text_files.decode(content)
    except text_files.NotTextError as error:
        raise bundle_error(f"{source} {error} (line {error.line})") from None
    encoded = text.encode(errors="replace")
    if len(encoded) > MAX_BYTES:
        raise bundle_error(f"{source} exceeds the handoff bundle size limit of {MAX_BYTES} bytes")
    private_kind = looks_private(encoded)
    if private_kind:
        raise bundle_error(f"{source} contains data that looks like {private_kind}")
    return text


def bundle_error(message: str, *details: str, remedy: str | None = None) -> BevelError:
    """Return the error for a refused bundle."""
    return BevelError(Code.HANDOFF_REFUSED, f"{message}.", details=details, remedy=remedy)


def declared_private(steps: Iterable[Step], handoff: HandoffStep) -> tuple[str, ...]:
    """Return the private data keys of a handoff's source object, as declared by the step that creates the object."""
    return tuple(
        key
        for step in steps
        if isinstance(step, ReleaseStep) and step.cluster == handoff.cluster
        for produced in step.produces
        if produced.ref == handoff.source
        for key in produced.private
    )


def item_of(step: HandoffStep, source: Object, private: Iterable[str] = ()) -> Item:
    """Build a bundle item from the part of the source object that `step` is allowed to transfer.

    Raise BevelError(STEP_FAILED) in the same cases as a direct handoff, in particular for private data.
    """
    private = tuple(private)
    material = extract(step, source, private)
    item = Item.of(step.id, step.source, _read_raw_values(step, source, material))
    if extract(step, item.as_object(), private).content != material.content:
        raise BevelError(
            Code.STEP_FAILED,
            f"{step.id} would be altered when converted to a handoff bundle.",
            remedy="This is a bug in bevel-tui; please report it and include the types of the values in that object.",
        )
    return item


def explain_item_mismatch(step: HandoffStep, item: Item, private: Iterable[str] = ()) -> str | None:
    """Return why an item does not exactly match what `step` is allowed to transfer, or None if it does."""
    if item.source.ref != step.source:
        return f"it comes from {item.source.kind} {item.source.namespace}/{item.source.name}"
    try:
        repeated = item_of(step, item.as_object(), private)
    except (BevelError, ValueError) as error:
        return error.message if isinstance(error, BevelError) else str(error)
    if repeated.sha256 != item.sha256:
        return "it contains data that is not allowed in a handoff bundle, or has the wrong format"
    return None


def _read_raw_values(step: HandoffStep, source: Object, material: Material) -> dict[str, bytes]:
    """Return the raw values by data key, filtered the same way as in `extract`."""
    secret = source.get("kind") == "Secret"
    binary = set(source.get("binaryData") or ())
    if step.key is None:
        return {
            key: base64.b64decode(value) if secret or key in binary else value.encode()
            for key, value in material.data.items()
        }
    if step.member is not None:
        return {step.key: json.dumps({step.member: json.loads(material.content)}).encode()}
    if step.keep_base64 and (secret or step.key in binary):
        return {step.key: base64.b64decode(material.content)}
    return {step.key: material.content}
