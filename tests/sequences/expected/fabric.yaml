changed-rules:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'uninstalls in: alpha-net beta-net'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-net'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-net'
  purge: 'deletes data: alpha-net beta-net data-deleted; uninstalls in: alpha-net beta-net'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/beta-ca beta/peer0'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0 beta-net/fabric-ca-server-beta-ca-0 beta-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0 beta-net/beta-ca beta-net/peer0'
  repair: not applicable
  revert-preset: 'effects: setting-kept; uninstalls in: alpha-net'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
lost-records:
  deploy-file: no change
  deploy-as-first: 'refused: no stored preset'
  deploy-as-last: 'refused: no stored preset'
  close: 'refused: no stored preset'
  close-as-last: 'refused: no stored preset'
  stop: 'uninstalls in: alpha-net beta-net'
  stop-as-first: 'refused: no stored preset'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-net'
  purge: 'deletes data: alpha-net beta-net data-deleted; uninstalls in: alpha-net beta-net'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: no stored preset'
  renew-all: 'refused: no stored preset'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'refused: no stored preset'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: 'refused: no stored preset'
  export-as-last: 'refused: no stored preset'
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0 beta-net/fabric-ca-server-beta-ca-0 beta-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0 beta-net/beta-ca beta-net/peer0'
  repair: not applicable
  revert-preset: no change
  drop-organization: 'refused: destructive-change; rules: forget-nodes(quorum)'
  purge-namesake: no change
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
stopped:
  deploy-file: 'applies releases in: alpha-net beta-net; effects: nodes-resume'
  deploy-as-first: 'applies releases in: alpha-net; effects: ledger-stops nodes-resume'
  deploy-as-last: 'applies releases in: beta-net; effects: ledger-stops nodes-resume'
  close: 'applies releases in: alpha-net beta-net; effects: nodes-resume'
  close-as-last: 'applies releases in: beta-net; effects: ledger-stops nodes-resume'
  stop: no change
  stop-as-first: no change
  stop-as-last: no change
  purge: 'deletes data: alpha-net beta-net data-deleted'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/beta-ca beta/peer0'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: no change
  export-as-last: no change
  restart-pod: not applicable
  rerun-job: not applicable
  retry-release: not applicable
  repair: not applicable
  revert-preset: 'applies releases in: alpha-net beta-net; effects: nodes-resume setting-kept'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(majority/goods)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 1
restored:
  deploy-file: 'applies releases in: beta-net; effects: nodes-add'
  deploy-as-first: 'effects: ledger-stops'
  deploy-as-last: 'applies releases in: beta-net; effects: nodes-add'
  close: 'applies releases in: beta-net; effects: nodes-add'
  close-as-last: 'applies releases in: beta-net; effects: nodes-add'
  stop: 'uninstalls in: alpha-net'
  stop-as-first: 'effects: ledger-stops; uninstalls in: alpha-net'
  stop-as-last: 'skips: remove-shared'
  purge: 'deletes data: alpha-net beta-net data-deleted; uninstalls in: alpha-net'
  purge-as-first: 'refused: destructive-change; rules: delete-copy(last-copy) delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0; incomplete: beta'
  copy-volumes-as-last: 'incomplete: beta'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0'
  repair: not applicable
  revert-preset: 'applies releases in: beta-net; effects: nodes-add setting-kept; uninstalls in: alpha-net'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(majority/goods)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
upgraded:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'uninstalls in: alpha-net beta-net'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-net'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-net'
  purge: 'deletes data: alpha-net beta-net data-deleted; uninstalls in: alpha-net beta-net'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/beta-ca beta/peer0'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0 beta-net/fabric-ca-server-beta-ca-0 beta-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0 beta-net/beta-ca beta-net/peer0'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(version)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
killed-run:
  deploy-file: 'applies releases in: alpha-net; effects: batch-changes'
  deploy-as-first: 'applies releases in: alpha-net; effects: batch-changes'
  deploy-as-last: 'refused: destructive-change; rules: change-part()'
  close: 'applies releases in: alpha-net; effects: batch-changes'
  close-as-last: 'refused: destructive-change; rules: change-part()'
  stop: 'uninstalls in: alpha-net beta-net'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-net'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-net'
  purge: 'deletes data: alpha-net beta-net data-deleted; uninstalls in: alpha-net beta-net'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/beta-ca beta/peer0'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0 beta-net/fabric-ca-server-beta-ca-0 beta-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0 beta-net/beta-ca beta-net/peer0'
  repair: not applicable
  revert-preset: 'uninstalls in: alpha-net'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
