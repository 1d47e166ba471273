"""The clusters in memory, which the tests of deployments define."""

from tests.operations.deploy.conftest import harness

__all__ = ["harness"]
