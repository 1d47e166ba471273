"""Select the Secrets in a namespace that the user has put there, and that deleting the namespace would destroy.

A Secret is the network's own only if something shows it. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.plan.observed.irreplaceable_objects import select_irreplaceable
from bevel_tui.plan.observed.key_evidence import list_products
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.certificates.key_origins import has_tls_key, is_supplied
from bevel_tui.records.labels import is_ours
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import NamespaceStep, Produced, Step

#: registry logins, which many clusters copy into every namespace
_PULL_SECRET_TYPES = frozenset({"kubernetes.io/dockerconfigjson", "kubernetes.io/dockercfg"})
#: the only entries of the Secrets that Jobs create although no plan lists them: Substrate's sudo key, and the
#: confirmations of Besu's rule changes
_JOB_ENTRIES = ({"sudoKeygenOutput"}, {"confirmed"})
#: Indy's Jobs keep a seed under such a name until they have stored all keys
_JOB_SUFFIX = "-unfinished"
#: the keys that the pods of Emissary and Edge Stack generate. The other gateways store none
_GATEWAY_SECRETS = frozenset({"ambassador-internal", "emissary-ingress-webhook-ca", "fallback-self-signed-cert"})


def list_supplied_secrets(running: ObservedState, namespace: NamespaceStep, steps: Sequence[Step]) -> list[KubeObject]:
    """Return the user's Secrets in a namespace of the network that `steps` deploy or have deployed."""
    releases = select_releases(steps)
    products = [product for step in releases for product in list_products(step) if product.ref.kind == "Secret"]
    planned_names = {product.ref.name for step in steps for product in list_products(step)}

    def is_from_user(secret: KubeObject) -> bool:
        if is_supplied(secret):
            return True
        if has_tls_key(secret) or is_ours(secret) or fingerprints.is_marked(secret) or secret.name in planned_names:
            return False
        if namespace.organization is None and RESTORED_FOR in secret.labels:
            return False  # a copy of the keys of an organization that the plan does not know
        if secret.text("type") in _PULL_SECRET_TYPES or set(secret.data) in _JOB_ENTRIES:
            return False
        return not secret.name.endswith(_JOB_SUFFIX) and not any(_is_like(secret, each) for each in products)

    secrets = [KubeObject(secret) for secret in running.namespace(namespace.cluster, namespace.namespace).secrets]
    # a controller, such as cert-manager, may have put the user's certificate in the place of a generated one
    names = planned_names | {secret.name for secret in select_irreplaceable(secrets, steps)}
    return [secret for secret in secrets if secret.name in names - _GATEWAY_SECRETS and is_from_user(secret)]


def _is_like(secret: KubeObject, product: Produced) -> bool:
    """Return whether a Secret has the form of a planned one, as do those of users and of nodes that have been dropped."""
    has_same_suffix = secret.name.rpartition("-")[2] == product.ref.name.rpartition("-")[2]
    entries = product.private or product.keys
    return has_same_suffix and (not entries or any(name in secret.data for name in entries))
