apiVersion: bevel-tui/v1
kind: Network
name: harbour
defaults: 2026
platform:
  type: fabric
  chaincodes: [{name: assets, external: {image: "example.test/assets:1"}}]
gateway: {type: none}
clusters: [{name: east, context: east}]
organizations:
  - {name: port, cluster: east, fabric: {orderers: 3, peers: 1}}
  - {name: ferry, cluster: east, fabric: {peers: 2, users: [{name: clerk}]}}
pods: {size: small}
