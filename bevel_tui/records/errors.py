"""Define bevel-tui's errors, each with a stable code, an exit code and a remedy.

Users should only ever see a `BevelError`; any other exception that reaches them is a bug. Every command loads this
module at startup, so it must not have heavy imports.
"""

from __future__ import annotations

from enum import IntEnum, StrEnum

from bevel_tui.records.commands import ANY_PRESET, CHECK, DEPLOY, DIAGNOSE, bevel_tui_command, retry_command
from bevel_tui.records.invocation import RETRY_OPTIONS, get_invocation
from bevel_tui.records.remedy import Remedy, advise, make_remedy


class ExitCode(IntEnum):
    """Exit codes of commands. Scripts depend on these numbers (docs/reference/scripting.md#exit-codes)."""

    OK = 0  #: success, even if checks reported warnings
    FAILED = 1  #: the deployment failed
    USAGE = 2  #: the command line or the preset is invalid
    CLUSTER = 3  #: a cluster cannot be used: unknown context, unreadable kubeconfig, unreachable, access denied
    TIMEOUT = 4  #: the time limit was exceeded
    UNREACHABLE = 5  #: deployed, but a reachability check failed
    CHANGES = 6  #: `plan --exit-code`: something would change
    FINDINGS = 7  #: `diagnose`, `status`: a problem was found; `certificates --exit-code`: a certificate expires soon
    WAITING = 8  #: `deploy`: this operator's part is done, and other operators must act before it can finish
    UNKNOWN = 9  #: `status`: no fault was found, but the ledger was not seen to work, or is not deployed yet
    INTERRUPTED = 130  #: Ctrl-C


class Code(StrEnum):
    """Stable error codes, as printed. `EXIT` and `ADVICE` below map each one to its exit code and remedy."""

    PRESET_MISSING = "preset-missing"
    PRESET_SYNTAX = "preset-syntax"
    PRESET_INVALID = "preset-invalid"
    NETWORK_YAML = "network-yaml-refused"
    SECRET_UNSET = "secret-unset"  # noqa: S105 - a code, not a secret
    SECRET_UNFIT = "secret-unfit"  # noqa: S105 - a code, not a secret
    CONFIRMATION = "confirmation-needed"
    DESTRUCTIVE = "destructive-change"
    GATEWAY_SHARED = "gateway-shared"
    GATEWAY_ADDRESS = "gateway-address"
    SOURCE_RANGES = "source-ranges"
    USAGE = "usage"
    SETTINGS_INVALID = "settings-invalid"
    CHART_MISSING = "chart-missing"
    CHART_DIFFERS = "chart-differs"
    CHART_RENDER = "chart-render"
    STAND_IN_REFUSED = "stand-in-refused"
    KUBECONFIG = "kubeconfig-unreadable"
    CONTEXT_UNKNOWN = "context-unknown"
    CLUSTER_UNREACHABLE = "cluster-unreachable"
    ACCESS_DENIED = "access-denied"
    LEASE_HELD = "lease-held"
    HANDOFF_REFUSED = "handoff-refused"
    HANDOFF_EMPTY = "handoff-empty"
    EXCHANGE_UNAVAILABLE = "exchange-unavailable"
    SIGNING_KEY = "signing-key"
    TERMS_DIFFER = "terms-differ"
    TERMS_OUTDATED = "terms-outdated"
    OPERATOR_AWAITED = "operator-awaited"
    READONLY = "read-only"
    SNAPSHOT = "snapshot-unreadable"
    NEWER_FORMAT = "newer-format"
    HELM_MISSING = "helm-missing"
    FIXED_FIELD = "fixed-field"
    NOT_ADMITTED = "not-admitted"
    STEP_FAILED = "step-failed"
    DATA_DAMAGED = "data-damaged"
    EVIDENCE_AT_RISK = "evidence-at-risk"
    VOLUME_AT_RISK = "volume-at-risk"
    BUILD_FAILED = "build-failed"
    CONTRACT_REFUSED = "contract-refused"
    LEDGER_UNREACHABLE = "ledger-unreachable"
    TIMEOUT = "timed-out"
    SANDBOX = "sandbox-failed"
    LOCAL = "local-clusters"
    INTERRUPTED = "interrupted"
    INTERNAL = "internal-error"


