"""How a copy of a certificate is found and written, so that Helm and GitOps controllers can go on managing its object."""

import base64

import pytest

from bevel_tui.kubernetes_objects.argocd import TRACKING
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.records.errors import BevelError
from bevel_tui.renewal.certificate_copies import replace_copies
from bevel_tui.sandbox.ledger_certificates import self_signed
from tests.clusters.exchange.patchable_cluster import PatchableCluster

OLD, NEW, OTHER = (self_signed("ca")[0] for _ in range(3))


class ApplyingCluster(PatchableCluster):
    """Notes server-side applies instead of performing them."""

    def __init__(self):
        super().__init__("east")
        self.applied = []

    async def apply(self, obj, *, force=False, manager=None):
        self.applied.append((manager, force, obj))
        return {}


@pytest.fixture
def cluster():
    return ApplyingCluster()


async def replace_in(cluster, kinds=("Secret", "ConfigMap"), **options):
    return await replace_copies(cluster.access, "mill", kinds, OLD, NEW, **options)


async def test_only_the_entries_with_the_old_certificate_change(cluster):
    cluster.add_secret("mill", "keys", {"ca": OLD, "padded": b"\n" + OLD + b"\n", "other": OTHER})
    cluster.add("Secret", "mill", "damaged", data={"ca": "x"})
    cluster.add("ConfigMap", "mill", "trust", data={"ca": OLD.decode(), "encoded": base64.b64encode(OLD).decode()})
    cluster.add_secret("mill", "original", {"ca": OLD})
    cluster.add_secret("elsewhere", "keys", {"ca": OLD})

    assert await replace_in(cluster, exclude_name="original") == ()
    assert cluster.writes == [("patch", "Secret", "keys"), ("patch", "ConfigMap", "trust")]
    assert cluster.read_secret("mill", "keys") == {"ca": NEW, "padded": NEW, "other": OTHER}
    assert cluster.find("ConfigMap", "mill", "trust").data == {
        "ca": NEW.decode(),
        "encoded": base64.b64encode(OLD).decode(),
    }


async def test_copies_that_a_controller_would_revert_are_returned(cluster):
    cluster.add_secret("mill", "argo", {"ca": OLD}, annotations={TRACKING: "mill:/Secret:mill/argo"})
    cluster.add_secret("mill", "flux", {"ca": OLD}, labels={FLUX_NAME: "mill"})
    cluster.add_secret("mill", "plain", {"ca": OLD})
    assert await replace_in(cluster) == ("Secret mill/argo", "Secret mill/flux")


def describe_manager(name, operation, *keys):
    metadata = {"f:labels": {"f:app": {}}, "f:annotations": {"f:release": {}}}
    fields = {"f:data": {f"f:{key}": {} for key in keys}, "f:metadata": metadata}
    return {"manager": name, "operation": operation, "fieldsV1": fields}


def add_managed_copy(cluster, *managers):
    metadata = {
        "labels": {"app": "peer", "foreign": "label"},
        "annotations": {"release": "peer0", "foreign": "note"},
        "managedFields": list(managers),
    }
    data = {"ca": OLD.decode(), "tls-ca": OLD.decode(), "own": "value", "foreign": "value"}
    cluster.add("ConfigMap", "mill", "trust", metadata=metadata, data=data)


async def test_an_applied_copy_is_applied_again_by_its_manager_with_only_that_managers_fields(cluster):
    helm = describe_manager("helm", "Apply", "ca", "tls-ca", "own")
    add_managed_copy(cluster, describe_manager("kubectl", "Apply", "foreign"), helm)

    await replace_in(cluster)
    metadata = {"name": "trust", "namespace": "mill", "labels": {"app": "peer"}, "annotations": {"release": "peer0"}}
    data = {"ca": NEW.decode(), "tls-ca": NEW.decode(), "own": "value"}
    expected = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
    assert (cluster.applied, cluster.writes) == ([("helm", True, expected)], [])


@pytest.mark.parametrize(
    "manager",
    [describe_manager("helm", "Update", "ca", "tls-ca"), describe_manager("helm", "Apply", "ca")],
    ids=["written without apply", "only one entry applied"],
)
async def test_any_other_copy_is_patched(cluster, manager):
    add_managed_copy(cluster, manager)
    await replace_in(cluster)
    assert (cluster.applied, cluster.writes) == ([], [("patch", "ConfigMap", "trust")])


async def test_a_refused_write_names_the_namespace(cluster):
    cluster.add_secret("mill", "keys", {"ca": OLD})
    cluster.forbidden.add(("write", "Secret"))
    with pytest.raises(BevelError) as failure:
        await replace_in(cluster)
    message = "The certificate copies in namespace mill cannot be changed: you may not write this Secret"
    assert failure.value.message == message
