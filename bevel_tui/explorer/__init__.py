"""Read the blocks and transactions of a running ledger, and deploy and call the user's contracts.

The core never imports this part. The code that understands a ledger's blocks is in `platforms/LEDGER/explorer`.

The interfaces in `platforms.common.access` stay in the core, because the checks and the member readers use them too.
"""
