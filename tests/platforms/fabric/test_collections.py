"""The policy of a private data collection."""

from __future__ import annotations

import json

from bevel_tui.platforms.fabric.definitions.collections import format_collections
from bevel_tui.platforms.fabric.settings import Collection


def test_each_listed_organization_alone_may_hold_the_data() -> None:
    (entry,) = json.loads(format_collections([Collection(name="prices", organizations=("north", "south"))]))
    assert entry["policy"] == "OR('northMSP.member','southMSP.member')"
