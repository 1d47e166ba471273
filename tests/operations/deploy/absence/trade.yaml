apiVersion: bevel-tui/v1
kind: Network
name: trade
platform:
  type: fabric
  channels: [{name: orders}]
  chaincodes: [{name: assets, version: "1", external: {image: "registry.example.test/assets:1"}}]
gateway: {type: haproxy}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
  - {name: north, context: bevel-north, domain: north.example.test}
organizations:
  - {name: maker, cluster: east, fabric: {orderers: 1, peers: 1}}
  - {name: carrier, cluster: west, fabric: {orderers: 1, peers: 1}}
  - {name: bank, cluster: north, fabric: {orderers: 1, peers: 1}}
