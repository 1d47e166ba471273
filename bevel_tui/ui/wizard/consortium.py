"""What both wizards do for a consortium: create the user's signing keys, write the file to send, and open one.

The keys are those of `bevel-tui handoff key`. Creating one that exists returns it, so every step here can be repeated.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from bevel_tui import api
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.wizard import member_rows, shared_preset
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import SIGNING_KEY_SECRET
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.text_files import replace_file
from bevel_tui.ui.wizard.drafts import restore_answers
from bevel_tui.ui.wizard.session import Setup

#: each step of joining, and its explanation
JOINING_STEPS = (
    ("Ask the founder for the network's name and ledger.", "The founder is the company that has invited you."),
    (
        "Create your row, and send it to the founder.",
        "A row is one line of text: your request to join. This step creates a namespace and a Secret in your cluster, "
        "for your signing key.",
    ),
    ("Open the file that the founder sends back, and deploy.", "Nobody shares a kubeconfig or a private key."),
)
ROW_ADVICE = (
    "It has no secrets, but whoever replaces it can join in your name. Use a channel that you both trust, "
    "or compare the key in a call."
)
ROW_SOURCE = "The company creates its row in bevel-tui, with Join a network."
ORGANIZATION_QUESTION = "Which organization is yours?"
CONTEXT_QUESTION = "Which context has the signing key of {organization}?"
#: the proposals that depend on the survey, which would change once the key's namespace exists or the draft is reopened
_PINNED_PATHS = (
    ("name",), ("pods", "size"), ("dns", "mode"), ("organizations", 0, "name"),
    ("clusters", 0, "name"), ("clusters", 0, "domain"), ("clusters", 0, "provider"),
)  # fmt: skip


class KeyLocation(NamedTuple):
    """Where an organization's signing key is stored."""

    context: str
    namespace: str
    secret: str = SIGNING_KEY_SECRET

    def describe(self) -> str:
        return f"Secret {self.secret} in namespace {self.namespace} of context {self.context}"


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


def locate_key(network: Network, organization: Organization) -> KeyLocation:
    return KeyLocation(network.cluster(organization.cluster).context, namespace_of(network, organization))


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


def name_shared_file(network_name: str) -> Path:
    return Path(f"{network_name}-for-members.yaml")


def may_create_keys(setup: Setup, network: Network) -> bool:
    """Return whether `write_shared_file` may change the user's clusters.

    In a new network, a key may be that of the organization's earlier name or cluster.
    """
    return bool(list_keyless(network)) or (setup.draft.is_new and not setup.is_running)


def describe_sending(setup: Setup, network: Network) -> str:
    """Say what `write_shared_file` will do."""
    others = join_names(shared_preset.list_partners(network))
    text = f"{others} must deploy the same terms, so bevel-tui writes a file for you to send. It has no secrets."
    if may_create_keys(setup, network):
        locations = (locate_key(network, one).describe() for one in network.organizations if one.managed)
        text += f"\n\nFirst, it creates your signing key, unless that exists: {'; '.join(locations)}."
    return text


def describe_sent_file(network: Network, path: Path) -> str:
    """Say what to do with the file."""
    others = join_names(shared_preset.list_partners(network))
    return (
        f"Send this file to {others}, over a channel that you trust:\n\n  {path.absolute()}\n\n"
        "It has no secrets. Each member opens it with Join a network.\n\n"
        f"You can deploy now, before {others}. Your deployment does its part, and then shows whom it waits for."
    )


async def write_shared_file(setup: Setup, path: Path) -> None:
    """Create the user's missing signing keys, and write the file to send. Raise BevelError."""
    draft = setup.draft
    network = _require_network(draft)
    if may_create_keys(setup, network):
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


def load_shared_file(path: Path) -> Network:
    """Load the file that a founder has sent. Raise BevelError if it is invalid, or is any other preset."""
    network = api.load(str(path))
    if shared_preset.needs_operator(network):
        return network
    reason = "It is one operator's own copy." if network.consortium else "It has no consortium."
    raise BevelError(
        Code.USAGE,
        f"{path} is not the founder's file for the members. {reason}",
        remedy="Ask the founder for the file whose name ends in -for-members.yaml. To open a preset of your own, import it.",
    )


def find_membership(setup: Setup, network: Network) -> JoiningMember | None:
    """Return the organization whose row was made on this machine, if the network has one.

    Raise BevelError if a row was made for this network, but its key is missing. Somebody may have replaced it.
    """
    missing_row = None
    for draft_id, stored in setup.drafts.read_all().items():
        draft = Draft()
        with suppress(ValueError, LookupError, TypeError, AttributeError):  # a corrupt draft is no member's
            restore_answers(draft, stored.answers, None)
            if organization := shared_preset.find_member(network, draft):
                return JoiningMember(organization, draft.key_place[0], draft, draft_id)
            if draft.is_joining and stored.name == network.name:
                missing_row = missing_row or member_rows.make_row(draft)
    if missing_row is not None:
        raise BevelError(
            Code.SIGNING_KEY,
            f"This file does not have the signing key of {missing_row.organization} from your row.",
            remedy="Send the founder your row again, and ask for a new file. If that row is obsolete, delete its draft on "
            "the home screen.",
        )
    return None


def describe_unknown_member(network: Network) -> str:
    """Say how to go on with a file for which `find_membership` has found no row."""
    names = join_names([organization.name for organization in network.organizations])
    return (
        f"Network {network.name} consists of {names}. None of their rows was created on this machine. "
        "If you have not sent a row yet, do that first, and ask the founder for a new file."
    )


def join_network(setup: Setup, network: Network, membership: JoiningMember) -> None:
    """Start over with the user's own copy of the founder's file. Raise BevelError if that is invalid."""
    own_copy = shared_preset.make_own_copy(network, membership.organization, membership.context, membership.draft)
    setup.use_sandbox(False)
    setup.begin(own_copy)
    setup.mark_unsaved(replaces=membership.draft_id)
