# A collection that both organizations store, and one that only mill stores. The orderer is in bakery's cluster.
apiVersion: bevel-tui/v1
kind: Network
name: flour
platform:
  type: fabric
  channels: [{name: orders}]
  chaincodes:
    - name: bread
      external: {image: "registry.example.test/bread:1"}
      collections:
        - {name: prices, organizations: [mill, bakery]}
        - {name: costs, organizations: [mill]}
gateway: {type: haproxy}
clusters:
  - {name: west, context: bevel-west, domain: west.example.test}
  - {name: east, context: bevel-east, domain: east.example.test}
organizations:
  - {name: bakery, cluster: west, fabric: {orderers: 1, peers: 1}}
  - {name: mill, cluster: east, fabric: {orderers: 0, peers: 1}}