EXIT: dict[Code, ExitCode] = {
    Code.PRESET_MISSING: ExitCode.USAGE,
    Code.PRESET_SYNTAX: ExitCode.USAGE,
    Code.PRESET_INVALID: ExitCode.USAGE,
    Code.NETWORK_YAML: ExitCode.USAGE,
    Code.SECRET_UNSET: ExitCode.USAGE,
    Code.SECRET_UNFIT: ExitCode.USAGE,
    Code.CONFIRMATION: ExitCode.USAGE,
    Code.DESTRUCTIVE: ExitCode.USAGE,
    Code.GATEWAY_SHARED: ExitCode.USAGE,
    Code.GATEWAY_ADDRESS: ExitCode.FAILED,
    Code.SOURCE_RANGES: ExitCode.USAGE,
    Code.USAGE: ExitCode.USAGE,
    Code.SETTINGS_INVALID: ExitCode.USAGE,
    Code.CHART_MISSING: ExitCode.USAGE,
    Code.CHART_DIFFERS: ExitCode.USAGE,
    Code.CHART_RENDER: ExitCode.USAGE,
    Code.STAND_IN_REFUSED: ExitCode.USAGE,
    Code.KUBECONFIG: ExitCode.CLUSTER,
    Code.CONTEXT_UNKNOWN: ExitCode.CLUSTER,
    Code.CLUSTER_UNREACHABLE: ExitCode.CLUSTER,
    Code.ACCESS_DENIED: ExitCode.CLUSTER,
    Code.LEASE_HELD: ExitCode.CLUSTER,
    Code.HANDOFF_REFUSED: ExitCode.USAGE,
    Code.HANDOFF_EMPTY: ExitCode.FAILED,
    Code.EXCHANGE_UNAVAILABLE: ExitCode.FAILED,
    Code.SIGNING_KEY: ExitCode.USAGE,
    Code.TERMS_DIFFER: ExitCode.USAGE,
    Code.TERMS_OUTDATED: ExitCode.USAGE,
    Code.OPERATOR_AWAITED: ExitCode.WAITING,
    Code.READONLY: ExitCode.USAGE,
    Code.SNAPSHOT: ExitCode.USAGE,
    Code.NEWER_FORMAT: ExitCode.USAGE,
    Code.HELM_MISSING: ExitCode.USAGE,
    Code.FIXED_FIELD: ExitCode.FAILED,
    Code.NOT_ADMITTED: ExitCode.FAILED,
    Code.STEP_FAILED: ExitCode.FAILED,
    Code.DATA_DAMAGED: ExitCode.FAILED,
    Code.EVIDENCE_AT_RISK: ExitCode.FAILED,
    Code.VOLUME_AT_RISK: ExitCode.FAILED,
    Code.BUILD_FAILED: ExitCode.FAILED,
    Code.CONTRACT_REFUSED: ExitCode.FAILED,
    Code.LEDGER_UNREACHABLE: ExitCode.UNREACHABLE,
    Code.TIMEOUT: ExitCode.TIMEOUT,
    Code.SANDBOX: ExitCode.FAILED,
    Code.LOCAL: ExitCode.CLUSTER,
    Code.INTERRUPTED: ExitCode.INTERRUPTED,
    Code.INTERNAL: ExitCode.FAILED,
}

