"""Re-export eth-account, eth-keyfile and eth-keys. They are slow to load, so import this module lazily.

eth-account and eth-keyfile import py_ecc, which raises the process's recursion limit to 100,000. This module restores
the limit, because deeply nested input would otherwise overflow the C stack and crash the process instead of raising
RecursionError.

Code that runs in a thread must import all three packages from here. Python holds this module's import lock while it
loads, so a second thread waits until the packages are fully initialized.
"""

import sys

_LIMIT = sys.getrecursionlimit()

from eth_account import Account  # noqa: E402
from eth_keyfile.keyfile import create_keyfile_json, decode_keyfile_json  # noqa: E402
from eth_keys.constants import SECPK1_N  # noqa: E402
from eth_keys.datatypes import PrivateKey  # noqa: E402

sys.setrecursionlimit(_LIMIT)

__all__ = ["SECPK1_N", "Account", "PrivateKey", "create_keyfile_json", "decode_keyfile_json"]
