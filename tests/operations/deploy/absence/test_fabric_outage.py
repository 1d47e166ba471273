"""Commands on the README's Fabric network while one of its three clusters is away."""

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.errors import BevelError
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import (
    TRADE,
    deploy_successfully,
    edit,
    preview,
    simulate_outage,
)

pytestmark = pytest.mark.timeout(300)


@with_deployed_copy(TRADE)
async def test_an_absent_organization_gets_its_users_and_peers_when_it_returns(deployed):
    users = [(f"organizations.{number}.fabric.users", [{"name": "clerk"}]) for number in (1, 2)]
    wanted = edit(deployed.network, *users, ("organizations.2.fabric.peers", 2))
    async with simulate_outage(deployed, "north"):
        changed, pending = await deploy_successfully(deployed, wanted)
        with pytest.raises(BevelError) as raised:  # bank has a clerk too, so carrier's keys must stay
            await api.due_renewals(wanted, 0, new_keys=["clerk"], kubeconfig=deployed.options.kubeconfig)
        assert raised.value.exit_code == 3
        snapshot = await api.snapshot([wanted], kubeconfig=deployed.options.kubeconfig)
        assert "CHANGES-PENDING" in [finding.code for finding in diagnose(snapshot).roots]
    assert (changed, len(pending)) == ({"west/carrier-net/peer0"}, 1)
    snapshot = await api.snapshot([wanted], kubeconfig=deployed.options.kubeconfig, probe=True)
    assert [finding.code for finding in diagnose(snapshot).findings] == ["CHANGES-PENDING"]
    changed, pending = await deploy_successfully(deployed, wanted, vantage="here")
    assert {"north/bank-net/peer0", "north/bank-net/peer1"} <= changed and not pending
    assert not (await preview(deployed, wanted)).changes
