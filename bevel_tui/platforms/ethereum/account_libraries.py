"""eth-account and eth-keyfile, which load slowly: import this module only where it is needed.

Both import py_ecc, which raises the recursion limit of the whole process to 100,000. Deeply nested input would then
overflow the C stack and end the program, where it should raise RecursionError.

Code that runs in a thread takes them from here, and eth-keys too. Python locks this module while it loads, so a second
thread waits until the packages are whole.
"""

import sys

_LIMIT = sys.getrecursionlimit()

from eth_account import Account  # noqa: E402
from eth_keyfile.keyfile import create_keyfile_json, decode_keyfile_json  # noqa: E402
from eth_keys.constants import SECPK1_N  # noqa: E402
from eth_keys.datatypes import PrivateKey  # noqa: E402

sys.setrecursionlimit(_LIMIT)

__all__ = ["SECPK1_N", "Account", "PrivateKey", "create_keyfile_json", "decode_keyfile_json"]
