"""An upgrade never shrinks a claim that was grown by hand."""

from bevel_tui.platforms.common.volumes import get_size
from bevel_tui.records.steps import ObjectRef
from tests.deployed import with_deployed_copy
from tests.operations.deploy.repair.manual_edits import operate, require_success, with_pods


@with_deployed_copy("fabric-chaincode")
async def test_a_claim_of_a_chart_stays_as_large_as_it_was_made_by_hand(deployed):
    async with operate(deployed) as operator:
        cluster, _ = claim = operator.find("PersistentVolumeClaim")
        storage_class = ObjectRef(
            "storage.k8s.io/v1", "StorageClass", (await operator.get(claim))["spec"]["storageClassName"]
        )
        await operator.edit((cluster, storage_class), "add", "/allowVolumeExpansion", True)
        await operator.edit(claim, "replace", "/spec/resources/requests/storage", "900Gi")
        network = with_pods(deployed.network, labels={"edited": "yes"})

        require_success(await operator.deploy(network, check=False))

        assert get_size(await operator.get(claim)) == "900Gi"
        assert (await operator.preview(network)).changes == ()
