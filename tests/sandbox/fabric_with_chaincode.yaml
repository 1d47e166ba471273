# The preset fabric-two-clusters, with a chaincode server in each organization.
apiVersion: bevel-tui/v1
kind: Network
name: fabric-two-clusters
platform:
  type: fabric
  chaincodes: [{name: assets, external: {image: "example.test/assets:1"}}]
  channels: [{name: allchannel, participants: [supplychain, carrier], batch: {timeout: 500ms, max_messages: 500}}]
gateway: {type: haproxy}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
dns: {mode: manual}
organizations:
  - {name: supplychain, cluster: east, fabric: {orderers: 3, peers: 2}}
  - {name: carrier, cluster: west, fabric: {peers: 1}}
