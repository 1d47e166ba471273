"""A restore brings back a lost JSON-RPC token, but never one that has since been replaced."""

import pytest

from bevel_tui.backup.decide.decide_restore import list_missing_objects
from tests.plan.decide.move_model import deploy_layout

TOKEN = "bevel-rpc-token"


def delete_token(model):
    model.delete_objects("old", lambda ref: ref.name == TOKEN)


@pytest.mark.parametrize(("is_replaced", "restored"), [(False, [TOKEN]), (True, [])])
def test_a_token_is_restored_unless_a_deployment_has_replaced_it(is_replaced, restored):
    model = deploy_layout("member")
    (backup,) = model.back_up(volumes=False)
    if is_replaced:
        delete_token(model)
        model.deploy(model.network).enforce()
    delete_token(model)
    missing = list_missing_objects(backup, model.observe("pay", "west", "old"))
    assert [obj["metadata"]["name"] for obj in missing] == restored
