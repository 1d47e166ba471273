# A member organization in another namespace is made anew there.
preset: besu-two-clusters
change:
  organizations.1.namespace: carrier-two
expect:
  change:
    west/gateway:
    - service.ports
  add:
  - west/carrier-two/genesis
  - west/carrier-two/member-carrier-1
  remove:
  - west/carrier-bes/member-carrier-1
  - west/carrier-bes/genesis
  refuse:
    organizations[1].namespace: carrier
