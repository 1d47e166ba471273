"""The output of `bevel-tui certificates`: a table or JSON."""

from __future__ import annotations

import dataclasses
import json
import re

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.certificate_list import SOON, Expiry, format_day
from bevel_tui.records.certificate import Certificate
from bevel_tui.views.certificates import remaining
from bevel_tui.views.state_labels import plural

JSON_VERSION = 1
_HEADS = ("ENDS", "LEFT", "CLUSTER", "ORGANIZATION", "SECRET", "CERTIFICATE")
#: seconds below which the remaining time is red
_RED = 30 * 86400.0
_COMMON_NAME = re.compile(r"(?:^|,)CN=((?:\\.|[^,\\])+)")


def to_json(found: Expiry, within: float | None) -> str:
    """The document `version`, `missing`, `certificates`. Each certificate has `not_after` and `left` in seconds and
    `ends` as a date.
    """
    shown_certificates = found.certificates if within is None else found.within(within)
    rows = [
        {"ends": format_day(certificate.not_after), **dataclasses.asdict(certificate)}
        for certificate in shown_certificates
    ]
    return json.dumps({"version": JSON_VERSION, "missing": found.missing, "certificates": rows}, indent=2)


def text(printer: TextStream, found: Expiry, within: float | None) -> None:
    """A row for each certificate, the earliest end first. Then the Secrets that could not be read."""
    shown_certificates = found.certificates if within is None else found.within(within)
    rows = [_certificate_cells(certificate) for certificate in shown_certificates]
    if rows:
        widths = [max(len(row[column]) for row in (_HEADS, *rows)) for column in range(len(_HEADS) - 1)]
        printer.line((_join_cells(_HEADS, widths), "bold"))
        for certificate, row in zip(shown_certificates, rows, strict=True):
            printer.line((_join_cells(row, widths), _certificate_style(certificate)))
        printer.line("")
    if within is None:
        printer.line(f"{plural(len(shown_certificates), 'certificate')}.")
    else:
        earliest = next(
            (certificate for certificate in found.certificates if certificate not in shown_certificates), None
        )
        later = f" The next certificate expires on {format_day(earliest.not_after)}." if earliest else ""
        printer.line(
            f"{len(shown_certificates)} of {plural(len(found.certificates), 'certificate')} expire within {within / 86400:g} days.{later}"
        )
    for sentence in found.missing:
        printer.line(("Missing: ", "yellow"), sentence)


def _certificate_cells(certificate: Certificate) -> tuple[str, ...]:
    common_name = _COMMON_NAME.search(certificate.subject)
    subject = common_name[1] if common_name else certificate.subject
    subject_text = f"CA {subject}" if certificate.authority else subject
    copies = f" ({plural(len(certificate.copies), 'copy', 'copies')})" if certificate.copies else ""
    place = f"{certificate.place} (TLS handshake)" if certificate.source == "handshake" else certificate.place
    return (
        format_day(certificate.not_after),
        remaining(certificate.left),
        certificate.cluster,
        certificate.organization or "-",
        place,
        f"{subject_text}{copies}",
    )


def _join_cells(cells: tuple[str, ...], widths: list[int]) -> str:
    return "  ".join([*(f"{cell:<{width}}" for cell, width in zip(cells, widths, strict=False)), cells[-1]])


def _certificate_style(certificate: Certificate) -> str:
    return "red" if certificate.left < _RED else "yellow" if certificate.left < SOON else ""
