"""With one operator, a chaincode's upgrade and its rollback fail no write."""

from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE, preview
from tests.operations.deploy.chaincodes.clients import EVERYONE, keep_writing, with_version


def for_everyone(*servers):
    return {name: set(servers) for name in EVERYONE}


@with_deployed_copy(TRADE)
async def test_an_upgrade_and_a_rollback_fail_no_write(deployed):
    async with keep_writing(deployed.sandbox, deployed.options) as clients:
        second = with_version(deployed.network, "1.0")
        await clients.deploy_successfully(second, check=False)
        assert clients.read_definition() == ("1.0", 2, EVERYONE)
        assert clients.list_servers() == for_everyone("cc-assets--1-0")
        assert not (await preview(deployed, second)).changes

        await clients.deploy_successfully(deployed.network)
        assert clients.read_definition() == ("1", 3, EVERYONE)
        assert clients.list_servers() == for_everyone("cc-assets--1")
