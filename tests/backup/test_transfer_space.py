"""A transfer of newer blocks only deletes the old ones first if that makes room for the new ones."""

from dataclasses import dataclass
from types import SimpleNamespace

import pytest

from bevel_tui.operations.volumes.transfer_chains import _has_room_for_both
from bevel_tui.records.errors import BevelError, Code

OLD_SIZE = 400
NEW_SIZE = 600


@dataclass
class MeasuredPod:
    """A pod whose volume has the old blocks, and `free` bytes. `test_volume_commands` tests the real measurements."""

    free: int | None
    namespace = "mint-bes"
    access = SimpleNamespace(context="east")

    async def measure_free_space(self, claim):
        return self.free

    async def measure_files(self, claim, paths):
        return OLD_SIZE


async def keeps_old_blocks(free):
    target = SimpleNamespace(name="mint/validator-1", claim="data")
    return await _has_room_for_both(MeasuredPod(free), target, NEW_SIZE, ["database"])


@pytest.mark.parametrize(("free", "is_kept"), [(2 * NEW_SIZE, True), (None, True), (NEW_SIZE - OLD_SIZE, False)])
async def test_old_blocks_stay_until_the_end_unless_their_space_is_needed(free, is_kept):
    assert await keeps_old_blocks(free) == is_kept


async def test_a_transfer_is_refused_if_deleting_the_old_blocks_would_not_make_room():
    with pytest.raises(BevelError) as refusal:
        await keeps_old_blocks(NEW_SIZE - OLD_SIZE - 1)
    assert refusal.value.code is Code.STEP_FAILED
