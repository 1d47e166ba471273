# Two operators who may not query each other's nodes. Beta's validators have a quorum without alpha's.
apiVersion: bevel-tui/v1
kind: Network
name: hidden
platform: {type: besu, block_period: 2, empty_block_period: 10}
gateway: {type: haproxy}
exposure: {rpc: token}
probe: {retry: 20, pods: false}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
organizations:
  - {name: alpha, cluster: east, besu: {validators: 1, members: 1}}
  - {name: beta, cluster: west, besu: {validators: 3, members: 0}}
