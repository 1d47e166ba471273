"""Assigns each module that a platform names in a string to its protocol, so that mypy compares the two.

The program imports these modules lazily, and casts them. Nothing imports this file, and `test_part_modules` keeps it
complete. Each constant is named after the role of its modules in `Platform`.
"""

import bevel_tui.platforms.besu.change_rules
import bevel_tui.platforms.besu.checks
import bevel_tui.platforms.besu.explorer.partner_files
import bevel_tui.platforms.besu.history
import bevel_tui.platforms.besu.interop.adoption
import bevel_tui.platforms.besu.keys
import bevel_tui.platforms.besu.membership_chart
import bevel_tui.platforms.besu.network_changes
import bevel_tui.platforms.besu.partners.command_effects
import bevel_tui.platforms.besu.peer_lists
import bevel_tui.platforms.besu.planner
import bevel_tui.platforms.besu.rules
import bevel_tui.platforms.besu.visible_steps
import bevel_tui.platforms.corda.certificates
import bevel_tui.platforms.corda.change_rules
import bevel_tui.platforms.corda.checks
import bevel_tui.platforms.corda.explorer
import bevel_tui.platforms.corda.interop.adoption
import bevel_tui.platforms.corda.interop.network_yaml
import bevel_tui.platforms.corda.members
import bevel_tui.platforms.corda.names
import bevel_tui.platforms.corda.planner
import bevel_tui.platforms.corda.renewal
import bevel_tui.platforms.corda.rules
import bevel_tui.platforms.corda_enterprise.interop.adoption
import bevel_tui.platforms.corda_enterprise.interop.network_yaml
import bevel_tui.platforms.corda_enterprise.planner
import bevel_tui.platforms.ethereum.block_hashes
import bevel_tui.platforms.ethereum.certificates
import bevel_tui.platforms.ethereum.change_rules
import bevel_tui.platforms.ethereum.early_starts
import bevel_tui.platforms.ethereum.explorer.connection
import bevel_tui.platforms.ethereum.explorer.contracts.commands
import bevel_tui.platforms.ethereum.explorer.ledger_reader
import bevel_tui.platforms.ethereum.history
import bevel_tui.platforms.ethereum.interop.network_yaml
import bevel_tui.platforms.ethereum.member_reader
import bevel_tui.platforms.ethereum.members
import bevel_tui.platforms.ethereum.names
import bevel_tui.platforms.ethereum.renewal
import bevel_tui.platforms.ethereum.stored_chains
import bevel_tui.platforms.ethereum.validator_votes
import bevel_tui.platforms.fabric.certificates.advice
import bevel_tui.platforms.fabric.certificates.enrolment
import bevel_tui.platforms.fabric.charts.channel_update_chart
import bevel_tui.platforms.fabric.definitions.sources
import bevel_tui.platforms.fabric.explorer.connection
import bevel_tui.platforms.fabric.explorer.contract_calls
import bevel_tui.platforms.fabric.explorer.ledger_reader
import bevel_tui.platforms.fabric.explorer.tool_files
import bevel_tui.platforms.fabric.health.checks
import bevel_tui.platforms.fabric.health.orderer_trial
import bevel_tui.platforms.fabric.history
import bevel_tui.platforms.fabric.interop.adoption
import bevel_tui.platforms.fabric.interop.network_yaml
import bevel_tui.platforms.fabric.members
import bevel_tui.platforms.fabric.names
import bevel_tui.platforms.fabric.partners.command_effects
import bevel_tui.platforms.fabric.queries.block_hashes
import bevel_tui.platforms.fabric.queries.member_reader
import bevel_tui.platforms.fabric.queries.private_blocks
import bevel_tui.platforms.fabric.rules.change_rules
import bevel_tui.platforms.fabric.rules.preset_rules
import bevel_tui.platforms.fabric.steps.early_starts
import bevel_tui.platforms.fabric.steps.network_changes
import bevel_tui.platforms.fabric.steps.planner
import bevel_tui.platforms.fabric.steps.visible_steps
import bevel_tui.platforms.fabric.stored_data.stored_chains
import bevel_tui.platforms.indy.change_rules
import bevel_tui.platforms.indy.checks
import bevel_tui.platforms.indy.explorer.connection
import bevel_tui.platforms.indy.explorer.ledger_reader
import bevel_tui.platforms.indy.history
import bevel_tui.platforms.indy.interop.adoption
import bevel_tui.platforms.indy.interop.network_yaml
import bevel_tui.platforms.indy.member_reader
import bevel_tui.platforms.indy.members
import bevel_tui.platforms.indy.names
import bevel_tui.platforms.indy.network_changes
import bevel_tui.platforms.indy.planner
import bevel_tui.platforms.indy.rules
import bevel_tui.platforms.quorum.checks
import bevel_tui.platforms.quorum.interop.adoption
import bevel_tui.platforms.quorum.keys
import bevel_tui.platforms.quorum.network_changes
import bevel_tui.platforms.quorum.planner
import bevel_tui.platforms.quorum.rules
import bevel_tui.platforms.substrate.change_rules
import bevel_tui.platforms.substrate.checks
import bevel_tui.platforms.substrate.explorer.ledger_reader
import bevel_tui.platforms.substrate.interop.adoption
import bevel_tui.platforms.substrate.interop.network_yaml
import bevel_tui.platforms.substrate.member_reader
import bevel_tui.platforms.substrate.members
import bevel_tui.platforms.substrate.names
import bevel_tui.platforms.substrate.planner
import bevel_tui.platforms.substrate.rules
from bevel_tui.platforms.common.certificates.enrolment_records import EnrolmentModule
from bevel_tui.platforms.common.chain_files import StoredChains
from bevel_tui.platforms.common.definition.changes import (
    ChangeRules,
    History,
    MemberReader,
    Members,
    OrdererTrial,
    Partners,
    PeerLists,
    PeerReader,
    VisibleSteps,
)
from bevel_tui.platforms.common.definition.diagnosis import Certificates, LedgerChecks
from bevel_tui.platforms.common.definition.planner import Changes, EarlyStarts, NodeKeys, Planner, ReleasePlanner
from bevel_tui.platforms.common.definition.preset import Rules, Sources
from bevel_tui.platforms.common.definition.recovery import HashReader, PrivateDataReader
from bevel_tui.platforms.common.explorer.module_protocols import Connection, Contracts, LedgerReader, ToolFiles
from bevel_tui.platforms.common.interop.module_protocols import Adoption, InBevelYaml
from bevel_tui.platforms.common.naming import Names
from bevel_tui.platforms.common.renewal.self_signed import SelfSigning

