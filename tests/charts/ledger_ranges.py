"""Which numbers ledger programs accept in the texts that reach them, each with its source."""

from __future__ import annotations

from typing import NamedTuple


class Range(NamedTuple):
    """`pattern` finds the numbers, in its one group, in any text; `low` and `high` belong to the range."""

    name: str
    pattern: str
    low: int
    high: int
    source: str


PORT = 2**16 - 1

RANGES = (
    Range(
        "besu-pool",
        r"^tx-pool-layer-max-capacity\s*=\s*(\S+)",
        128 * 1024,
        2**63 - 1,
        "Besu, --tx-pool-layer-max-capacity: bytes, 12500000 by default; a transaction may have 128 KiB",
    ),
    Range("besu-port", r"^p2p-port\s*=\s*(\S+)", 1, PORT, "Besu, --p2p-port"),
    Range(
        "quorum-network", r"--networkid (\S+)", 1, 2**64 - 1, "GoQuorum, cmd/utils/flags.go: NetworkIdFlag is uint64"
    ),
    Range(
        "quorum-contract-size",
        r"--emptyBlockPeriod [^|]*--maxCodeSize (\S+)",
        24,
        128,
        "GoQuorum, params/config.go: Genesis max code size must be between 24 and 128 (KiB)",
    ),
    Range("chain", r"--chainID (\S+)", 1, 2**53 - 1, "quorum-genesis-tool: a number of JavaScript"),
    Range("block-period", r"--blockperiod (\S+)", 1, 2**31 - 1, "Besu, QbftConfigOptions: positive int"),
    Range("substrate-balance", r"--arg balance (\S+)", 500, 2**128 - 1, "Substrate, u128; the node template keeps 500"),
    Range(
        "indy-port", r"--arg (?:node|client)_port (\S+)", 1, PORT, "indy-plenum, common/messages/fields.py: PortField"
    ),
)