manual-change:
  deploy-file: 'applies releases in: alpha-net; effects: ledger-pauses nodes-restart value-overwritten'
  deploy-as-first: 'applies releases in: alpha-net; effects: ledger-pauses nodes-restart value-overwritten'
  deploy-as-last: no change
  close: 'applies releases in: alpha-net; effects: ledger-pauses nodes-restart value-overwritten'
  close-as-last: no change
  stop: 'effects: value-overwritten; uninstalls in: alpha-net beta-net'
  stop-as-first: 'effects: ledger-stops value-overwritten; skips: remove-shared; uninstalls in: alpha-net'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-net'
  purge: 'deletes data: alpha-net beta-net data-deleted; uninstalls in: alpha-net beta-net'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/beta-ca beta/peer0'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0 beta-net/fabric-ca-server-beta-ca-0 beta-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0 beta-net/beta-ca beta-net/peer0'
  repair: 'allows: trade'
  revert-preset: not applicable
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
half-founded:
  deploy-file: 'refused: destructive-change; rules: create-keys(genesis)'
  deploy-as-first: 'refused: destructive-change; rules: create-keys(genesis)'
  deploy-as-last: 'refused: destructive-change; rules: create-keys(genesis)'
  close: 'refused: destructive-change; rules: create-keys(genesis)'
  close-as-last: 'refused: destructive-change; rules: create-keys(genesis)'
  stop: 'uninstalls in: alpha-net'
  stop-as-first: 'uninstalls in: alpha-net'
  stop-as-last: 'skips: remove-shared'
  purge: 'deletes data: alpha-net data-deleted; uninstalls in: alpha-net'
  purge-as-first: 'deletes data: alpha-net data-deleted; uninstalls in: alpha-net'
  purge-as-last: 'skips: remove-shared'
  renew-all: 'refused: usage'
  renew-as-last: 'refused: usage'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0; incomplete: beta'
  copy-volumes-as-last: 'incomplete: beta'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'rejects: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0'
  repair: not applicable
  revert-preset: not applicable
  drop-organization: 'refused: destructive-change; rules: set-field(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: not applicable
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
shared-gateway:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'skips: remove-shared; uninstalls in: alpha-net beta-net'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-net'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-net'
  purge: 'deletes data: alpha-net beta-net data-deleted; skips: remove-shared; uninstalls in: alpha-net beta-net'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/beta-ca beta/peer0'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-net/fabric-ca-server-alpha-ca-0 alpha-net/fabric-orderernode-orderer1-0 alpha-net/fabric-peernode-peer0-0 beta-net/fabric-ca-server-beta-ca-0 beta-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0 beta-net/beta-ca beta-net/peer0'
  repair: not applicable
  revert-preset: 'refused: gateway-shared'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
deleted-claim:
  deploy-file: 'effects: claim-deleted'
  deploy-as-first: 'effects: claim-deleted'
  deploy-as-last: no change
  close: 'effects: claim-deleted'
  close-as-last: no change
  stop: 'refused: destructive-change; rules: stop-pod(volume/alpha-net/ca-server-db-pvc-fabric-ca-server-alpha-ca-0) stop-pod(volume/alpha-net/datadir-couchdb-fabric-peernode-peer0-0) stop-pod(volume/alpha-net/datadir-fabric-orderernode-orderer1-0) stop-pod(volume/alpha-net/datadir-fabric-peernode-peer0-0)'
  stop-as-first: 'refused: destructive-change; rules: stop-pod(volume/alpha-net/ca-server-db-pvc-fabric-ca-server-alpha-ca-0) stop-pod(volume/alpha-net/datadir-couchdb-fabric-peernode-peer0-0) stop-pod(volume/alpha-net/datadir-fabric-orderernode-orderer1-0) stop-pod(volume/alpha-net/datadir-fabric-peernode-peer0-0)'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-net'
  purge: 'deletes data: alpha-net beta-net data-deleted; uninstalls in: alpha-net beta-net'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: set-field(majority/goods)'
  renew-all: 'due: alpha/admin alpha/alpha-ca alpha/orderer1 alpha/peer0 beta/admin beta/beta-ca beta/peer0'
  renew-as-last: 'due: beta/admin beta/beta-ca beta/peer0'
  copy-volumes: 'copies: beta/beta-ca beta/peer0; incomplete: alpha'
  copy-volumes-as-last: 'copies: beta/beta-ca beta/peer0'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs beta-net/fabric-ca-server-beta-ca-0 beta-net/fabric-peernode-peer0-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-net/alpha-ca alpha-net/orderer1 alpha-net/peer0 beta-net/beta-ca beta-net/peer0'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: stop-pod(volume/alpha-net/ca-server-db-pvc-fabric-ca-server-alpha-ca-0) stop-pod(volume/alpha-net/datadir-couchdb-fabric-peernode-peer0-0) stop-pod(volume/alpha-net/datadir-fabric-orderernode-orderer1-0) stop-pod(volume/alpha-net/datadir-fabric-peernode-peer0-0)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  deploy-contract: not applicable
  exchange-bundle: exit 0 0
  restore-oldest: exit 0
