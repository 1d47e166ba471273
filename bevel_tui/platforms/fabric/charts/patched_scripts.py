"""Script and template fragments that are shared between chart patches, placeholder charts and simulations."""

from __future__ import annotations

from bevel_tui.platforms.fabric import definitions
from bevel_tui.text.shell import read_script

COLLECTIONS_FILE = "/opt/pdc/collections_config.json"
SERVER_PROBE = {"tcpSocket": {"port": 9999}, "periodSeconds": 2}
#: CouchDB reads this folder in alphabetical order, so this file overrides the one in the image that opens the port
BIND_COUCHDB_LOCALLY = r"printf '[chttpd]\\nbind_address = 127.0.0.1\\n' > /opt/couchdb/etc/local.d/zz-loopback.ini"
#: matches CouchDB's port entry in a Service template
COUCHDB_PORT = r"^  - protocol: TCP\n    name: couchdb\n(?:    .*\n)+?    \{\{- end \}\}\n"

#: logged by ``approval_check.sh`` when the approval already exists
APPROVAL_EXISTS_LINE = 'echo "Channel ${CHANNEL_NAME} already has the approval of ${CORE_PEER_LOCALMSPID}, skipping..."'
#: logged by the Job of an organization that approves a chaincode without running it
APPROVAL_ONLY_LINE = 'echo "${CORE_PEER_LOCALMSPID} approves ${CHAINCODE_NAME} without installing it."'

_LIST_CHANNELS = (
    'osnadmin channel list -o "${ORDERER_URL}" --ca-file "${OSN_TLS_CA_ROOT_CERT}" '
    '--client-cert "${ADMIN_TLS_SIGN_CERT}" --client-key "${ADMIN_TLS_PRIVATE_KEY}"'
)
#: waits up to a minute for an orderer to respond
ORDERER_WAIT_LINE = f"for i in $(seq 60); do {_LIST_CHANNELS} 2>&1 | grep -q 'Status: 200' && break; sleep 1; done"
ORDERER_ABSENT_LINE = (
    f"{_LIST_CHANNELS} --channelID ${{CHANNEL_NAME}} 2>&1 | grep -q 'Status: 200' || "
    'ABSENT="${ABSENT} ${ORDERER_NAME}"'
)
EVERY_ORDERER_LINE = (
    '[ -z "${ABSENT}" ] || { echo "Error: these orderers are not in channel ${CHANNEL_NAME}:${ABSENT}"; exit 1; }'
)


def read_join_script() -> str:
    """Return the script that joins an organization's orderers to a channel."""
    return read_script(__file__, "join_orderers.sh").strip()


def read_sequence_lines() -> list[str]:
    """Return the script lines that choose the sequence number.

    They reuse the committed definition's number if it equals theirs, and take the next number otherwise.
    """
    return read_script(definitions.__file__, "ledger_sequence.sh").strip().splitlines()


def read_endorser_lines() -> list[str]:
    """Return the script lines that reduce a Job's endorsers to those whose peer endorses the command in ``TRIAL``."""
    return read_script(definitions.__file__, "select_endorsers.sh").strip().splitlines()


def read_approval_check() -> str:
    """Return the script lines that exit the Job early if the channel already has the organization's approval.

    They first wait for the peer to catch up on all blocks, and allow at least ten minutes for that.
    """
    return read_script(__file__, "approval_check.sh").strip()
