"""The preset that a consortium's founder sends, and each member's own copy of it.

The file has the common terms, the keys and the exchange. It has no context, and no other setting of the founder.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bevel_tui.network.consortium.terms import list_own_fields, replace_fields
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump_tree, to_tree
from bevel_tui.network.wizard.answers import Draft

#: own fields that a member can't deploy without
_SENT_FIELDS = (
    "consortium",
    "organizations.signing_key",
    *(f"platform.chaincodes.{name}" for name in ("source", "registry", "external")),
)
_HEADER = "# The members of this network deploy this file. Run bevel-tui, choose Join a network, and open it."
#: the sections that a member has answered while making its row
_MEMBER_SECTIONS = ("dns", "pods")


def dump_shared(network: Network) -> str:
    """Return the text of the file to send."""
    private_fields = [path for path in list_own_fields(network) if path not in _SENT_FIELDS]
    return dump_tree(replace_fields(to_tree(network), {}, private_fields), _HEADER)


def describe_agreement(network: Network) -> str:
    """Return a text that changes whenever the other companies need a new file. Each has its own way to the exchange."""
    consortium = network.consortium and network.consortium.model_copy(update={"exchange": None})
    return dump_shared(network.model_copy(update={"consortium": consortium}))


def list_partners(network: Network) -> list[str]:
    """Return the organizations that other companies deploy."""
    return [organization.name for organization in network.organizations if not organization.managed]


def needs_operator(network: Network) -> bool:
    """Return whether this is a consortium's preset that says neither who deploys it nor where."""
    is_selected = bool(list_partners(network))
    return network.consortium is not None and not is_selected and not any(one.context for one in network.clusters)


def find_member(network: Network, joining: Draft) -> str | None:
    """Return the organization that has the key of a joining member's draft, if there is one."""
    key = joining.find_answer(("organizations", 0, "signing_key"))
    is_usable = joining.is_joining and key and joining.contexts
    return next((one.name for one in network.organizations if is_usable and one.signing_key == key), None)


def make_own_copy(network: Network, organization: str, context: str, joining: Draft | None = None) -> Network:
    """Return the preset for one member, with its answers from `joining`. Raise BevelError if they do not fit."""
    tree = to_tree(network)
    own: Mapping[str, Any] = {"clusters": [{}]} if joining is None else joining.document()
    settings = {key: value for key, value in own["clusters"][0].items() if key not in ("name", "domain")}
    home = next(one.cluster for one in network.organizations if one.name == organization)
    for cluster in tree["clusters"]:
        if cluster["name"] == home:
            cluster.update(settings, context=context)
    for entry in tree["organizations"]:
        entry["managed"] = entry["name"] == organization
    tree |= {name: own[name] for name in _MEMBER_SECTIONS if name in own}
    return parse(dump_tree(tree), source=f"the preset for {organization}")
