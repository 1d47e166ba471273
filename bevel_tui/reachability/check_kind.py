"""What all checks share: their categories, and the verdict of one attempt. `check_kinds.toml` describes each check."""

from __future__ import annotations

from dataclasses import dataclass, field

from bevel_tui.records.checks import Category, CheckStatus

#: The checks of what a network offers to strangers. Those of `check` try no login, which can issue a certificate or
#: lock an identity.
EXPOSURE_ROUTE = "exposure-route"
EXPOSURE_OBJECTS = "exposure-objects"
EXPOSURE_CERTIFICATES = "exposure-certificates"

_BY_PREFIX: tuple[tuple[str, Category], ...] = (
    ("dns-", "dns"),
    ("external-dns", "dns"),
    ("exposure-", "exposure"),
    ("tcp-", "connection"),
    ("tls-", "tls"),
    ("route-", "objects"),
    ("cluster-path", "clusters"),
    ("cluster-pod", "clusters"),
    ("lb-", "gateway"),
    ("port-", "gateway"),
    ("cluster-api", "gateway"),
)


def category_of(check: str) -> Category:
    """The category of a check, by its id. Checks of ledgers have no entry and use the default."""
    return next((category for prefix, category in _BY_PREFIX if check.startswith(prefix)), "ledger")


@dataclass(frozen=True, slots=True)
class CheckOutcome:
    """The verdict of one attempt. If it fails, `words` is also the reason for skipping dependent checks.

    `code` is one of the failure codes of the check's kind, or None if there is no problem. `facts` are compared
    between clusters. `command` is the command for the remedy.

    This is the released `CheckResult` before its id and target are known, so it has the same fields and holds no `Problem`.
    An attempt that passes has words, evidence and sometimes a code, too.
    """

    status: CheckStatus
    words: str
    evidence: tuple[str, ...] = ()
    remedy: str | None = None
    phases: dict[str, float] = field(default_factory=dict)
    duration: float = 0.0
    addresses: tuple[str, ...] = ()
    code: str | None = None
    facts: dict[str, str] = field(default_factory=dict)
    command: str | None = None

    @property
    def passed(self) -> bool:
        """Whether dependent checks can run."""
        return self.status in ("ok", "warning")
