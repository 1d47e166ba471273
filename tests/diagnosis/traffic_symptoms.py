"""A probe that timed out and the key of the gateway's log, for tests that diagnose unreachable nodes."""

from __future__ import annotations

from tests.diagnosis.reported.checks import failed_probe

TIMED_OUT_PROBE = failed_probe("protocol", "timeout", "no response from node.east.example.test:443 within 10 s")

GATEWAY_LOG = "org/haproxy-ingress-6d4b-1/haproxy-ingress"
