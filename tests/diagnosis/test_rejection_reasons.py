"""A client that is not told why a server rejects it. The lines are those of Fabric CA 1.5.7 and Fabric 2.5."""

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from tests.diagnosis.recorded_cluster import read_cluster
from tests.diagnosis.reported import builders

REJECTED = "Error: Response from server: Error Code: 20 - Authentication failure"
FORBIDDEN = (
    "Error: got unexpected status: FORBIDDEN -- implicit policy evaluation failed - 0 sub-policies were "
    "satisfied, but this policy requires 1 of the 'Writers' sub-policies to be satisfied: permission denied"
)
REQUEST = "2025/12/31 23:59:29 [INFO] 10.0.0.5:60362 POST /enroll"
WRONG_PASSWORD = f'{REQUEST} 401 24 "Login failure: Password mismatch: crypto/bcrypt: hashedPassword is not the hash of the given password"'
UNKNOWN_USER = f'{REQUEST} 401 23 "Failed to get user: : scode: 404, code: 63, msg: Failed to get User: sql: no rows in result set"'
OTHER_CA = (
    "2025-12-31 23:59:29.001 UTC 0042 WARN [policies] SignatureSetToValidIdentities -> invalid identity "
    'error="the supplied identity is not valid: x509: certificate signed by unknown authority" '
    'identity="(mspid=orgMSP)"'
)


async def diagnose_client(error, server_lines, server_namespace="org"):
    client = builders.failing_job(error)
    server = builders.component_with_replica_set("server", server_namespace, "registry.example.com/server:1")
    logs = {**client["logs"], f"{server_namespace}/server-6d4b-1/server": server_lines}
    (root,) = diagnose(await read_cluster(builders.merge(client["objects"], server), logs, ())).roots
    return root


@pytest.mark.parametrize(
    ("error", "server_lines", "reason", "remedy"),
    [
        (REJECTED, (WRONG_PASSWORD, f'{REQUEST} 201 0 "OK"'), "Password mismatch", "Restore that password"),
        (REJECTED, (WRONG_PASSWORD, UNKNOWN_USER), "Failed to get user", "does not know this user"),
        (FORBIDDEN, (OTHER_CA,), "signed by unknown authority", ""),
    ],
)
async def test_last_rejection_in_the_servers_log_is_the_cause(error, server_lines, reason, remedy):
    root = await diagnose_client(error, server_lines)
    assert "server-6d4b-1" in root.cause and reason in root.cause
    assert remedy in root.remedy


async def test_rejection_by_another_organizations_server_is_no_reason():
    root = await diagnose_client(REJECTED, (WRONG_PASSWORD,), server_namespace="other")
    assert "server-6d4b-1" not in root.cause and root.remedy == (await diagnose_client(REJECTED, ())).remedy
