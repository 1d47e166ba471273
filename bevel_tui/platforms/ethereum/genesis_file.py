"""The genesis.json of an existing Besu chain.

Besu gets the file in its original spelling, but bevel-tui compares a normalized form. Besu ignores the case of keys,
and parses each field in its own way: ``"10"`` is 16 as a nonce and 10 as a gas limit, and ``"010"`` is 8 as a gas limit.
[besu: GenesisConfig.java, GenesisReader.java, GenesisState.java, JsonGenesisConfigOptions.java, JsonUtil.java]
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Container, Mapping
from functools import cached_property
from typing import Any, NamedTuple

from bevel_tui.platforms.common.partner_file import PartnerFile
from bevel_tui.text.printable import printable

#: Besu's tutorials put private keys next to the funded accounts, and a comment may contain one too.
_PRIVATE_FIELD = re.compile(r"priv(ate)?.?key|secret|mnemonic|password|comment", re.IGNORECASE)
_FORK = re.compile(r"[a-z0-9]{1,40}(block|time)")
_NOT_FIXED = re.compile(rf"{_FORK.pattern}|qbft|ibft2|transitions|discovery|checkpoint|blobschedule|.*contractaddress")
#: consensus settings that only affect how validators agree on a block
_TUNING = re.compile(r"requesttimeoutseconds|x?emptyblockperiodseconds|gossipedhistorylimit|\w*message\w*")
_ENGINES = ("qbft", "ibft2")
_OTHER_ENGINES = {"clique": "Clique", "ethash": "Ethash", "ibft": "IBFT 1.0", "istanbul": "GoQuorum's Istanbul"}
_EMPTY_PERIODS = ("emptyblockperiodseconds", "xemptyblockperiodseconds")
#: the forks that add fields to a block's header
_HEADER_FORKS = ("londonblock", "shanghaitime", "cancuntime", "praguetime", "osakatime", "amsterdamtime")
#: from this value up, the `block` of a transition is a Unix time
_FIRST_TIME = 10**9
#: vanity, validators, vote, round and seals
_EXTRA_DATA_ITEMS = 5

_Parser = Callable[[Any], object]


class ScheduledRule(NamedTuple):
    """A fork or transition that starts at `point`, which is a Unix time or a block number."""

    point: int
    is_timed: bool
    name: str
    settings: str = ""


class GenesisFile(PartnerFile):
    """A valid genesis for QBFT or IBFT 2.0, without private keys."""

    @classmethod
    def clean(cls, document: dict[str, Any]) -> dict[str, Any]:
        """Validate a genesis, and return the fields that Besu reads. Any other field could hold a private key."""
        _normalize(document)
        public = _select_fields(remove_private_fields(document), (*_HEADER, "slotnumber", "config", "alloc"))
        for accounts in filter(None, _select_fields(public, ("alloc",)).values()):
            for address, account in accounts.items():
                accounts[address] = _select_fields(account or {}, _ACCOUNT)
        return public

    @cached_property
    def normalized(self) -> dict[str, Any]:
        """The content with lowercase keys and parsed numbers. Header and account fields that are zero are omitted."""
        return _normalize(self.document)

    @property
    def chain_id(self) -> int:
        """The chain ID."""
        return int(self.normalized["config"]["chainid"])

    @property
    def consensus(self) -> str:
        """The consensus protocol, ``qbft`` or ``ibft2``."""
        return _find_engine(self.normalized["config"])

    @property
    def block_period(self) -> int:
        """The longest block period that the chain ever has, in seconds."""
        return self._find_longest("blockperiodseconds")

    @property
    def idle_period(self) -> int:
        """The longest time between empty blocks that the chain ever has, in seconds."""
        return self._find_longest("blockperiodseconds", *_EMPTY_PERIODS)

    @property
    def request_timeout(self) -> int:
        """The seconds after which the validators first switch to another proposer."""
        return self._find_longest("requesttimeoutseconds")

    def _find_longest(self, *names: str) -> int:
        config = self.normalized["config"]
        sections = (config[self.consensus], *config["transitions"])
        return max(1, *(int(section.get(name, 0)) for section in sections for name in names))

    @property
    def schedule(self) -> set[ScheduledRule]:
        """All forks and transitions."""
        config = self.normalized["config"]
        rules = {ScheduledRule(config[key], key.endswith("time"), key) for key in config if _FORK.fullmatch(key)}
        for transition in config["transitions"]:
            point = transition["block"]
            rules.add(
                ScheduledRule(point, point >= _FIRST_TIME, "a transition", json.dumps(transition, sort_keys=True))
            )
        dependants = [(fork, "blobschedule", limits) for fork, limits in config["blobschedule"].items()]
        dependants += [("prague", key, config[key]) for key in config if key.endswith("contractaddress")]
        for fork, name, value in dependants:
            if _FORK.fullmatch(f"{fork}time") and f"{fork}time" in config:
                rules.add(ScheduledRule(config[f"{fork}time"], True, name, json.dumps([fork, value], sort_keys=True)))
        return rules

    @property
    def fixed_rules(self) -> dict[str, object]:
        """The settings in ``config`` and its consensus section on which the validity of any block may depend."""
        config = self.normalized["config"]
        general = {key: value for key, value in config.items() if not _NOT_FIXED.fullmatch(key)}
        return general | {key: value for key, value in config[self.consensus].items() if not _TUNING.fullmatch(key)}

    @cached_property
    def identity(self) -> str:
        """A digest of the chain ID and of everything that determines block 0.

        Nodes store it in their volumes, so the calculation must never change.
        """
        config = self.normalized["config"]
        start = self.normalized.get("timestamp", 0)
        initial = {rule.name for rule in self.schedule if rule.point <= (start if rule.is_timed else 0)}
        forks = [name for name in _HEADER_FORKS if name in initial]
        has_no_fee = "londonblock" in initial and bool(config.get("zerobasefee"))
        content = {**self.normalized, "config": [self.chain_id, self.consensus, forks, has_no_fee]}
        return hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()[:16]


def remove_private_fields(value: Any) -> Any:
    """Return a copy of a JSON value without the fields that may hold a private key. Besu needs none of them."""
    if isinstance(value, dict):
        return {key: remove_private_fields(child) for key, child in value.items() if not _PRIVATE_FIELD.search(key)}
    return [remove_private_fields(child) for child in value] if isinstance(value, list) else value


def _select_fields(section: Mapping[str, Any], names: Container[str]) -> dict[str, Any]:
    return {key: value for key, value in section.items() if key.lower() in names}


def _match(pattern: str, value: object, expected: str) -> str:
    match = re.fullmatch(pattern, str(value), re.IGNORECASE) if type(value) in (str, int) else None
    if match is None:
        raise ValueError(expected)
    return match[1].lower()


def _parse_hex(value: object) -> int:
    return int("0" + _match(r"(?:0x|\+)?([0-9a-f]{0,64})", value, "a hexadecimal number"), 16)


def _parse_nonce(value: object) -> int:
    if _parse_hex(value) >= 1 << 64:
        raise ValueError("a hexadecimal number of at most 8 bytes")
    return _parse_hex(value)


def _parse_address(value: object) -> int:
    return _parse_hex(_match(r"(?:0x)?([0-9a-f]{0,40})", value, "an address of 20 bytes"))


def _parse_flag(value: object) -> bool:
    if not isinstance(value, bool):
        raise ValueError("true or false, without quotes")
    return value


def _parse_epoch(value: object) -> int:
    if not _parse_json_number(value):
        raise ValueError("a positive number of blocks")
    return _parse_json_number(value)


def _parse_decimal(value: object) -> int:
    return int(_match(r"\+?([0-9]{1,78})", value, "a whole number in decimal digits"))


def _parse_period(value: object) -> int:
    seconds = _parse_decimal(value)
    if not 0 < seconds < 1 << 31:
        raise ValueError("a positive number of seconds")
    return seconds


def _parse_balance(value: object) -> int:
    return _parse_hex(value) if str(value).startswith("0x") else _parse_decimal(value)


def _parse_java_long(value: object) -> int:
    text = _match(r"\+?((?:0x|#)[0-9a-f]{1,64}|0[0-7]{0,64}|[1-9][0-9]{0,18})", value, "a number").replace("#", "0x")
    number = int(text, 8 if text.isdigit() and text.startswith("0") else 0)
    if number >= 1 << 63:
        raise ValueError("a number below 2^63")
    return number


def _parse_json_number(value: Any) -> int:
    if type(value) not in (int, float) or not 0 <= value < 1 << 63:
        raise ValueError("a number without quotes, from 0 to 2^63")
    return int(value)


def _parse_bytes(value: object) -> str:
    return _match(r"(?:0x)?([0-9a-f]*)", value, "hexadecimal data")


def _parse_storage(value: object) -> dict[str, int]:
    expected = "an object with hexadecimal keys and values"
    if not isinstance(value, dict):
        raise ValueError(expected)
    try:
        return {hex(_parse_hex(slot)): _parse_hex(content) for slot, content in value.items()}
    except ValueError:
        raise ValueError(expected) from None


_HEADER: Mapping[str, _Parser] = {
    **dict.fromkeys(("difficulty", "mixhash", "parenthash"), _parse_hex),
    **dict.fromkeys(("blobgasused", "excessblobgas", "parentbeaconblockroot"), _parse_hex),
    **dict.fromkeys(("gaslimit", "gastarget", "timestamp", "basefeepergas"), _parse_java_long),
    "nonce": _parse_nonce,
    "coinbase": _parse_address,
    "extradata": _parse_bytes,
}
_ACCOUNT: Mapping[str, _Parser] = {
    "balance": _parse_balance,
    "nonce": _parse_nonce,
    "code": _parse_bytes,
    "storage": _parse_storage,
}
_CONFIG: Mapping[str, _Parser] = {
    "chainid": _parse_decimal,
    **dict.fromkeys(("contractsizelimit", "evmstacksize"), _parse_json_number),
    **dict.fromkeys(("zerobasefee", "fixedbasefee"), _parse_flag),
}
_CONSENSUS: Mapping[str, _Parser] = {
    "blockperiodseconds": _parse_period,
    "epochlength": _parse_epoch,
    "blockreward": _parse_balance,
    **dict.fromkeys(("validatorcontractaddress", "miningbeneficiary"), _parse_address),
    **dict.fromkeys(("block", "requesttimeoutseconds", *_EMPTY_PERIODS), _parse_json_number),
}


def _read_section(value: object, place: str, parsers: Mapping[str, _Parser]) -> dict[str, Any]:
    """Return an object with lowercase keys, and with the fields in `parsers` parsed. `place` names it in errors."""
    if not isinstance(value, dict):
        raise ValueError(f"is not a valid genesis: {place} must be an object")
    section: dict[str, Any] = {}
    for key, content in value.items():
        if content is None:
            continue
        try:
            parsed = parsers[key.lower()](content) if key.lower() in parsers else content
        except ValueError as error:
            raise ValueError(f"is not a valid genesis: `{key}` in {place} must be {error}") from None
        if section.setdefault(key.lower(), parsed) not in [parsed]:  # unlike !=, this lets NaN equal itself
            raise ValueError(f"is not a valid genesis: {place} has two values for `{printable(key, 42)}`")
    return section


def _normalize(document: dict[str, Any]) -> dict[str, Any]:
    if "genesis" in document and "blockchain" in document:
        raise ValueError(
            "is the input of `besu operator generate-blockchain-config`; ask for the generated genesis.json"
        )
    root = _read_section(document, "the file", _HEADER)
    if "config" not in root:
        raise ValueError("is not a Besu genesis: it has no `config`")
    config = _normalize_config(root["config"])
    for name in ("difficulty", "extraData", "gasTarget" if "gastarget" in root else "gasLimit"):
        if name.lower() not in root:
            raise ValueError(f"is not a valid genesis: it has no `{name}`")
    _check_extra_data(root["extradata"])
    # an omitted base fee is 1 gwei, not 0
    header = {key: root[key] for key in _HEADER.keys() & root.keys() if root[key] or key == "basefeepergas"}
    return {**header, "config": config, "alloc": _normalize_accounts(root.get("alloc", {}))}


def _find_engine(config: Mapping[str, object]) -> str:
    engines = [name for name in _ENGINES if name in config]
    others = [title for name, title in _OTHER_ENGINES.items() if name in config]
    if len(engines) == 1 and not others:
        return engines[0]
    if len(engines) + len(others) > 1:
        raise ValueError("has several consensus protocols, and bevel-tui cannot join a chain that has migrated")
    kind = f"uses {others[0]}" if others else "has neither `qbft` nor `ibft2` in `config`"
    raise ValueError(f"{kind}, but bevel-tui can only join QBFT and IBFT 2.0 chains")


def _normalize_config(value: object) -> dict[str, Any]:
    fields = _read_section(value, "`config`", {})
    if fields.get("isquorum") and isinstance(fields.get("transitions"), list):
        raise ValueError(
            "is a GoQuorum genesis, whose `transitions` Besu cannot read; ask for the chain's Besu genesis"
        )
    engine = _find_engine(fields)
    forks = dict.fromkeys(filter(_FORK.fullmatch, fields), _parse_json_number)
    config = _read_section(value, "`config`", {**forks, **_CONFIG})
    config["blobschedule"] = _read_section(config.get("blobschedule", {}), "`config.blobSchedule`", {})
    if not config.get("chainid"):
        raise ValueError("has no `chainId` in `config`, which bevel-tui needs")
    if config.get("eccurve", "secp256k1") != "secp256k1":
        raise ValueError("sets `ecCurve`, but bevel-tui only creates secp256k1 keys")
    config[engine] = _read_section(config[engine], f"`config.{engine}`", _CONSENSUS)
    entries = _read_section(config.get("transitions", {}), "`config.transitions`", {}).get(engine, [])
    if not isinstance(entries, list):
        raise ValueError(f"is not a valid genesis: `config.transitions.{engine}` must be a list")
    config["transitions"] = [_read_section(entry, "a transition", _CONSENSUS) for entry in entries]
    if not all("block" in transition for transition in config["transitions"]):
        raise ValueError("is not a valid genesis: a transition has no `block`")
    return config


def _normalize_accounts(value: object) -> dict[str, object]:
    accounts: dict[str, object] = {}
    for address, content in _read_section(value, "`alloc`", {}).items():
        if not re.fullmatch(r"(0x)?[0-9a-f]{1,40}", address):
            raise ValueError("is not a valid genesis: `alloc` has a key that is not an address")
        account = _read_section(content, f"account {address}", _ACCOUNT)
        accounts[hex(int(address, 16))] = {key: account[key] for key in _ACCOUNT if account.get(key)}
    return accounts


def _check_extra_data(digits: str) -> None:
    """Require one complete RLP list, which detects a value that was cut off or left as a placeholder."""
    prefix = int("0" + digits[:2], 16)
    length_bytes = max(prefix - 0xF7, 0)
    length = int("0" + digits[2 : 2 + 2 * length_bytes], 16) if length_bytes else prefix - 0xC0
    if length < _EXTRA_DATA_ITEMS or len(digits) != 2 * (1 + length_bytes + length):
        raise ValueError("is not a valid genesis: `extraData` is not a complete RLP list of the initial validators")
