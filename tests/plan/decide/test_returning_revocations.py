"""An organization that was removed from a channel by hand returns with its revocation lists."""

import base64
from datetime import datetime
from types import SimpleNamespace

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.operations.certificates.revocation_record import write_record
from bevel_tui.plan.decide.steps.revocations import _may_be_missing_lists
from bevel_tui.plan.observed.organization_certificates import read_organization
from bevel_tui.plan.observed.user_states import RevocationRecord, find_record
from bevel_tui.platforms.fabric.configuration.channel_settings import SEPARATOR
from bevel_tui.records.ledger_configuration import MEMBERS
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel
from tests.sequences.networks import make_preset

NETWORK = resolve_defaults(Network.model_validate(make_preset("fabric", 1)))


def make_revocation_list():
    issuer = x509.Name.from_rfc4514_string("CN=ca")
    builder = x509.CertificateRevocationListBuilder(issuer, datetime(2026, 1, 1), datetime(2036, 1, 1))
    return base64.b64encode(builder.sign(Ed25519PrivateKey.generate(), None).public_bytes(Encoding.PEM)).decode()


async def record_published_list(model):
    """Store beta's record of a revocation list that its channel has received."""

    async def create(obj):
        model.objects_in("east")[KubeObject(obj).ref] = obj

    access = SimpleNamespace(client=SimpleNamespace(create=create))
    organization = SimpleNamespace(network=NETWORK, namespace="beta-net", access=access)
    await write_record(organization, RevocationRecord({make_revocation_list()}, channels={"goods"}))


@pytest.mark.parametrize(("members", "is_published_again"), [(["alpha", "beta"], False), (["alpha"], True)])
async def test_lists_are_published_again_only_if_their_organization_rejoins(members, is_published_again):
    model = ClusterModel()
    model.deploy(NETWORK).enforce()
    await record_published_list(model)
    model.ledger_lists = {
        "goods/Application": {f"{name}MSP": "" for name in members},
        "goods/settings": {MEMBERS: SEPARATOR.join(members)},
    }
    proposal = model.propose(NETWORK)
    beta = read_organization(NETWORK, NETWORK.organizations[1], proposal.running)
    assert _may_be_missing_lists(proposal, beta, find_record(beta, proposal.running)) == is_published_again
