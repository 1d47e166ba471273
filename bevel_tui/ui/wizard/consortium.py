"""What both wizards do for a consortium: create the user's signing keys, write the file to send, and open one.

The keys are those of `bevel-tui handoff key`. Creating one that exists returns it, so every step here can be repeated.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from bevel_tui import api
from bevel_tui.network.model import Network
from bevel_tui.network.wizard import member_rows, shared_preset
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.text_files import replace_file
from bevel_tui.ui.wizard.drafts import restore_answers
from bevel_tui.ui.wizard.session import Setup

ROW_ADVICE = "Send this row to the founder, over a channel that you both trust. It has no secrets, but it says whose signatures count."
ROW_PURPOSE = "Your row is one line of text with your organization's name, domain and public key."
ROW_SOURCE = "The company gets that line of text from bevel-tui's Join a network."
ORGANIZATION_QUESTION = "Which organization is yours?"
CONTEXT_QUESTION = "Which context has the signing key of {organization}?"
#: the proposals that depend on the survey, which would change once the key's namespace exists or the draft is reopened
_PINNED_PATHS = (
    ("name",), ("pods", "size"), ("dns", "mode"), ("organizations", 0, "name"),
    ("clusters", 0, "name"), ("clusters", 0, "domain"), ("clusters", 0, "provider"),
)  # fmt: skip


class JoiningMember(NamedTuple):
    """The user's place in a consortium, and the draft in which it made its row, if that is on this machine."""

    organization: str
    context: str
    draft: Draft | None = None
    draft_id: str = ""


def _require_network(draft: Draft) -> Network:
    validation = draft.evaluate()
    if validation.network is None:
        raise BevelError(Code.USAGE, validation.errors[0].message, remedy="Go back, and correct the answer.")
    return validation.network


async def create_member_key(setup: Setup) -> None:
    """Create a joining member's key in its cluster, so that its draft has a row. Raise BevelError."""
    draft = setup.draft
    network = _require_network(draft)
    for path in _PINNED_PATHS:
        draft.set(path, draft.get(path))
    place = member_rows.describe_key_place(draft)
    # Keys are only created for an operator who runs part of a network, so this one needs a stand-in for the others.
    own = network.organizations[0]
    others = own.model_copy(update={"name": "founder" if own.name != "founder" else "others", "managed": False})
    network = network.model_copy(update={"organizations": (own, others)})
    (key,) = await api.create_signing_keys(network, "create", setup.make_options(journal=False))
    draft.set(("organizations", 0, "signing_key"), key.public_key)
    draft.key_place = place
    setup.store_draft("row")


def list_keyless(network: Network) -> list[str]:
    """Return the user's organizations that need a signing key."""
    keyless = [one.name for one in network.organizations if one.managed and one.signing_key is None]
    return keyless if network.consortium is not None else []


def must_send_file(setup: Setup) -> bool:
    """Return whether the other companies lack a file with the current terms and the user's keys."""
    network = setup.draft.evaluate().network
    if network is None or network.consortium is None or not setup.draft.has_partners:
        return False
    return bool(list_keyless(network)) or shared_preset.describe_agreement(network) != setup.agreement


def name_shared_file(network: Network) -> Path:
    return Path(f"{network.name}-for-members.yaml")


def describe_sending(network: Network) -> str:
    """Say what `write_shared_file` will do."""
    others = join_names(shared_preset.list_partners(network))
    text = f"{others} must deploy the same terms, so bevel-tui writes a file for you to send. It has no secrets."
    if keyless := list_keyless(network):
        text += f" First, it stores a signing key for {join_names(keyless)} in your cluster. An existing key is kept."
    return text


def describe_sent_file(network: Network, path: Path) -> str:
    """Say what to do with the file."""
    others = join_names(shared_preset.list_partners(network))
    return (
        f"Send {path} to {others}, over a channel that you trust. Each member runs bevel-tui, chooses Join a network, "
        "and opens it.\n\nYou can deploy before or after them. Your deployment shows whom it waits for."
    )


async def write_shared_file(setup: Setup, path: Path) -> None:
    """Create the user's missing signing keys, and write the file to send. Raise BevelError."""
    draft = setup.draft
    network = _require_network(draft)
    # In a new network, a key may be that of the organization's earlier name or cluster.
    if list_keyless(network) or (draft.is_new and not setup.is_running):
        draft.set(("name",), network.name)
        for index, organization in enumerate(network.organizations):  # the proposals would avoid the keys' namespaces
            draft.set(("organizations", index, "name"), organization.name)
        names = [organization.name for organization in network.organizations]
        for key in await api.create_signing_keys(network, "create", setup.make_options(journal=False)):
            key_path = ("organizations", names.index(key.organization), "signing_key")
            if draft.is_new or draft.find_answer(key_path) is None:
                draft.set(key_path, key.public_key)
        setup.store_draft()
    network = _require_network(draft)
    try:
        replace_file(path, shared_preset.dump_shared(network))
    except OSError as error:
        raise BevelError(Code.USAGE, f"Cannot write {path}: {error.strerror}.", remedy="Choose another path.") from None
    setup.agreement = shared_preset.describe_agreement(network)


def list_membership_choices(setup: Setup, network: Network) -> tuple[list[str], list[str]]:
    """Return the organizations and the contexts from which a member chooses. Raise BevelError if it has no context."""
    contexts = [row.context for row in api.contexts(setup.own_kubeconfig)]
    if not contexts:
        raise BevelError(Code.KUBECONFIG, "No kubeconfig contexts were found.")
    return [organization.name for organization in network.organizations], contexts


def find_membership(setup: Setup, network: Network) -> JoiningMember | None:
    """Return the organization whose row was made on this machine, if the network has one."""
    for draft_id, stored in setup.drafts.read_all().items():
        draft = Draft()
        with suppress(ValueError, LookupError, TypeError, AttributeError):  # a corrupt draft is no member's
            restore_answers(draft, stored.answers, None)
            if organization := shared_preset.find_member(network, draft):
                return JoiningMember(organization, draft.key_place[0], draft, draft_id)
    return None


def join_network(setup: Setup, network: Network, membership: JoiningMember) -> None:
    """Start over with the user's own copy of the founder's file. Raise BevelError if that is invalid."""
    own_copy = shared_preset.make_own_copy(network, membership.organization, membership.context, membership.draft)
    setup.use_sandbox(False)
    setup.begin(own_copy)
    setup.mark_unsaved(replaces=membership.draft_id)
