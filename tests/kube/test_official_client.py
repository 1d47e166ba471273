"""Threads that need the `kubernetes` package at the same time do not load it together."""

from __future__ import annotations

import subprocess
import sys

#: While one thread is in the middle of the package, another one needs it. Prints the threads that looked for its modules.
RACE = """
import sys, threading
from bevel_tui import api
from bevel_tui.kube import credentials

other_thread = threading.Thread(target=credentials._build_tls_context, args=({}, None), name="other")
threads = set()

class Observer:
    def find_spec(self, name, *_):
        if name.startswith("kubernetes"):
            threads.add(threading.current_thread().name)

def pause(event, arguments):
    is_inside = event == "exec" and "/kubernetes/aio/client/" in getattr(arguments[0], "co_filename", "")
    if is_inside and other_thread.ident is None:
        other_thread.start()
        other_thread.join(0.5)

sys.meta_path.insert(0, Observer())
sys.addaudithook(pause)
api.prepare()
other_thread.join()
print(*threads)
"""


def test_second_thread_waits_until_the_package_is_whole() -> None:
    done = subprocess.run([sys.executable, "-c", RACE], capture_output=True, text=True, check=False)
    assert (done.stdout, done.stderr) == ("MainThread\n", "")
