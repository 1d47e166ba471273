"""Hand-made steps for the rules that only compare steps."""

from bevel_tui.records.steps import AddressStep, DnsStep, Expected, NamespaceStep, ObjectRef, Produced, ReleaseStep


def make_release(name, namespace="alpha-net", cluster="east", *, kinds=(), has_keys=False, **fields):
    """Return a release that renders one object of each kind, with the release's name."""
    keys = Produced(ObjectRef("v1", "Secret", f"{name}-keys", namespace), private=("key",) if has_keys else ())
    defaults = {
        "id": f"{cluster}/{namespace}/{name}",
        "chart": name,
        "organization": namespace.removesuffix("-net") if namespace.endswith("-net") else None,
        "expects": tuple(Expected(ObjectRef("v1", kind, name, namespace)) for kind in kinds),
        "produces": (keys,),
    }
    return ReleaseStep(cluster=cluster, namespace=namespace, release=name, chart_version="1", **defaults | fields)


def make_namespace(name, cluster="east", **fields):
    return NamespaceStep(id=f"{cluster}/{name}", cluster=cluster, namespace=name, **fields)


def make_dns(domain, mode="external-dns", cluster="east"):
    return DnsStep(id=f"{cluster}/dns", cluster=cluster, domain=domain, mode=mode)


def make_address(namespace, *ports):
    service = ObjectRef("v1", "Service", "gateway", namespace)
    return AddressStep(id="east/address", cluster="east", service=service, ports=ports)
