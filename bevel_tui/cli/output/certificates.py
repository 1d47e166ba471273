"""The output of `bevel-tui certificates`: a table or JSON."""

from __future__ import annotations

import dataclasses
import json
import re

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.certificate_list import SOON, Certificate, Expiry, format_day
from bevel_tui.text.display.state_labels import plural
from bevel_tui.text.display.time_formats import format_time_left

JSON_VERSION = 1
_HEADERS = ("EXPIRES", "LEFT", "CLUSTER", "ORGANIZATION", "SECRET", "CERTIFICATE")
#: A certificate with fewer seconds than this remaining is shown in red.
_CRITICAL_SECONDS = 30 * 86400.0
_COMMON_NAME = re.compile(r"(?:^|,)CN=((?:\\.|[^,\\])+)")


def to_json(expiry: Expiry, within: float | None) -> str:
    """Return a JSON document with the keys `version`, `missing` and `certificates`.

    For each certificate, `not_after` is the expiry time in seconds since the epoch, `left` is the number of seconds
    until then, and `ends` is the expiry date.
    """
    shown_certificates = expiry.certificates if within is None else expiry.within(within)
    rows = [{"ends": format_day(shown.not_after), **dataclasses.asdict(shown)} for shown in shown_certificates]
    return json.dumps({"version": JSON_VERSION, "missing": expiry.missing, "certificates": rows}, indent=2)


def text(printer: TextStream, expiry: Expiry, within: float | None) -> None:
    """Print one row per certificate, sorted by expiry, followed by the Secrets that could not be read."""
    shown_certificates = expiry.certificates if within is None else expiry.within(within)
    rows = [_certificate_cells(certificate) for certificate in shown_certificates]
    if rows:
        widths = [max(len(row[column]) for row in (_HEADERS, *rows)) for column in range(len(_HEADERS) - 1)]
        printer.line((_join_cells(_HEADERS, widths), "bold"))
        for certificate, row in zip(shown_certificates, rows, strict=True):
            printer.line((_join_cells(row, widths), _certificate_style(certificate)))
        printer.line("")
    printer.line(f"{plural(len(rows), 'certificate')}." if within is None else _count_expiring(expiry, within))
    for sentence in expiry.missing:
        printer.line(("Missing: ", "yellow"), sentence)


def _count_expiring(expiry: Expiry, within: float) -> str:
    expiring = expiry.within(within)
    total = plural(len(expiry.certificates), "certificate")
    later = [certificate for certificate in expiry.certificates if certificate not in expiring]
    outlook = f" The next certificate expires on {format_day(later[0].not_after)}." if later else ""
    return f"{len(expiring)} of {total} expire within {within / 86400:g} days.{outlook}"


def _certificate_cells(certificate: Certificate) -> tuple[str, ...]:
    common_name = _COMMON_NAME.search(certificate.subject)
    subject = common_name[1] if common_name else certificate.subject
    subject_text = f"CA {subject}" if certificate.authority else subject
    copies = f" ({plural(len(certificate.copies), 'copy', 'copies')})" if certificate.copies else ""
    place = f"{certificate.place} (TLS handshake)" if certificate.source == "handshake" else certificate.place
    return (
        format_day(certificate.not_after),
        format_time_left(certificate.left),
        certificate.cluster,
        certificate.organization or "-",
        place,
        f"{subject_text}{copies}",
    )


def _join_cells(cells: tuple[str, ...], widths: list[int]) -> str:
    return "  ".join([*(f"{cell:<{width}}" for cell, width in zip(cells, widths, strict=False)), cells[-1]])


def _certificate_style(certificate: Certificate) -> str:
    if certificate.left < _CRITICAL_SECONDS:
        return "red"
    return "yellow" if certificate.left < SOON else ""
