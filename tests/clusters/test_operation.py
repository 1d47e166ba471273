"""An operation such as a backup or a renewal stops before its next change if another run has taken its Lease."""

import pytest

from bevel_tui.clusters.operation import StopSignal
from bevel_tui.records.errors import BevelError, Code


def test_lost_lease_stops_the_operation():
    stop_signal = StopSignal()
    stop_signal.check()
    stop_signal.record_lost_lease("Another run holds the Lease.")
    with pytest.raises(BevelError) as stopped:
        stop_signal.check()
    assert (stopped.value.code, stopped.value.message) == (Code.LEASE_HELD, "Another run holds the Lease.")
