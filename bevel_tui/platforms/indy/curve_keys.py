"""Convert the keys of Indy nodes to the format that ZeroMQ uses: Curve25519 keys encoded in Z85."""

from __future__ import annotations

import base64

#: the base 85 alphabets of RFC 1924, which Python uses, and of ZeroMQ (RFC 32/Z85)
_B85 = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz!#$%&()*+-;<=>?@^_`{|}~"
_Z85 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"
_TO_Z85 = str.maketrans(_B85, _Z85)
_FROM_Z85 = str.maketrans(_Z85, _B85)
#: the field prime of Curve25519 (RFC 7748, 4.1)
_P = 2**255 - 19


def z85(data: bytes) -> str:
    """Encode bytes in Z85, ZeroMQ's variant of base 85."""
    return base64.b85encode(data).decode().translate(_TO_Z85)


def z85_decode(text: str) -> bytes:
    """Decode a Z85 string. Raise ValueError if it is invalid."""
    return base64.b85decode(text.translate(_FROM_Z85))


def curve_public(verify: bytes) -> bytes:
    """Convert an Ed25519 public key to Curve25519, using u = (1 + y) / (1 - y) (RFC 7748, 4.1)."""
    y = int.from_bytes(verify, "little") & ((1 << 255) - 1)
    return ((1 + y) * pow(1 - y, _P - 2, _P) % _P).to_bytes(32, "little")
