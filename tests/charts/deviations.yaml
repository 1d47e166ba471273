# Where our plans differ on purpose from what Bevel's READMEs install. An unlisted difference fails the contract
# tests, and so does a line here that nothing uses. `facts` names the section of the fact digest.
# Patterns are shell patterns. `releases` maps a release of the README (namespace/name) to ours.
releases:
  - topology: besu-none
    readme: supplychain-bes/member-1
    ours: member-supplychain-1
    facts: A2.1 SUBSTRING TRAP; B, note on host names
    reason: >-
      hosts do not contain the namespace and hooks drop entries by substring, so members are named after their
      organization and are unique in the network
  - topology: besu-none
    readme: carrier-bes/member-2
    ours: member-carrier-1
    facts: A2.1 SUBSTRING TRAP; B, note on host names
    reason: as above
  - topology: besu-ambassador-vault
    readme: supplychain-bes/supplychain
    ours: member-supplychain-1
    facts: A2.1 SUBSTRING TRAP
    reason: >-
      a member release named like its organization makes the hook remove every entry that contains the organization's
      namespace
  - topology: besu-ambassador-vault
    readme: carrier-bes/carrier
    ours: member-carrier-1
    facts: A2.1 SUBSTRING TRAP
    reason: as above
  - topology: quorum-*
    readme: supplychain-quo/member-0
    ours: member-supplychain-0
    facts: B, note on host names; A3 sample traps
    reason: >-
      hosts and StorageClasses do not contain the namespace, so members are named after their organization and are
      unique in the network
  - topology: quorum-none
    readme: carrier-quo/member-1
    ours: member-carrier-0
    facts: B, note on host names; A3 sample traps
    reason: as above
  - topology: quorum-ambassador-vault
    readme: carrier-quo/member-0
    ours: member-carrier-0
    facts: A3 sample traps (both organizations use release member-0)
    reason: as above
  - topology: substrate-*
    readme: tierone1-subs/tierone-validator-3
    ours: tierone-validator-1
    facts: A7 (names are free); B, note on host names
    reason: >-
      numbers run per organization, not through all of them, so that a node added to one renames none of another
  - topology: substrate-*
    readme: tierone1-subs/tierone-validator-3-node
    ours: tierone-validator-1-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone1-subs/tierone-validator-4
    ours: tierone-validator-2
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone1-subs/tierone-validator-4-node
    ours: tierone-validator-2-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone1-subs/tierone-member-2
    ours: tierone-member-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone1-subs/tierone-member-2-node
    ours: tierone-member-1-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tiertwo1-subs/tiertwo-member-3
    ours: tiertwo-member-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tiertwo1-subs/tiertwo-member-3-node
    ours: tiertwo-member-1-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: oem1-subs/dscp-ipfs-node-1
    ours: dscp-ipfs-node-oem-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: oem1-subs/dscp-ipfs-node-2
    ours: dscp-ipfs-node-oem-2
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone1-subs/dscp-ipfs-node-3
    ours: dscp-ipfs-node-tierone-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tiertwo1-subs/dscp-ipfs-node-4
    ours: dscp-ipfs-node-tiertwo-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone-subs/tierone-validator-3
    ours: tierone-validator-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone-subs/tierone-validator-3-node
    ours: tierone-validator-1-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone-subs/tierone-validator-4
    ours: tierone-validator-2
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone-subs/tierone-validator-4-node
    ours: tierone-validator-2-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone-subs/tierone-member-2
    ours: tierone-member-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone-subs/tierone-member-2-node
    ours: tierone-member-1-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tiertwo-subs/tiertwo-member-3
    ours: tiertwo-member-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tiertwo-subs/tiertwo-member-3-node
    ours: tiertwo-member-1-node
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: oem-subs/dscp-ipfs-node-1
    ours: dscp-ipfs-node-oem-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: oem-subs/dscp-ipfs-node-2
    ours: dscp-ipfs-node-oem-2
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tierone-subs/dscp-ipfs-node-3
    ours: dscp-ipfs-node-tierone-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: substrate-*
    readme: tiertwo-subs/dscp-ipfs-node-4
    ours: dscp-ipfs-node-tiertwo-1
    facts: A7 (names are free); B, note on host names
    reason: as above
  - topology: corda-*
    readme: supplychain-ns/notary
    ours: notary-supplychain-1
    facts: B, note on host names; F (StorageClass)
    reason: >-
      hosts do not contain the namespace and StorageClasses have none, so notaries and nodes are named after their
      organization and are unique in the network
  - topology: corda-*
    readme: manufacturer-ns/manufacturer
    ours: node-manufacturer-1
    facts: B, note on host names; F (StorageClass)
    reason: as above
  - topology: corda-*
    readme: supplychain-ent/notary
    ours: notary-supplychain-1
    facts: B, note on host names; F (StorageClass)
    reason: as above
  - topology: corda-*
    readme: supplychain-ent/node
    ours: node-supplychain-1
    facts: B, note on host names; F (StorageClass)
    reason: as above
  - topology: corda-*
    readme: manufacturer-ent/manufacturer
    ours: node-manufacturer-1
    facts: B, note on host names; F (StorageClass)
    reason: as above
  - topology: corda-*
    readme: manufacturer-ent/node
    ours: node-manufacturer-1
    facts: B, note on host names; F (StorageClass)
    reason: as above
