apiVersion: bevel-tui/v1
kind: Network
name: harbour
defaults: 2026
platform: {type: besu, consensus: qbft}
gateway: {type: haproxy}
clusters: [{name: east, context: east, domain: east.example.test}]
organizations:
  - {name: port, cluster: east, besu: {validators: 4, members: 0}}
  - {name: ferry, cluster: east, besu: {members: 1}}
pods: {size: small}
