"""The table that says who runs where: each organization with its cluster's context, name and domain.

The Names step edits it, the plain prompts ask for it row by row, and the review shows it.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.fields import Field, field


@dataclass(frozen=True, slots=True)
class NameRow:
    """One organization, or a cluster that has none. `context` is empty if another operator runs the cluster.

    Only a cluster's first row has the fields for its name and domain.
    """

    cluster_index: int
    context: str
    organization: Field | None
    cluster: Field | None
    domain: Field | None

    @property
    def fields(self) -> tuple[Field, ...]:
        return tuple(filter(None, (self.organization, self.cluster, self.domain)))


def has_domains(draft: Draft) -> bool:
    """Return whether the clusters need domains."""
    return draft.gateway != "none" and not (draft.by_address or draft.has_address_names)


def list_name_rows(draft: Draft) -> list[NameRow]:
    """Return the rows in the order of the clusters."""
    homes = [draft.find_home(index) for index in range(len(draft.organizations))]
    rows = []
    for index, name in enumerate(draft.list_names("clusters")):
        context = str(draft.clusters[index].get("context", ""))
        residents = [number for number, home in enumerate(homes) if home == index]
        organizations = [
            replace(field(("organizations", number, "name")), label="Organization") for number in residents
        ]
        cluster = replace(field(("clusters", index, "name")), label="Cluster name")
        domain = replace(field(("clusters", index, "domain")), example=f"{name.partition('-')[0]}.example.com")
        rows.append(
            NameRow(index, context, next(iter(organizations), None), cluster, domain if has_domains(draft) else None)
        )
        rows += [NameRow(index, context, organization, None, None) for organization in organizations[1:]]
    return rows
