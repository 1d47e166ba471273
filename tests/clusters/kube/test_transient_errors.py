"""Which errors are retried, against a server on loopback that stores one object."""

import json

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as LoopbackServer

from bevel_tui.clusters.helm.error_messages import classify_helm_error
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.records.objects import KubeObject

OBJECT = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "n"}, "data": {"k": "ours"}}
ETCD = (500, "etcdserver: request timed out")
WEBHOOK = (500, 'Internal error occurred: failed calling webhook "a.test": Post "https://a": context deadline exceeded')


class Store:
    def __init__(self):
        self.stored, self.methods, self.page = None, [], None
        #: for the next writes: status, message, and whether the write takes effect
        self.faults = []

    async def answer(self, request):
        self.methods.append(request.method)
        if self.page:
            return web.Response(status=self.page, text="<html><title>Sign in</title>", content_type="text/html")
        if request.method == "GET":
            return web.json_response(self.stored or {}, status=200 if self.stored else 404)
        status, message, has_effect = self.faults.pop(0) if self.faults else (200, "", True)
        if request.method == "POST" and self.stored and status == 200:
            return web.json_response({"reason": "AlreadyExists"}, status=409)
        if has_effect:
            self.stored = None if request.method == "DELETE" else await request.json()
        return web.json_response({"message": message}, status=status, headers={"Retry-After": "0"})


@pytest.fixture
async def store(tmp_path):
    store, application = Store(), web.Application()
    application.router.add_route("*", "/{path:.*}", store.answer)
    async with LoopbackServer(application) as server:
        clusters = [{"name": "c", "cluster": {"server": str(server.make_url(""))}}]
        document = {"clusters": clusters, "contexts": [{"name": "c", "context": {"cluster": "c"}}]}
        (tmp_path / "config").write_text(json.dumps(document))
        async with await KubeClient.connect("c", str(tmp_path / "config"), verify=False) as store.client:
            yield store


@pytest.mark.parametrize("fault", [ETCD, WEBHOOK, (504, "Timeout"), (502, "")])
@pytest.mark.parametrize("has_effect", [True, False])
async def test_uncertain_creation_is_read_before_it_is_repeated(store, fault, has_effect):
    store.faults = [(*fault, has_effect)]
    await store.client.create(OBJECT)
    assert store.methods == ["POST", "GET"] + ["POST"] * (not has_effect)
    assert store.stored == OBJECT


@pytest.mark.parametrize(
    "fault",
    [
        (409, 'Operation cannot be fulfilled on resourcequotas "team": the object has been modified; please apply'),
        (500, "Internal error occurred: resource quota evaluation timed out"),
        (500, "Internal error occurred: resource quota evaluates timeout"),
        (403, 'pods "a" is forbidden: status unknown for quota: team, resources: limits.cpu'),
        (500, "The create operation against configmaps could not be completed at this time, please try again."),
    ],
)
async def test_a_busy_quota_or_server_is_retried_by_us_and_for_helm(store, fault):
    store.faults = [(*fault, False)]
    await store.client.create(OBJECT)
    assert store.stored == OBJECT
    assert classify_helm_error(f"INSTALLATION FAILED: failed pre-install: {fault[1]}") == "silent"


@pytest.mark.parametrize(
    ("cause", "is_transient"),
    [
        ("write tcp 10.0.0.2:4000->10.0.0.1:443: write: no buffer space available", True),
        ("dial tcp [fd00::1]:6443: connect: host is down", True),
        ("http2: client connection force closed via ClientConn.Close", True),
        ("context deadline exceeded (Client.Timeout exceeded while awaiting headers)", True),
        ("a wording of a future version of Go", True),
        ("tls: failed to verify certificate: x509: certificate signed by unknown authority", False),
        ("remote error: tls: expired certificate", False),
        ("dial tcp: lookup api.test on 10.0.0.10:53: no such host", False),
        ("getting credentials: exec: executable aws not found", False),
        ("http: server gave HTTP response to HTTPS client", False),
        ("Proxy Authentication Required", False),
        ("context canceled", False),
    ],
)
def test_a_request_without_a_response_is_transient_unless_its_cause_is_permanent(cause, is_transient):
    failure = f'Post "https://api.test/apis?timeout=10s": {cause}'
    assert (classify_helm_error(f"UPGRADE FAILED: {failure}") == "silent") == is_transient
    from_webhook = ApiError(500, "InternalError", f'failed calling webhook "a.test": {failure}')
    assert from_webhook.is_transient == is_transient


def test_the_timeout_of_a_hook_is_not_a_lost_connection():
    assert classify_helm_error('failed pre-install: Get "https://api.test/jobs/a": context deadline exceeded') == "hook"


async def test_object_of_another_author_is_not_taken_for_ours(store):
    store.stored, store.faults = {**OBJECT, "data": {"k": "theirs"}}, [(*ETCD, False)]
    with pytest.raises(ApiError) as caught:
        await store.client.create(OBJECT)
    assert caught.value.reason == "AlreadyExists"


@pytest.mark.parametrize("has_effect", [True, False])
async def test_uncertain_removal_of_a_field_takes_effect_once(store, has_effect):
    store.stored, store.faults = {**OBJECT, "data": {"k": "ours", "old": "x"}}, [(*ETCD, has_effect)]
    await store.client.replace(OBJECT)
    assert (store.stored, store.methods.count("PUT")) == (OBJECT, 1 if has_effect else 2)


async def test_uncertain_deletion_that_took_effect_counts(store):
    store.stored, store.faults = OBJECT, [(*ETCD, True)]
    assert await store.client.delete(KubeObject(OBJECT).ref)
    assert store.methods == ["DELETE", "GET"]


async def test_uncertain_json_patch_is_not_repeated(store):
    store.faults = [(*ETCD, False)]
    with pytest.raises(ApiError):
        await store.client.patch(KubeObject(OBJECT).ref, [{"op": "add", "path": "/a/-", "value": 1}], kind="json")
    assert store.methods == ["PATCH"]


@pytest.mark.parametrize(
    "refusal",
    [
        (400, 'admission webhook "a.test" denied the request: etcdserver: request timed out'),
        (403, "exceeded quota"),
        (500, "etcdserver: mvcc: database space exceeded"),
        (500, 'failed calling webhook "a.test": x509: certificate has expired'),
    ],
)
async def test_real_refusal_fails_at_once(store, refusal):
    store.faults = [(*refusal, False)]
    with pytest.raises(ApiError) as caught:
        await store.client.create(OBJECT)
    assert (caught.value.status, store.methods.count("POST")) == (refusal[0], 1)


@pytest.mark.parametrize("status", [200, 403, 404])
async def test_login_page_is_neither_an_object_nor_its_absence(store, status, monkeypatch):
    monkeypatch.setattr("bevel_tui.clusters.kube.transport.retry_after", lambda *_: 0)
    store.page = status
    with pytest.raises(ApiError) as caught:
        await store.client.get(KubeObject(OBJECT).ref)
    assert caught.value.reason == "NotKubernetes"
    assert "Sign in" in caught.value.message and "<" not in caught.value.message