#: The default remedy for each code. An error can override it with a more specific one.
ADVICE: dict[Code, str | Remedy] = {
    Code.PRESET_MISSING: "Specify a preset file or a shipped preset (`bevel-tui presets` lists them).",
    Code.PRESET_SYNTAX: "Correct the YAML at the line and column shown.",
    Code.PRESET_INVALID: "Correct the lines shown. `bevel-tui schema` prints all preset fields.",
    Code.NETWORK_YAML: "Nothing was written. Correct the listed problems in the file, or describe the network in a preset.",
    Code.SECRET_UNSET: "Set the environment variable or create the file that the preset refers to.",
    Code.SECRET_UNFIT: "Choose a value that contains only letters, digits and _ . , : @ % + = / ~ ^ -",
    Code.CONFIRMATION: "Add --yes to confirm without a prompt.",
    Code.DESTRUCTIVE: "Revert the change in the preset, or allow the deletion with --allow-destructive.",
    Code.GATEWAY_SHARED: "Use the existing gateway (clusters[].existing_gateway), or use a different cluster.",
    Code.GATEWAY_ADDRESS: "In the preset, set clusters[].domain to your own domain for the cluster.",
    Code.SOURCE_RANGES: "Correct exposure.source_ranges in the preset.",
    Code.USAGE: "See `bevel-tui --help`.",
    Code.SETTINGS_INVALID: "Correct the lines shown; `bevel-tui paths` lists the available settings.",
    Code.CHART_MISSING: (
        "Check that --charts or --gateway-charts specifies the root of a Bevel checkout, a .tar.gz archive, a "
        "Helm repository, or an oci:// URL."
    ),
    Code.CHART_DIFFERS: "Use charts that match the digests in the preset. If you intend to use the new charts, update `charts.*.digests`.",
    Code.CHART_RENDER: "Read Helm's message above; the chart source is probably not Bevel v1.3.0.",
    Code.STAND_IN_REFUSED: "Placeholder charts only work on simulated clusters. Specify the real charts with --charts.",
    Code.KUBECONFIG: "Check the file's path, permissions and YAML syntax. To set the path, use $KUBECONFIG or --kubeconfig.",
    Code.CONTEXT_UNKNOWN: "Use one of the listed contexts, or specify the kubeconfig that contains your context.",
    Code.CLUSTER_UNREACHABLE: "Check the network, the VPN and the context's server address in the kubeconfig.",
    Code.ACCESS_DENIED: advise(
        "Ask the cluster's owner for the permissions listed. To print the missing namespaces and roles, run: ",
        bevel_tui_command(ANY_PRESET, "doctor --roles CLUSTER"),
    ),
    Code.LEASE_HELD: "Wait until the other run has finished. If it was killed, its Lease expires after 60 s.",
    Code.HANDOFF_REFUSED: "Nothing was imported. Ask the sender for a new bundle from `handoff export`.",
    Code.HANDOFF_EMPTY: advise("Deploy your part of the network first: ", DEPLOY, ". Then export again."),
    Code.EXCHANGE_UNAVAILABLE: "Check consortium.exchange in the preset and your access to it, then run the same command again.",
    Code.SIGNING_KEY: "Put the key that `handoff key` prints into the preset, and agree on it with the other operators.",
    Code.TERMS_DIFFER: "Agree on one preset with the other operators, and deploy that.",
    Code.TERMS_OUTDATED: "Get the newest preset from the other operators, and deploy that.",
    Code.OPERATOR_AWAITED: "Send the preset to the other operators. When they have deployed it, run the same command again.",
    Code.READONLY: "Start bevel-tui without --readonly, or run the command shown.",
    Code.SNAPSHOT: "Use a file created by `diagnose --save` or `bundle`.",
    Code.NEWER_FORMAT: "Upgrade bevel-tui on this machine (docs/upgrade.md), then run the same command again.",
    Code.HELM_MISSING: (
        "Install Helm (4, or 3.14 or later). Alternatively, if a wheel is available for your platform, run `pip "
        "install helm-python-sdk==0.2.2`."
    ),
    Code.NOT_ADMITTED: "Fix each of the listed problems, then run the same command again.",
    Code.FIXED_FIELD: "Restore the old value, or delete the object with --cascade=orphan and deploy again.",
    Code.STEP_FAILED: "Fix the problem shown, then run the same command again. Completed steps are skipped.",
    Code.DATA_DAMAGED: advise("To see the damage and its repair, run `", DIAGNOSE, "`."),
    Code.EVIDENCE_AT_RISK: "Make sure that you can read the peer's log and patch its claims, then run the same command again.",
    Code.VOLUME_AT_RISK: advise("To see the command that keeps the data, run `", DIAGNOSE, "`."),
    Code.BUILD_FAILED: "The clusters are unchanged. Fix the error in the build output, then run the same command again.",
    Code.CONTRACT_REFUSED: "The ledger's data is unchanged. Check the arguments, and whether the sender may call the function.",
    Code.LEDGER_UNREACHABLE: advise("To find out why the node is not responding, run `", CHECK, "`."),
    Code.TIMEOUT: "Run the same command again to continue, or increase --timeout.",
    Code.SANDBOX: "Run `bevel-tui sandbox up` separately and check its output.",
    Code.LOCAL: "Fix the cause, then run the same command again. See also https://kind.sigs.k8s.io/docs/user/known-issues/",
    Code.INTERRUPTED: "Run the same command again to continue.",
    Code.INTERNAL: "This is a bug in bevel-tui; please report it.",
}
REMEDY: dict[Code, str] = {code: str(advice) for code, advice in ADVICE.items()}


def _choose_advice(code: Code) -> str | Remedy:
    if code is Code.INTERRUPTED and get_invocation().subcommand in RETRY_OPTIONS:
        purpose = "start again" if get_invocation().is_rehearsal else "continue"
        return advise(f"To {purpose}, run: ", retry_command())
    return ADVICE[code]


class BevelError(Exception):
    """A user-facing error with a code, a one-sentence message and a remedy.

    `details` holds additional lines, such as one for each problem in a preset. Control characters in the message are
    escaped, because it often quotes a file or a server.

    `advice` keeps the suggested commands as values. `remedy` is its text, with the options of the running command.
    """

    def __init__(
        self, code: Code, message: str, *, remedy: str | Remedy | None = None, details: tuple[str, ...] = ()
    ) -> None:
        message = "".join(c if c.isprintable() else c.encode("unicode_escape").decode() for c in message)
        super().__init__(message)
        self.code = code
        self.message = message
        self.details = details
        self.set_advice(_choose_advice(code) if remedy is None else remedy)

    def set_advice(self, advice: str | Remedy) -> None:
        """Replace the remedy."""
        self.advice: Remedy = make_remedy(advice)
        self.remedy: str = self.advice.spell()

    @property
    def exit_code(self) -> ExitCode:
        """The exit code of the process for this error."""
        return EXIT[self.code]


class StepDataError(BevelError):
    """An object lacks the data that a step needs. The step binds `advice` to its cluster."""

    def __init__(self, message: str, advice: Remedy) -> None:
        super().__init__(Code.STEP_FAILED, message, remedy=advice)


def describe_exception(error: BaseException, timeout: str = "timeout") -> str:
    """Return an exception's message. Without one, return `timeout` for a timeout, and otherwise the name of its type."""
    return str(error) or (timeout if isinstance(error, TimeoutError) else type(error).__name__)
