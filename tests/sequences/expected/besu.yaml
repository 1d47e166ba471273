changed-rules:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'uninstalls in: alpha-bes beta-bes'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-bes'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/validator-beta-1'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: 'refused: destructive-change'
  export-as-last: 'refused: destructive-change'
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-validator-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/validator-beta-1'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(genesis)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
lost-records:
  deploy-file: no change
  deploy-as-first: 'refused: no stored preset'
  deploy-as-last: 'refused: no stored preset'
  close: 'refused: no stored preset'
  close-as-last: 'refused: no stored preset'
  stop: 'uninstalls in: alpha-bes beta-bes'
  stop-as-first: 'refused: no stored preset'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: no stored preset'
  renew-all: 'refused: no stored preset'
  renew-as-last: no change
  copy-volumes: 'refused: no stored preset'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: 'refused: no stored preset'
  export-as-last: 'refused: no stored preset'
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-validator-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/validator-beta-1'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(genesis)'
  drop-organization: 'refused: destructive-change; rules: forget-nodes(quorum)'
  purge-namesake: no change
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
stopped:
  deploy-file: 'applies releases in: alpha-bes beta-bes; effects: nodes-resume'
  deploy-as-first: 'applies releases in: alpha-bes; effects: ledger-stops nodes-restart nodes-resume'
  deploy-as-last: 'applies releases in: beta-bes; effects: ledger-stops nodes-restart nodes-resume'
  close: 'applies releases in: alpha-bes beta-bes; effects: nodes-resume'
  close-as-last: 'applies releases in: beta-bes; effects: ledger-stops nodes-restart nodes-resume'
  stop: no change
  stop-as-first: no change
  stop-as-last: no change
  purge: 'deletes data: alpha-bes beta-bes data-deleted'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/validator-beta-1'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: 'refused: destructive-change'
  export-as-last: 'refused: destructive-change'
  restart-pod: not applicable
  rerun-job: not applicable
  retry-release: not applicable
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(genesis)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 5
  exchange-bundle: exit 1
restored:
  deploy-file: 'applies releases in: beta-bes; effects: nodes-add'
  deploy-as-first: 'effects: ledger-stops'
  deploy-as-last: 'applies releases in: beta-bes; effects: nodes-add'
  close: 'applies releases in: beta-bes; effects: nodes-add'
  close-as-last: 'applies releases in: beta-bes; effects: nodes-add'
  stop: 'uninstalls in: alpha-bes'
  stop-as-first: 'effects: voters-afterwards; uninstalls in: alpha-bes'
  stop-as-last: 'skips: remove-shared'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-copy(last-copy) delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1; incomplete: beta'
  copy-volumes-as-last: 'incomplete: beta'
  export-name: 'refused: destructive-change'
  export-as-last: 'refused: destructive-change'
  restart-pod: 'allows: Jobs; rejects: alpha-bes/besu-node-validator-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(genesis)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 4
  exchange-bundle: exit 0 0
upgraded:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'uninstalls in: alpha-bes beta-bes'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-bes'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/validator-beta-1'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-validator-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/validator-beta-1'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(version)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
killed-run:
  deploy-file: 'applies releases in: alpha-bes beta-bes; effects: ledger-pauses nodes-restart rule-changes'
  deploy-as-first: 'refused: destructive-change; rules: change-part()'
  deploy-as-last: 'refused: destructive-change; rules: change-part()'
  close: 'applies releases in: alpha-bes beta-bes; effects: ledger-pauses nodes-restart rule-changes'
  close-as-last: 'refused: destructive-change; rules: change-part()'
  stop: 'uninstalls in: alpha-bes beta-bes'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-bes'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/validator-beta-1'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: 'refused: destructive-change'
  export-as-last: 'refused: destructive-change'
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-validator-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/validator-beta-1'
  repair: not applicable
  revert-preset: 'applies releases in: alpha-bes; effects: ledger-pauses nodes-restart'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
