# A CLI beside the last peer; the others are not touched.
preset: fabric-two-clusters
history:
- organizations.1.fabric.peers: 2
change:
  organizations.1.fabric.cli: true
expect:
  change:
    west/carrier-net/peer1:
    - global.containerChanges.cli
    - peer.cliEnabled
