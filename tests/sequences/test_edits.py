"""A deployment carries out an edit as it has shown it, or refuses it."""

import pytest

from tests.sequences import table
from tests.sequences.sequence_runner import check_sequence, mark_sequence

pytestmark = pytest.mark.sandbox

DEFAULT_EDIT = ("besu", "platform.block_period")
#: By platform, the fields whose edits take different paths through a deployment. The explorer edits the others too.
FIELDS = {
    "besu": (
        "access",
        "defaults",
        "exposure.rpc",
        "exposure.rpc_token",
        "gateway.type",
        "organization.besu.members",
        "organization.besu.validators",
        "organization.name",
        "platform.accounts",
        "platform.block_period",
        "platform.external_nodes",
        "platform.transaction_manager",
        "pods.network_policy",
        "pods.volume",
    ),
    "fabric": (
        "chaincode.collections",
        "chaincode.endorsement",
        "chaincode.external.image",
        "channel.participants",
        "organization.fabric.ca_admin",
        "organization.fabric.console",
        "organization.fabric.orderers",
        "organization.fabric.peers",
        "organization.fabric.users",
        "platform.channels",
        "platform.state_database",
    ),
}


def make_case(platform, path):
    steps = table.list_steps_to_edit(platform, path)
    marks = [mark_sequence(platform, 1, steps)]
    if (platform, path) != DEFAULT_EDIT:
        marks.append(pytest.mark.repeated)
    return pytest.param(platform, steps, id=f"{platform}:{steps[-1]}", marks=marks)


EDITS = [make_case(platform, path) for platform, paths in FIELDS.items() for path in paths]


@pytest.mark.parametrize(("platform", "steps"), EDITS)
def test_edit_is_applied_as_shown_or_refused(states, platform, steps):
    check_sequence(states, platform, 1, steps)