manual-change:
  deploy-file: 'applies releases in: alpha-bes; effects: ledger-pauses nodes-restart value-overwritten'
  deploy-as-first: 'applies releases in: alpha-bes; effects: ledger-pauses nodes-restart value-overwritten'
  deploy-as-last: no change
  close: 'applies releases in: alpha-bes; effects: ledger-pauses nodes-restart value-overwritten'
  close-as-last: no change
  stop: 'effects: value-overwritten; uninstalls in: alpha-bes beta-bes'
  stop-as-first: 'effects: ledger-stops value-overwritten; skips: remove-shared; uninstalls in: alpha-bes'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/validator-beta-1'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-validator-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/validator-beta-1'
  repair: 'allows: trade'
  revert-preset: not applicable
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
half-founded:
  deploy-file: 'refused: destructive-change; rules: create-keys(genesis)'
  deploy-as-first: 'refused: destructive-change; rules: create-keys(genesis)'
  deploy-as-last: 'refused: destructive-change; rules: create-keys(genesis)'
  close: 'refused: destructive-change; rules: create-keys(genesis)'
  close-as-last: 'refused: destructive-change; rules: create-keys(genesis)'
  stop: 'uninstalls in: alpha-bes'
  stop-as-first: 'uninstalls in: alpha-bes'
  stop-as-last: 'skips: remove-shared'
  purge: 'deletes data: alpha-bes data-deleted; uninstalls in: alpha-bes'
  purge-as-first: 'deletes data: alpha-bes data-deleted; uninstalls in: alpha-bes'
  purge-as-last: 'skips: remove-shared'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'incomplete: alpha beta'
  copy-volumes-as-last: 'incomplete: beta'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs'
  rerun-job: 'allows: Jobs'
  retry-release: not applicable
  repair: not applicable
  revert-preset: not applicable
  drop-organization: 'refused: destructive-change; rules: set-field(genesis)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: not applicable
  deploy-contract: exit 5
  exchange-bundle: exit 1
shared-gateway:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'skips: remove-shared; uninstalls in: alpha-bes beta-bes'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-bes'
  stop-as-last: 'skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; skips: remove-shared; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'deletes data: beta-bes data-deleted; skips: remove-shared; uninstalls in: beta-bes'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/member-beta-1'
  copy-volumes-as-last: 'copies: beta/member-beta-1'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-member-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/member-beta-1'
  repair: not applicable
  revert-preset: 'refused: gateway-shared'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
allowlist:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'uninstalls in: alpha-bes beta-bes'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-bes'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/validator-beta-1'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-validator-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/validator-beta-1'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(access)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
token:
  deploy-file: no change
  deploy-as-first: no change
  deploy-as-last: no change
  close: no change
  close-as-last: no change
  stop: 'uninstalls in: alpha-bes beta-bes ingress-controller'
  stop-as-first: 'effects: ledger-stops; skips: remove-shared; uninstalls in: alpha-bes ingress-controller'
  stop-as-last: 'skips: remove-shared; uninstalls in: beta-bes ingress-controller'
  purge: 'deletes data: alpha-bes beta-bes data-deleted ingress-controller; effects: data-deleted; uninstalls in: alpha-bes beta-bes ingress-controller'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'deletes data: beta-bes data-deleted; skips: remove-shared; uninstalls in: beta-bes ingress-controller'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: alpha/validator-1 beta/member-beta-1'
  copy-volumes-as-last: 'copies: beta/member-beta-1'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs alpha-bes/besu-node-validator-1-0 beta-bes/besu-node-member-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/member-beta-1'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: set-field(access)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  restore-oldest: exit 0
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
deleted-claim:
  deploy-file: 'effects: claim-deleted'
  deploy-as-first: 'effects: claim-deleted'
  deploy-as-last: no change
  close: 'effects: claim-deleted'
  close-as-last: no change
  stop: 'refused: destructive-change; rules: stop-pod(volume/alpha-bes/data-besu-node-validator-1-0)'
  stop-as-first: 'refused: destructive-change; rules: stop-pod(volume/alpha-bes/data-besu-node-validator-1-0)'
  stop-as-last: 'effects: ledger-stops; skips: remove-shared; uninstalls in: beta-bes'
  purge: 'deletes data: alpha-bes beta-bes data-deleted; uninstalls in: alpha-bes beta-bes'
  purge-as-first: 'refused: destructive-change; rules: delete-keys(quorum)'
  purge-as-last: 'refused: destructive-change; rules: delete-keys(quorum)'
  renew-all: no change
  renew-as-last: no change
  copy-volumes: 'copies: beta/validator-beta-1; incomplete: alpha'
  copy-volumes-as-last: 'copies: beta/validator-beta-1'
  export-name: no change
  export-as-last: no change
  restart-pod: 'allows: Jobs beta-bes/besu-node-validator-beta-1-0'
  rerun-job: 'allows: Jobs'
  retry-release: 'allows: alpha-bes/validator-1 beta-bes/validator-beta-1'
  repair: not applicable
  revert-preset: 'refused: destructive-change; rules: stop-pod(volume/alpha-bes/data-besu-node-validator-1-0)'
  drop-organization: 'refused: destructive-change; rules: delete-data(beta) set-field(validators)'
  purge-namesake: 'refused: destructive-change; rules: use-ledger()'
  deploy-contract: exit 0 0
  exchange-bundle: exit 0 0
  restore-oldest: exit 0