differences:
  - topology: besu-none
    release: "*-bes/*"
    difference: "- Mapping/besu-node-*-ws"
    facts: A2 CRD PREREQUISITE; I (unconditional ws Mapping); G16
    reason: >-
      the chart renders the WebSocket Mapping for every gateway; without Ambassador's CRDs the cluster refuses the
      release, so the private chart copy loses it
  - topology: quorum-none
    release: "*-quo/*"
    difference: "- Mapping/quorum-node-*-json-ws"
    facts: A3 CRD PREREQUISITE; I (unconditional ws Mapping); G16
    reason: as with Besu
  - topology: quorum-ambassador-vault
    release: "*-quo/*"
    difference: "Mapping/quorum-node-*-json-ws spec: *'allow_upgrade': *"
    facts: A3 Objects; I (Quorum ws without allow_upgrade); N B22
    reason: without it Ambassador refuses to upgrade a connection to a WebSocket, so the private chart copy gets it
  - topology: "*-ambassador-vault"
    release: "*-[bq][eu][so]/*"
    difference: "Mapping/* spec: *'timeout_ms': 300000*"
    facts: A2 Objects; A3 Objects
    reason: Emissary ends a request after 3 seconds unless its Mapping has a timeout
  - topology: quorum-*
    release: "*-quo/*"
    difference: "StatefulSet/quorum-node-* images: *quorumengineering/quorum:24.4.1*"
    facts: A3 Objects; 0.7; I (image latest)
    reason: the tag latest moves; 24.4.1 is what the chart's comment says that it meant
  - topology: "[bq][eu][so]*"
    release: "*"
    difference: "Service/*-node-* ports: *'administration', 'port': 8548*"
    facts: A2 Objects; A3 Objects
    reason: votes and other administration have their own port, to which no route leads
  - topology: besu-*
    release: "*"
    difference: "StatefulSet/besu-node-* images: *bevel-k8s-hooks*"
    facts: A2 Objects
    reason: a second container serves the port for administration
  - topology: "[bq][eu][so]*"
    release: "*"
    difference: "Service/tessera-* ports: *9080, 'protocol': 'TCP'}] != *3306*"
    facts: A2 Objects; A3 Objects
    reason: only Tessera, in the same pod, needs its database
  - topology: quorum-ambassador-vault
    release: "*-quo/member-*"
    difference: "[-+] Job/*tls*"
    facts: I (Quorum tls sub-chart); B09
    reason: >-
      tls.nameOverride=tls, since Host and TLSContext look for Secret tls-tls-certs, which the sub-chart writes under
      that name only
  - topology: fabric-*
    release: "*-net/*"
    difference: "ConfigMap/*-config keys: *_METRICS_PROVIDER*"
    facts: A1.1 (operations service)
    reason: without a provider peers and orderers do not tell the heights and consenters of their channels
  - topology: fabric-*
    release: "*-net/*-ca"
    difference: "+ ConfigMap/fabric-ca-scripts"
    facts: A1.1
    reason: the CA's pod sets the passwords of its identities with these scripts, and revokes certificates
  - topology: fabric-*
    release: "*-net/peer?"
    difference: "Service/peer? ports: * != *couchdb*"
    facts: A1.1
    reason: only the peer needs its CouchDB, and reaches it inside the pod
  - topology: fabric-*
    release: carrier-net/peer0
    difference: "+ ConfigMap/peer0-orderer-tls-cacert"
    facts: A1.2 h1; 0.9
    reason: the list was rendered from bare charts; with the handed-off orderer CA in files/ the chart renders it
  - topology: fabric-*
    release: supplychain-net/genesis
    difference: "ConfigMap/genesis-admin-msp-certs keys: *carrier-config-file.json*"
    facts: A1.2 h2, h3; 0.9
    reason: the list was rendered from bare charts; with the handed-off MSP files in files/ the chart fills this map
  - topology: fabric-*
    release: supplychain-net/peer1-allchannel
    difference: "- Job/anchorpeer-peer1-allchannel"
    facts: A1.1 (non-first peers are peer.type general)
    reason: >-
      one anchor peer per organization: the README makes every peer an anchor, but each such update replaces the
      organization's list of anchor peers by the one peer it comes from
  - topology: fabric-*
    release: "*/peer0-allchannel"
    difference: "- Job/anchorpeer-peer0-allchannel"
    facts: A1.1
    reason: with Fabric 2.5, a patch moves its container into the Job that joins the channel, so that both run at once
  - topology: substrate-*
    release: "*/*-?"
    difference: "Job/*-generate-keys images: *dscp-node:v4.3.1* != *"
    facts: A7 (key-gen uses node.image without a tag)
    reason: the latest image would make the keys of nodes that run another one
  - topology: indy-*
    release: university-ns/university-steward-[2-4]
    difference: "*Mapping/university-steward-*-mapping spec: *"
    facts: A4.3 (ports need be unique only)
    reason: ports are given out one after the other from gateway.p2p_ports, two to each steward, instead of in tens
  - topology: indy-*
    release: university-ns/university-steward-[2-4]
    difference: "Listener/university-steward-*-listener spec: *"
    facts: A4.3 (ports need be unique only)
    reason: as above
  - topology: indy-none
    release: university-ns/university-steward-[2-4]
    difference: "Service/university-steward-* ports: *"
    facts: A4.3 (ports need be unique only)
    reason: as above
  - topology: corda*-ambassador-vault
    release: "*/*"
    difference: "? Job/tls*"
    facts: C10; A5 (tls.nameOverride is the Job's name only)
    reason: >-
      the Job is called `<release>-tls`: by the chart's own name there could be one in a namespace, and by the release's
      alone, as the samples have it, it would be told apart from nothing
  - topology: corda*-ambassador-vault
    release: "*/*"
    difference: "? Job/*-tls"
    facts: C10; A5 (tls.nameOverride is the Job's name only)
    reason: as above
  - topology: corda*-ambassador-vault
    release: "*/*"
    difference: "? Job/*-tls-cleanup"
    facts: C10; A5 (tls.nameOverride is the Job's name only)
    reason: as above
  - topology: corda*-ambassador-vault
    release: "*/no*"
    difference: "- Job/no*-1"
    facts: C10; A5 (tls.nameOverride is the Job's name only)
    reason: as above
  - topology: corda*-ambassador-vault
    release: "*/no*"
    difference: "- Job/no*-1-cleanup"
    facts: C10; A5 (tls.nameOverride is the Job's name only)
    reason: as above
  - topology: corda-ambassador-vault
    release: supplychain-ns/supplychain
    difference: "Mapping/supplychain-*mapping spec: *'rewrite': *"
    facts: A5 (Mappings of doorman and network map)
    reason: the prefix / also publishes the administration of both services
  - topology: corda-enterprise-ambassador-vault
    release: "*/init"
    difference: "? ServiceAccount/*-auth"
    facts: 0.4 (all releases of one namespace must use the same name); G05
    reason: the sample's first release makes another account than all that follow ask for
  - topology: corda-enterprise-ambassador-vault
    release: supplychain-ent/networkmap
    difference: "*/networkmap-* spec: *"
    facts: A6 (prefix); E01
    reason: the sample leaves `prefix` out, so that its host is `-nms.<suffix>`, for which there is no certificate
  - topology: fabric-two-two*
    release: "*/peer*-allchannel"
    difference: "+ ConfigMap/peer*-allchannel-anchor-artifacts"
    facts: A1.1 2.2.x variant; A1.2 h5
    reason: >-
      the README's section for Fabric 2.2 uses a values file that says 2.5.4, with which the chart leaves the anchor
      transaction out
  - topology: fabric-two-two*
    release: "*/peer*-allchannel"
    difference: "Job/*-allchannel images: *bevel-fabric-tools:2.2.2* != *bevel-fabric-tools:2.5.4*"
    facts: A1.1 2.2.x variant
    reason: as above

# Charts of Bevel v1.3.0 that no release of ours installs by itself. `within`: their templates come as a sub-chart of
# these, under which our plans do install them; without it: not used at all.
charts:
  - chart: fabric-cli
    within: [fabric-peernode]
    facts: 0.3; A1
    reason: >-
      `organizations[].fabric.cli` installs it with the last peer. A second CLI in the namespace would use the same
      administrator. The playbooks start one only for manual channel updates, which `bevel-channel-update` performs.
  - chart: fabric-catools
    within: [fabric-orderernode, fabric-peernode]
    facts: "0.3"
    reason: >-
      It enrols the node of its parent chart. A separate release would write the same Secrets again.
  - chart: fabric-chaincode-instantiate
    facts: A1; 0.3
    reason: >-
      `peer chaincode instantiate` belongs to Fabric 1.4. The channels that Bevel creates (capability V2_0 and later)
      reject this lifecycle.
  - chart: fabric-chaincode-upgrade
    facts: A1; 0.3
    reason: >-
      `peer chaincode upgrade` belongs to Fabric 1.4. The existing releases approve and commit a new definition.
  - chart: zkkafka
    facts: "0.3"
    reason: >-
      Kafka ordering belongs to Fabric 1.4. bevel-tui uses Raft, the only consensus that `fabric-genesis` supports for
      Fabric 2.5.
  - chart: "*-cacti-connector"
    facts: "0.3"
    reason: >-
      It is a test tool from Hyperledger Cacti, not part of a ledger.
  - chart: besu-tessera-node
    within: [besu-node]
    facts: "0.3"
    reason: comes with a member
  - chart: quorum-tessera-node
    within: [quorum-node]
    facts: "0.3"
    reason: comes with a member
  - chart: besu-tlscert-gen
    within: [besu-node]
    facts: "0.3"
    reason: comes with a member
  - chart: quorum-tlscert-gen
    within: [quorum-node]
    facts: "0.3"
    reason: comes with a member
  - chart: corda-certs-gen
    within: [corda-network-service, corda-node, cenm, enterprise-node]
    facts: "0.3"
    reason: comes with every release that has a hostname
  - chart: "cenm-[!n]*"
    within: [cenm]
    facts: 0.3; A6
    reason: parts of the network manager
  - chart: bevel-scripts
    within: [fabric-ca-server, besu-genesis, quorum-genesis, indy-key-mgmt, corda-init, enterprise-init, substrate-key-gen]
    facts: "0.4"
    reason: comes with the first release in a namespace
  - chart: bevel-vault-mgmt
    within: [fabric-ca-server, besu-genesis, quorum-genesis, indy-key-mgmt, corda-init, enterprise-init, substrate-key-gen]
    facts: "0.4"
    reason: comes with the first release in a namespace
  - chart: bevel-storageclass
    within: [fabric-ca-server, besu-node, quorum-node, indy-node, corda-node, cenm, enterprise-node, substrate-node]
    facts: 0.3; F
    reason: only in networks that create StorageClasses
  - chart: bevel-image-automation
    facts: "0.3"
    reason: >-
      It configures Flux image automation for the Git repository of Bevel's playbooks. bevel-tui needs no repository.
  - chart: letsencrypt-*
    facts: "0.3"
    reason: >-
      The Besu playbooks use it to request public certificates with cert-manager. bevel-tui uses `besu-tlscert-gen`
      instead.
