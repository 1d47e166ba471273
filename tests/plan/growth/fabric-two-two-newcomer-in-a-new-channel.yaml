# Fabric 2.2: only members of the genesis' consortium can be in a channel when it is made.
preset: fabric-two-two
history:
- organizations.+:
    name: broker
    cluster: east
    fabric:
      peers: 1
change:
  platform.channels:
  - name: allchannel
    participants: [supplychain, carrier, broker]
    creator: carrier
  - name: second
    participants: [supplychain, broker]
expect:
  add:
  - east/broker-net/definition
  - east/broker-net/peer0-allchannel
  - east/broker-net/peer0-second
  - east/carrier-net/allchannel-update-1
  - east/supplychain-net/allchannel-update-1
  - east/supplychain-net/genesis-second
  - east/supplychain-net/peer0-second
  - east/supplychain-net/peer1-second
  - east/supplychain-net/second
  refuse:
    channel second: channel/second
