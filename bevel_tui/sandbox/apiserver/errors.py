"""Builds error responses that match those of a real API server.

The match has to be exact, because people read the messages and tools check the code, reason and causes.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

_REASONS = {
    400: "BadRequest",
    401: "Unauthorized",
    403: "Forbidden",
    404: "NotFound",
    405: "MethodNotAllowed",
    406: "NotAcceptable",
    409: "Conflict",
    410: "Expired",
    413: "RequestEntityTooLarge",
    415: "UnsupportedMediaType",
    422: "Invalid",
    429: "TooManyRequests",
    500: "InternalError",
    504: "Timeout",
}


class Cause(NamedTuple):
    """A validation error in one field. `reason` is a Kubernetes cause type, such as FieldValueInvalid."""

    reason: str
    message: str
    field: str


def required(field: str, detail: str = "") -> Cause:
    return Cause("FieldValueRequired", f"Required value: {detail}" if detail else "Required value", field)


def invalid_value(field: str, value: object, why: str) -> Cause:
    return Cause("FieldValueInvalid", f"Invalid value: {json.dumps(value, separators=(',', ':'))}: {why}", field)


def unsupported(field: str, value: object, allowed: Iterable[str]) -> Cause:
    allowed_list = ", ".join(f'"{a}"' for a in allowed)
    return Cause("FieldValueNotSupported", f'Unsupported value: "{value}": supported values: {allowed_list}', field)


def not_allowed(field: str, why: str) -> Cause:
    return Cause("FieldValueForbidden", f"Forbidden: {why}", field)


def too_long(field: str, limit: str) -> Cause:
    return Cause("FieldValueTooLong", f"Too long: may not be more than {limit}", field)


class ApiRefusal(Exception):  # noqa: N818 - it is an API response, not a bug
    """An error response from the API server. `details` is a metav1.StatusDetails."""

    def __init__(
        self,
        code: int,
        message: str,
        *,
        reason: str | None = None,
        details: Mapping[str, object] | None = None,
        headers: dict[str, str] | None = None,
        meta: dict[str, object] | None = None,
    ) -> None:
        super().__init__(message)
        self.code = code
        self.message = message
        self.reason = _REASONS.get(code, "") if reason is None else reason
        self.details = details
        self.headers = headers or {}
        self.meta = meta or {}

    def status(self) -> dict[str, object]:
        """Return this error as a metav1.Status document."""
        document = build_status("Failure", metadata=self.meta, message=self.message)
        if self.reason:
            document["reason"] = self.reason
        if self.details is not None:
            document["details"] = self.details
        document["code"] = self.code
        return document


def build_status(outcome: str, **fields: object) -> dict[str, object]:
    """Build a metav1.Status document. `outcome` is either Success or Failure."""
    return {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": outcome, **fields}


def resource_name(plural: str, group: str) -> str:
    """Return a resource's name as it appears in messages: ``deployments.apps``, or just ``pods`` in the core group."""
    return f"{plural}.{group}" if group else plural


def build_details(plural: str, group: str, name: str) -> dict[str, object]:
    details: dict[str, object] = {"name": name} if name else {}
    if group:
        details["group"] = group
    details["kind"] = plural
    return details


def not_found(plural: str, group: str, name: str) -> ApiRefusal:
    return ApiRefusal(
        404, f'{resource_name(plural, group)} "{name}" not found', details=build_details(plural, group, name)
    )


class NoSuchPath(ApiRefusal):
    """A 404 for a path that has no handler. It is sent as Go's plain-text response rather than as a Status."""

    def __init__(self) -> None:
        super().__init__(404, "404 page not found")


def no_such_path() -> ApiRefusal:
    return ApiRefusal(404, "the server could not find the requested resource", details={})


def already_exists(plural: str, group: str, name: str, *, is_terminating: bool = False) -> ApiRefusal:
    """Build the error for creating an object that already exists.

    Set `is_terminating` if that object is being deleted.
    """
    return ApiRefusal(
        409,
        f'{"object is being deleted: " if is_terminating else ""}{resource_name(plural, group)} "{name}" already exists',
        reason="AlreadyExists",
        details=build_details(plural, group, name),
    )


def conflict(plural: str, group: str, name: str, why: str | None = None) -> ApiRefusal:
    why = why or "the object has been modified; please apply your changes to the latest version and try again"
    return ApiRefusal(
        409,
        f'Operation cannot be fulfilled on {resource_name(plural, group)} "{name}": {why}',
        details=build_details(plural, group, name),
    )


def forbidden(plural: str, group: str, name: str, why: str, causes: Sequence[Cause] = ()) -> ApiRefusal:
    object_label = f'{resource_name(plural, group)} "{name}"' if name else resource_name(plural, group)
    details = build_details(plural, group, name)
    if causes:
        details["causes"] = [cause._asdict() for cause in causes]
    return ApiRefusal(403, f"{object_label} is forbidden: {why}", details=details)


def invalid(kind: str, group: str, name: str, causes: Sequence[Cause]) -> ApiRefusal:
    texts = list(dict.fromkeys(f"{cause.field}: {cause.message}" for cause in causes))
    cause_list = texts[0] if len(texts) == 1 else f"[{', '.join(texts)}]"
    details: dict[str, object] = build_details(kind, group, name) if kind else {"group": group}
    details["causes"] = [cause._asdict() for cause in causes]
    return ApiRefusal(422, f'{resource_name(kind, group)} "{name}" is invalid: {cause_list}', details=details)


def bad_request(message: str) -> ApiRefusal:
    return ApiRefusal(400, message)


def expired(message: str, continue_token: str = "") -> ApiRefusal:
    """Build the error for an expired continue token.

    `continue_token` is a new token with which the client can fetch the rest of the list in its current state.
    """
    return ApiRefusal(410, message, meta={"continue": continue_token} if continue_token else None)


def method_not_allowed() -> ApiRefusal:
    return ApiRefusal(405, "the server does not allow this method on the requested resource", details={})


def unsupported_media_type(accepted: Sequence[str]) -> ApiRefusal:
    type_list = ", ".join(accepted)
    return ApiRefusal(
        415, f"the body of the request was in an unknown format - accepted media types include: {type_list}"
    )


def apply_conflict(conflicts: Sequence[tuple[str, str]]) -> ApiRefusal:
    """Build the error for a server-side apply that conflicts with other managers.

    `conflicts` contains ``(formatted manager, field path)`` pairs, such as ``('"kubectl" using apps/v1',
    '.spec.replicas')``.
    """
    number = len(conflicts)
    if number == 1:
        manager, path = conflicts[0]
        message = f"Apply failed with 1 conflict: conflict with {manager}: {path}"
    else:
        by_manager: dict[str, list[str]] = {}
        for manager, path in sorted(conflicts):
            by_manager.setdefault(manager, []).append(path)
        lines = [
            line for m, paths in by_manager.items() for line in (f"conflicts with {m}:", *(f"- {p}" for p in paths))
        ]
        message = f"Apply failed with {number} conflicts: " + "\n".join(lines)
    causes = [Cause("FieldManagerConflict", f"conflict with {manager}", path) for manager, path in sorted(conflicts)]
    return ApiRefusal(409, message, details={"causes": [cause._asdict() for cause in causes]})
