"""The checks of what a network offers to strangers. Those of `check` try no login, which can issue a certificate or lock an identity."""

from __future__ import annotations

from bevel_tui.reachability.check_kind import CheckKind, Failure

ROUTE = "exposure-route"
OBJECTS = "exposure-objects"
CERTIFICATES = "exposure-certificates"

_FAILING = "The result is a warning, or a failure with `check --fail-on-exposure`. See [Exposure](../exposure.md)."

EXPOSURE_KINDS = (
    CheckKind(
        ROUTE,
        "Does the gateway refuse administration at this endpoint?",
        "an endpoint",
        "The response to an administration request that only reads.",
        _FAILING,
        ("protocol",),
        failures=(Failure("exposure-admin-route", "Anyone who reaches the gateway can administer the node."),),
    ),
    CheckKind(
        OBJECTS,
        "Are the organization's passwords secret, and do its pods have only the rights that they need?",
        "an organization",
        "The objects in its namespace that show the weakness. Passwords are never shown.",
        _FAILING,
        failures=(
            Failure("exposure-known-password", "A password follows from a name, or is that of Bevel's samples."),
            Failure("exposure-plain-password", "A password is stored in a ConfigMap or in a pod's specification."),
            Failure("exposure-admin-port", "A route leads to an interface that only administrators need."),
            Failure(
                "exposure-secrets-token", "A node has a token with which it can read all Secrets of the namespace."
            ),
            Failure("exposure-docker-socket", "A node mounts the Docker socket of its machine without a need."),
        ),
    ),
    CheckKind(
        CERTIFICATES,
        "Has the organization's CA issued only certificates that bevel-tui requested?",
        "a Fabric CA; only in `bevel-tui close`, because a pod logs in as the CA's administrator",
        "The valid certificates whose keys are in none of the organization's Secrets, and the identities that the preset lacks.",
        "An application of yours has enrolled at the CA, a node has left the preset, or a stranger has used a known password.",
        failures=(
            Failure(
                "exposure-unknown-certificate",
                "Warning: the CA has certificates or identities that bevel-tui did not request.",
            ),
            Failure("exposure-unlisted-certificates", "Warning: the CA's certificates could not be listed."),
        ),
    ),
)
