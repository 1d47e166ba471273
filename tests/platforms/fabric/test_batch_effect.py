"""A change of a channel's batch settings is among the effects of a deployment."""

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState
from tests.network.documents import FABRIC, build_network


def with_batch(**batch):
    return build_network(FABRIC, ("platform.channels", [{"name": "trade", "batch": batch}]))


def test_only_changed_batch_settings_are_announced():
    recorded_state = RecordedState.of(with_batch(timeout="2s", max_messages=10))
    (effect,) = list_effects(recorded_state, with_batch(timeout="500ms", max_messages=10))
    assert (effect.code, effect.subject, effect.is_guarded) == ("batch-changes", "trade", False)


def test_an_omitted_batch_setting_is_not_mistaken_for_a_rollback():
    recorded_state = RecordedState.of(with_batch(timeout="1s", max_messages=10))
    assert [str(effect) for effect in list_effects(recorded_state, with_batch(max_messages=10))] == [
        "channel trade keeps timeout 1s, which the preset now omits. To change a batch setting, set it explicitly"
    ]
