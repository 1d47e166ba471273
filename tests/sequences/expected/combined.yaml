besu:away:
  deploy: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(beta)'
  deploy-as-first: no change
  restart-nodes: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  roll-back: not applicable
  roll-back-and-forget: not applicable
  stop: 'refused: cluster-unreachable'
  stop-as-first: 'effects: ledger-stops; uninstalls in: alpha-bes ingress-controller'
besu:away+orphaned:
  deploy: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  deploy-as-first: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  restart-nodes: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  roll-back: not applicable
  roll-back-and-forget: not applicable
  stop: 'refused: cluster-unreachable'
  stop-as-first: 'effects: ledger-stops; uninstalls in: alpha-bes ingress-controller'
besu:held:
  deploy: 'applies releases in: alpha-bes beta-bes gamma-bes; effects: nodes-add voters-afterwards'
  deploy-as-first: 'refused: destructive-change; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'applies releases in: alpha-bes beta-bes gamma-bes ingress-controller; effects: gateway-changes nodes-add nodes-restart voters-afterwards'
  roll-back: 'deletes data: data-deleted gamma-bes ingress-controller; effects: data-deleted; uninstalls in: gamma-bes ingress-controller'
  roll-back-and-forget: no change
  stop: 'uninstalls in: alpha-bes beta-bes gamma-bes ingress-controller'
  stop-as-first: 'refused: destructive-change; rules: set-field(no-resume); causes: no-resume(north) no-resume(west)'
besu:held+away:
  deploy: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  deploy-as-first: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  roll-back: 'refused: cluster-unreachable'
  roll-back-and-forget: no change
  stop: 'refused: cluster-unreachable'
  stop-as-first: 'refused: destructive-change; rules: set-field(no-resume); causes: no-resume(north) no-resume(west)'
besu:held+orphaned:
  deploy: 'applies releases in: alpha-bes beta-bes gamma-bes; effects: nodes-add nodes-restart voters-afterwards'
  deploy-as-first: 'refused: destructive-change; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'applies releases in: alpha-bes beta-bes gamma-bes ingress-controller; effects: gateway-changes nodes-add nodes-restart voters-afterwards'
  roll-back: 'applies releases in: alpha-bes; deletes data: data-deleted gamma-bes ingress-controller; effects: data-deleted nodes-restart; uninstalls in: gamma-bes ingress-controller'
  roll-back-and-forget: 'applies releases in: alpha-bes; effects: nodes-restart'
  stop: 'uninstalls in: alpha-bes beta-bes gamma-bes ingress-controller'
  stop-as-first: 'refused: destructive-change; rules: set-field(no-resume); causes: no-resume(north) no-resume(west)'
besu:held+stopped+away:
  deploy: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  deploy-as-first: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  roll-back: 'refused: cluster-unreachable'
  roll-back-and-forget: 'applies releases in: alpha-bes beta-bes ingress-controller; effects: nodes-resume'
  stop: 'refused: cluster-unreachable'
  stop-as-first: no change
besu:orphaned:
  deploy: 'applies releases in: alpha-bes; effects: nodes-restart'
  deploy-as-first: 'applies releases in: alpha-bes; effects: nodes-restart'
  restart-nodes: 'applies releases in: alpha-bes beta-bes ingress-controller; effects: gateway-changes nodes-restart'
  roll-back: not applicable
  roll-back-and-forget: not applicable
  stop: 'uninstalls in: alpha-bes beta-bes ingress-controller'
  stop-as-first: 'effects: ledger-stops; uninstalls in: alpha-bes ingress-controller'
fabric:away:
  deploy: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(beta)'
  deploy-as-first: no change
  restart-nodes: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  roll-back: not applicable
  roll-back-and-forget: not applicable
  stop: 'refused: cluster-unreachable'
  stop-as-first: 'effects: ledger-stops; uninstalls in: alpha-net ingress-controller'
fabric:away+orphaned:
  deploy: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  deploy-as-first: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  restart-nodes: 'refused: destructive-change; rules: set-field(ledger-pause); causes: restart-breaks-quorum()'
  roll-back: not applicable
  roll-back-and-forget: not applicable
  stop: 'refused: cluster-unreachable'
  stop-as-first: 'effects: ledger-stops; uninstalls in: alpha-net ingress-controller'
fabric:held:
  deploy: 'applies releases in: alpha-net beta-net gamma-net; effects: consenter-joins corrections ledger-pauses member-joins nodes-add nodes-restart orderers-changed ordering-signers voters-afterwards'
  deploy-as-first: 'refused: destructive-change; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'applies releases in: alpha-net beta-net gamma-net ingress-controller; effects: consenter-joins corrections gateway-changes ledger-pauses member-joins nodes-add nodes-restart orderers-changed ordering-signers voters-afterwards'
  roll-back: 'deletes data: data-deleted gamma-net ingress-controller; effects: data-deleted; uninstalls in: gamma-net ingress-controller'
  roll-back-and-forget: no change
  stop: 'uninstalls in: alpha-net beta-net gamma-net ingress-controller'
  stop-as-first: 'refused: destructive-change; rules: set-field(no-resume); causes: no-resume(north) no-resume(west)'
fabric:held+away:
  deploy: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  deploy-as-first: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  roll-back: 'refused: cluster-unreachable'
  roll-back-and-forget: no change
  stop: 'refused: cluster-unreachable'
  stop-as-first: 'refused: destructive-change; rules: set-field(no-resume); causes: no-resume(north) no-resume(west)'
fabric:held+orphaned:
  deploy: 'applies releases in: alpha-net beta-net gamma-net; effects: consenter-joins corrections ledger-pauses member-joins nodes-add nodes-restart orderers-changed ordering-signers voters-afterwards'
  deploy-as-first: 'refused: destructive-change; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'applies releases in: alpha-net beta-net gamma-net ingress-controller; effects: consenter-joins corrections gateway-changes ledger-pauses member-joins nodes-add nodes-restart orderers-changed ordering-signers voters-afterwards'
  roll-back: 'applies releases in: alpha-net; deletes data: data-deleted gamma-net ingress-controller; effects: data-deleted ledger-pauses nodes-restart; uninstalls in: gamma-net ingress-controller'
  roll-back-and-forget: 'applies releases in: alpha-net; effects: ledger-pauses nodes-restart'
  stop: 'uninstalls in: alpha-net beta-net gamma-net ingress-controller'
  stop-as-first: 'refused: destructive-change; rules: set-field(no-resume); causes: no-resume(north) no-resume(west)'
fabric:held+stopped+away:
  deploy: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  deploy-as-first: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(beta) organization-needed(gamma)'
  restart-nodes: 'refused: cluster-unreachable; rules: change-part(); causes: organization-needed(gamma)'
  roll-back: 'refused: cluster-unreachable'
  roll-back-and-forget: 'applies releases in: alpha-net beta-net ingress-controller; effects: nodes-resume'
  stop: 'refused: cluster-unreachable'
  stop-as-first: no change
fabric:orphaned:
  deploy: 'applies releases in: alpha-net; effects: ledger-pauses nodes-restart'
  deploy-as-first: 'applies releases in: alpha-net; effects: ledger-pauses nodes-restart'
  restart-nodes: 'applies releases in: alpha-net beta-net ingress-controller; effects: gateway-changes ledger-pauses nodes-restart'
  roll-back: not applicable
  roll-back-and-forget: not applicable
  stop: 'uninstalls in: alpha-net beta-net ingress-controller'
  stop-as-first: 'effects: ledger-stops; uninstalls in: alpha-net ingress-controller'
