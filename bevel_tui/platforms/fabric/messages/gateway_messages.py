"""Encode and decode the protobuf messages of a peer's Gateway service.

Fabric has no maintained Python library, and a call needs only a few fields, so they are accessed by field number. This
module does no I/O.
[fabric-protos: gateway/gateway.proto, peer/proposal.proto, common/common.proto]
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils

from bevel_tui.reachability.protocols.protobuf import encode, read_bytes, read_fields, read_text

EVALUATE, ENDORSE, SUBMIT, COMMIT_STATUS = (
    f"/gateway.Gateway/{name}" for name in ("Evaluate", "Endorse", "Submit", "CommitStatus")
)
CONFIG_TRANSACTION = 1
_ENDORSER_TRANSACTION = 3
#: the group order of each elliptic curve that Fabric supports (FIPS 186-4)
_ORDERS = {
    "secp256r1": 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551,
    "secp384r1": 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFC7634D81F4372DDF581A0DB248B0A77AECEC196ACCC52973,
}


@dataclass(frozen=True, slots=True)
class Signer:
    """The signing identity of an organization's user. `certificate` and `key` are PEM-encoded."""

    msp: str
    certificate: bytes
    key: bytes = field(repr=False)

    @property
    def identity(self) -> bytes:
        """The identity, encoded as a SerializedIdentity message."""
        return encode((1, self.msp), (2, self.certificate))

    @property
    def public_key(self) -> ec.EllipticCurvePublicKey:
        """The public half of `key`. Raise ValueError if the key is unusable."""
        return _load_key(self.key).public_key()

    @property
    def has_usable_key(self) -> bool:
        """Whether `sign` will succeed."""
        try:
            _load_key(self.key)
        except ValueError:
            return False
        return True

    def sign(self, message: bytes) -> bytes:
        """Return a low-S ECDSA signature, the only form that Fabric accepts.

        Raise ValueError if the key is unusable.
        """
        key = _load_key(self.key)
        r, s = utils.decode_dss_signature(key.sign(message, ec.ECDSA(hashes.SHA256())))
        return utils.encode_dss_signature(r, min(s, _ORDERS[key.curve.name] - s))


def _load_key(pem: bytes) -> ec.EllipticCurvePrivateKey:
    try:
        key = serialization.load_pem_private_key(pem, None)
    except (TypeError, UnsupportedAlgorithm) as error:
        raise ValueError("it is encrypted or of an unknown type") from error
    if not isinstance(key, ec.EllipticCurvePrivateKey) or key.curve.name not in _ORDERS:
        raise ValueError("it is not an ECDSA key")
    return key


@dataclass(frozen=True, slots=True)
class ChaincodeProposal:
    """A proposal to call a chaincode.

    The first of the `arguments` is the function name. `endorsers` are MSP IDs; if there are none, the peer selects the
    endorsers.
    """

    channel: str
    chaincode: str
    arguments: Sequence[str | bytes]
    transient: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    endorsers: Sequence[str] = ()


def make_proposal_request(proposal: ChaincodeProposal, signer: Signer, nonce: bytes, seconds: int) -> tuple[str, bytes]:
    """Return the transaction ID and the request for `EVALUATE` or `ENDORSE`. `seconds` is the current Unix time."""
    transaction, signed = sign_proposal(proposal, signer, nonce, seconds)
    endorsers = [(4, msp) for msp in proposal.endorsers]
    return transaction, encode((1, transaction), (2, proposal.channel), (3, signed), *endorsers)


def sign_proposal(proposal: ChaincodeProposal, signer: Signer, nonce: bytes, seconds: int) -> tuple[str, bytes]:
    """Return the transaction ID and the SignedProposal message."""
    transaction = hashlib.sha256(nonce + signer.identity).hexdigest()
    chaincode_id = encode((2, proposal.chaincode))
    channel_header = encode(
        (1, _ENDORSER_TRANSACTION),
        (3, encode((1, seconds))),
        (4, proposal.channel),
        (5, transaction),
        (7, encode((2, chaincode_id))),
    )
    header = encode((1, channel_header), (2, encode((1, signer.identity), (2, nonce))))
    specification = encode((2, chaincode_id), (3, encode(*((1, argument) for argument in proposal.arguments))))
    transient = [(2, encode((1, key), (2, value))) for key, value in proposal.transient.items()]
    content = encode((1, header), (2, encode((1, encode((1, specification))), *transient)))
    return transaction, encode((1, content), (2, signer.sign(content)))


@dataclass(frozen=True, slots=True)
class Endorsed:
    """An endorsed transaction that the sender still has to sign.

    `event` is the name and payload of the chaincode event. The name is empty if there was no event.
    """

    payload: bytes
    result: bytes
    event: tuple[str, bytes]
    endorsers: tuple[str, ...]


def read_endorsed(response: bytes) -> Endorsed:
    """Parse the response to an `ENDORSE` request."""
    payload = read_bytes(response, 1, 1)
    # Payload.data, Transaction.actions, TransactionAction.payload, ChaincodeActionPayload.action
    endorsed_action = read_bytes(payload, 2, 1, 2, 2)
    # proposal_response_payload, ProposalResponsePayload.extension
    action = read_bytes(endorsed_action, 1, 2)
    endorsers = tuple(read_text(endorsement, 1, 1) for endorsement in read_fields(endorsed_action).get(2, ()))
    return Endorsed(payload, read_bytes(action, 3, 3), (read_text(action, 2, 3), read_bytes(action, 2, 4)), endorsers)


def make_submit_request(transaction: str, channel: str, endorsed: Endorsed, signer: Signer) -> bytes:
    """Build a signed `SUBMIT` request."""
    return encode(
        (1, transaction), (2, channel), (3, encode((1, endorsed.payload), (2, signer.sign(endorsed.payload))))
    )


def make_trial_submit_request(channel: str, signer: Signer) -> bytes:
    """Build a `SUBMIT` request that is never ordered: it is empty, and only orderers may create its type."""
    channel_header = encode((1, CONFIG_TRANSACTION), (4, channel))
    payload = encode((1, encode((1, channel_header), (2, encode((1, signer.identity))))))
    return encode((1, "bevel-tui-orderer-trial"), (2, channel), (3, encode((1, payload), (2, signer.sign(payload)))))


def make_status_request(transaction: str, channel: str, signer: Signer) -> bytes:
    """Build a signed `COMMIT_STATUS` request."""
    request = encode((1, transaction), (2, channel), (3, signer.identity))
    return encode((1, request), (2, signer.sign(request)))


def read_refusals(details: bytes) -> list[str]:
    """Return one line per node that rejected a call, with its reason, from the gRPC error details."""
    refusals = (read_bytes(entry, 2) for entry in read_fields(details).get(3, ()))
    return [f"{read_text(refusal, 2)} at {read_text(refusal, 1)}: {read_text(refusal, 3)}" for refusal in refusals]
