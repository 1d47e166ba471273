"""The names of the gauges for Besu's transaction pools, shared by `status` and the monitoring dashboards."""

from __future__ import annotations

#: has a label for each layer [besu: TransactionPoolMetrics.java]
LAYERED_POOL = "besu_transaction_pool_number_of_transactions"
#: Also used by Besu before 23.10. It counts every transaction, including those behind a nonce gap.
#: [besu: AbstractPendingTransactionsSorter.java]
SEQUENCED_POOL = "besu_transaction_pool_transactions"
POOL_METRICS = (LAYERED_POOL, SEQUENCED_POOL)
