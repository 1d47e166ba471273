apiVersion: bevel-tui/v1
kind: Network
name: consortium
platform: {type: besu, block_period: 2}
gateway: {type: ambassador}
dns: {mode: manual}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
organizations:
  - {name: mint, cluster: east, besu: {validators: 2, members: 0}}
  - {name: buyer, cluster: west, besu: {validators: 2, members: 0}}