NAMES: list[Names] = [
    bevel_tui.platforms.corda.names,
    bevel_tui.platforms.ethereum.names,
    bevel_tui.platforms.fabric.names,
    bevel_tui.platforms.indy.names,
    bevel_tui.platforms.substrate.names,
]
RULES: list[Rules] = [
    bevel_tui.platforms.besu.rules,
    bevel_tui.platforms.corda.rules,
    bevel_tui.platforms.fabric.rules.preset_rules,
    bevel_tui.platforms.indy.rules,
    bevel_tui.platforms.quorum.rules,
    bevel_tui.platforms.substrate.rules,
]
PLANNER: list[Planner] = [
    bevel_tui.platforms.besu.planner,
    bevel_tui.platforms.corda.planner,
    bevel_tui.platforms.corda_enterprise.planner,
    bevel_tui.platforms.fabric.steps.planner,
    bevel_tui.platforms.indy.planner,
    bevel_tui.platforms.quorum.planner,
    bevel_tui.platforms.substrate.planner,
]
CHANGES: list[Changes] = [
    bevel_tui.platforms.besu.network_changes,
    bevel_tui.platforms.fabric.steps.network_changes,
    bevel_tui.platforms.indy.network_changes,
    bevel_tui.platforms.quorum.network_changes,
]
CHANGE_RULES: list[ChangeRules] = [
    bevel_tui.platforms.besu.change_rules,
    bevel_tui.platforms.corda.change_rules,
    bevel_tui.platforms.ethereum.change_rules,
    bevel_tui.platforms.fabric.rules.change_rules,
    bevel_tui.platforms.indy.change_rules,
    bevel_tui.platforms.substrate.change_rules,
]
MEMBERS: list[Members] = [
    bevel_tui.platforms.corda.members,
    bevel_tui.platforms.ethereum.members,
    bevel_tui.platforms.fabric.members,
    bevel_tui.platforms.indy.members,
    bevel_tui.platforms.substrate.members,
]
MEMBER_READER: list[MemberReader] = [
    bevel_tui.platforms.ethereum.member_reader,
    bevel_tui.platforms.fabric.queries.member_reader,
    bevel_tui.platforms.indy.member_reader,
    bevel_tui.platforms.substrate.member_reader,
]
PEER_READER: list[PeerReader] = [bevel_tui.platforms.ethereum.member_reader]
HASH_READER: list[HashReader] = [
    bevel_tui.platforms.ethereum.block_hashes,
    bevel_tui.platforms.fabric.queries.block_hashes,
]
PRIVATE_DATA_READER: list[PrivateDataReader] = [bevel_tui.platforms.fabric.queries.private_blocks]
PEER_LISTS: list[PeerLists] = [bevel_tui.platforms.besu.peer_lists]
ORDERER_TRIAL: list[OrdererTrial] = [bevel_tui.platforms.fabric.health.orderer_trial]
VISIBLE_STEPS: list[VisibleSteps] = [
    bevel_tui.platforms.besu.visible_steps,
    bevel_tui.platforms.fabric.steps.visible_steps,
]
HISTORY: list[History] = [
    bevel_tui.platforms.besu.history,
    bevel_tui.platforms.ethereum.history,
    bevel_tui.platforms.fabric.history,
    bevel_tui.platforms.indy.history,
]
EARLY_STARTS: list[EarlyStarts] = [
    bevel_tui.platforms.ethereum.early_starts,
    bevel_tui.platforms.fabric.steps.early_starts,
]
KEYS: list[NodeKeys] = [bevel_tui.platforms.besu.keys, bevel_tui.platforms.quorum.keys]
CHECKS: list[LedgerChecks] = [
    bevel_tui.platforms.besu.checks,
    bevel_tui.platforms.corda.checks,
    bevel_tui.platforms.fabric.health.checks,
    bevel_tui.platforms.indy.checks,
    bevel_tui.platforms.quorum.checks,
    bevel_tui.platforms.substrate.checks,
]
CERTIFICATES: list[Certificates] = [
    bevel_tui.platforms.corda.certificates,
    bevel_tui.platforms.ethereum.certificates,
    bevel_tui.platforms.fabric.certificates.advice,
]
ENROLMENT: list[EnrolmentModule] = [bevel_tui.platforms.fabric.certificates.enrolment]
STORED_CHAINS: list[StoredChains] = [
    bevel_tui.platforms.ethereum.stored_chains,
    bevel_tui.platforms.fabric.stored_data.stored_chains,
]
SOURCES: list[Sources] = [bevel_tui.platforms.fabric.definitions.sources]
PARTNERS: list[Partners] = [
    bevel_tui.platforms.besu.partners.command_effects,
    bevel_tui.platforms.fabric.partners.command_effects,
]
CHANGE_CHARTS: list[ReleasePlanner] = [
    bevel_tui.platforms.besu.membership_chart,
    bevel_tui.platforms.ethereum.validator_votes,
    bevel_tui.platforms.fabric.charts.channel_update_chart,
]
RENEWAL: list[SelfSigning] = [bevel_tui.platforms.corda.renewal, bevel_tui.platforms.ethereum.renewal]
CONNECTION: list[Connection] = [
    bevel_tui.platforms.ethereum.explorer.connection,
    bevel_tui.platforms.fabric.explorer.connection,
    bevel_tui.platforms.indy.explorer.connection,
]
LEDGER_READER: list[LedgerReader] = [
    bevel_tui.platforms.corda.explorer,
    bevel_tui.platforms.ethereum.explorer.ledger_reader,
    bevel_tui.platforms.fabric.explorer.ledger_reader,
    bevel_tui.platforms.indy.explorer.ledger_reader,
    bevel_tui.platforms.substrate.explorer.ledger_reader,
]
CONTRACTS: list[Contracts] = [
    bevel_tui.platforms.ethereum.explorer.contracts.commands,
    bevel_tui.platforms.fabric.explorer.contract_calls,
]
TOOL_FILES: list[ToolFiles] = [
    bevel_tui.platforms.besu.explorer.partner_files,
    bevel_tui.platforms.fabric.explorer.tool_files,
]
ADOPTION: list[Adoption] = [
    bevel_tui.platforms.besu.interop.adoption,
    bevel_tui.platforms.corda.interop.adoption,
    bevel_tui.platforms.corda_enterprise.interop.adoption,
    bevel_tui.platforms.fabric.interop.adoption,
    bevel_tui.platforms.indy.interop.adoption,
    bevel_tui.platforms.quorum.interop.adoption,
    bevel_tui.platforms.substrate.interop.adoption,
]
BEVEL_YAML: list[InBevelYaml] = [
    bevel_tui.platforms.corda.interop.network_yaml,
    bevel_tui.platforms.corda_enterprise.interop.network_yaml,
    bevel_tui.platforms.ethereum.interop.network_yaml,
    bevel_tui.platforms.fabric.interop.network_yaml,
    bevel_tui.platforms.indy.interop.network_yaml,
    bevel_tui.platforms.substrate.interop.network_yaml,
]
