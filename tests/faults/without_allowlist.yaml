# Without an allowlist, the validators don't know the member's address, so only the member can open a connection.
apiVersion: bevel-tui/v1
kind: Network
name: without-allowlist
access: public
platform: {type: besu, consensus: qbft, block_period: 2, empty_block_period: 10}
gateway: {type: ambassador}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
organizations:
  - {name: supplychain, cluster: east, besu: {validators: 4, members: 1}}
  - {name: carrier, cluster: west, besu: {members: 1}}
