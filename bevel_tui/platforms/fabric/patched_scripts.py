"""Parts of the Fabric charts that several patches share, or that placeholder charts and simulations repeat."""

from __future__ import annotations

from bevel_tui.platforms.fabric import definitions
from bevel_tui.records.text.shell import read_script

COLLECTIONS_FILE = "/opt/pdc/collections_config.json"
SERVER_PROBE = {"tcpSocket": {"port": 9999}, "periodSeconds": 2}
#: CouchDB reads the files of this folder in alphabetical order, after the image's file that opens the port
BIND_COUCHDB_LOCALLY = r"printf '[chttpd]\\nbind_address = 127.0.0.1\\n' > /opt/couchdb/etc/local.d/zz-loopback.ini"
#: a pattern for its entry in a Service
COUCHDB_PORT = r"^  - protocol: TCP\n    name: couchdb\n(?:    .*\n)+?    \{\{- end \}\}\n"

#: logged by ``approval_check.sh`` if an approval need not be repeated
KEPT_APPROVAL_LINE = 'echo "Channel ${CHANNEL_NAME} already has the approval of ${CORE_PEER_LOCALMSPID}, skipping..."'

_ASK_ORDERER = (
    'osnadmin channel list -o "${ORDERER_URL}" --ca-file "${OSN_TLS_CA_ROOT_CERT}" '
    '--client-cert "${ADMIN_TLS_SIGN_CERT}" --client-key "${ADMIN_TLS_PRIVATE_KEY}"'
)
#: waits until an orderer answers, at most a minute
ORDERER_WAIT_LINE = f"for i in $(seq 60); do {_ASK_ORDERER} 2>&1 | grep -q 'Status: 200' && break; sleep 1; done"
ORDERER_ABSENT_LINE = (
    f"{_ASK_ORDERER} --channelID ${{CHANNEL_NAME}} 2>&1 | grep -q 'Status: 200' || "
    'ABSENT="${ABSENT} ${ORDERER_NAME}"'
)
EVERY_ORDERER_LINE = (
    '[ -z "${ABSENT}" ] || { echo "Error: these orderers are not in channel ${CHANNEL_NAME}:${ABSENT}"; exit 1; }'
)


def read_sequence_lines() -> list[str]:
    """The lines that set the sequence: that of the committed definition if it has this version, or else the next one."""
    return read_script(definitions.__file__, "ledger_sequence.sh").strip().splitlines()


def read_approval_check() -> str:
    """The lines that end a Job if the channel has its approval. They first wait until the peer has all blocks, for at least ten minutes."""
    return read_script(__file__, "approval_check.sh").strip()
