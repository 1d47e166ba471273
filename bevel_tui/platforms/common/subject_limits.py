"""The limits that OpenSSL sets for the attributes of an X.509 subject, which the charts pass to ``openssl req``."""

from __future__ import annotations

import re
from collections.abc import Iterable

#: [RFC 5280, appendix A.1; openssl: crypto/asn1/tbl_standard.h]
_MAX_LENGTHS = {"CN": 64, "O": 64, "OU": 64, "L": 128, "ST": 128}
#: two characters of an ASN.1 PrintableString; OpenSSL does not check that the country exists
_COUNTRY = re.compile(r"[A-Za-z0-9 '()+,./:=?-]{2}")


def find_attribute_problem(attributes: Iterable[tuple[str, str]], *, is_utf8: bool) -> str | None:
    """Return the first attribute that OpenSSL would reject and how to fix it, or None.

    Without `is_utf8` (the option ``-utf8``), OpenSSL counts bytes instead of characters. It skips empty values.
    """
    for key, value in attributes:
        if key == "C" and value and not _COUNTRY.fullmatch(value):
            return f"C is `{value}`; use a two-letter country code, such as US or DE"
        length = len(value) if is_utf8 else len(value.encode())
        if length > _MAX_LENGTHS.get(key, length):
            unit = "characters" if is_utf8 else "bytes in UTF-8"
            return f"{key} has {length} {unit}; shorten it to {_MAX_LENGTHS[key]}"
    return None
