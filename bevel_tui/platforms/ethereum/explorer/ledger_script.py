"""The output format of ``ledger_script.sh``, which runs in a pod to read Ethereum nodes that have no route.

In addition to the messages described in `ledger_pods`, the script prints:

- ``node INDEX``: the response to the method IDENTITY, once for each node that responds
- ``receipts NUMBER`` for each batch, then ``block NUMBER``: the responses for one block
- ``failure NUMBER``: the response from a node that failed to send this block
- ``front ADDRESS``: the node that the following responses come from

ENTRY can also be a transaction hash. BATCH is the number of receipts per request.
"""

from __future__ import annotations

ROLE = "ethereum-ledger"
