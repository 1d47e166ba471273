# It stays in the network, so that it can sign its own leaving: a majority of two is both.
preset: fabric-two-clusters
change:
  platform.channels.0.participants: [supplychain]
expect:
  add:
  - east/supplychain-net/allchannel-update-1
  - west/carrier-net/allchannel-update-1
  remove:
  - west/carrier-net/peer0-allchannel
  refuse:
    carrier: carrier
