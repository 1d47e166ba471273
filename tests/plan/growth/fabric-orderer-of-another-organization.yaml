# An organization without orderers gets its first ones.
preset: fabric-two-clusters
change:
  organizations.1.fabric.orderers: 2
expect:
  add:
  - west/carrier-net/allchannel
  - west/carrier-net/orderer-carrier-1
  - west/carrier-net/orderer-carrier-2
  change:
    west/carrier-net/peer0:
    - certs.settings.createConfigMaps
    - peer.ordererAddress
    west/carrier-net/peer0-allchannel:
    - peer.ordererAddress
