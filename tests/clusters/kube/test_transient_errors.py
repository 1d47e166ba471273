"""Transient API errors are retried, and permanent errors are not.

A write that fails with a server error may still have taken effect, so the client reads the object before it retries.
"""

import json

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as LoopbackServer

from bevel_tui.clusters.helm.error_messages import classify_helm_error
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.records.objects import KubeObject

#: how `classify_helm_error` labels an error after which a retry can help
TRANSIENT = "silent"
OBJECT = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "n"}, "data": {"k": "ours"}}
ETCD_TIMEOUT = (500, "etcdserver: request timed out")
WEBHOOK_TIMEOUT = (
    500,
    'Internal error occurred: failed calling webhook "a.test": Post "https://a": context deadline exceeded',
)


class SingleObjectServer:
    """An API server that stores one object, records the request methods and fails on demand."""

    def __init__(self):
        self.stored, self.methods, self.login_page_status = None, [], None
        self._faults = []

    def fail_next_write(self, error, *, has_effect):
        """Respond with `error`, a status and a message. With `has_effect`, the write is applied nevertheless."""
        self._faults.append((*error, has_effect))

    async def respond(self, request):
        self.methods.append(request.method)
        if self.login_page_status:
            return web.Response(
                status=self.login_page_status, text="<html><title>Sign in</title>", content_type="text/html"
            )
        if request.method == "GET":
            return web.json_response(self.stored or {}, status=200 if self.stored else 404)
        status, message, has_effect = self._faults.pop(0) if self._faults else (200, "", True)
        if request.method == "POST" and self.stored and status == 200:
            return web.json_response({"reason": "AlreadyExists"}, status=409)
        if has_effect:
            self.stored = None if request.method == "DELETE" else await request.json()
        return web.json_response({"message": message}, status=status, headers={"Retry-After": "0"})


@pytest.fixture
async def api_server(tmp_path):
    api_server, application = SingleObjectServer(), web.Application()
    application.router.add_route("*", "/{path:.*}", api_server.respond)
    async with LoopbackServer(application) as server:
        clusters = [{"name": "c", "cluster": {"server": str(server.make_url(""))}}]
        document = {"clusters": clusters, "contexts": [{"name": "c", "context": {"cluster": "c"}}]}
        (tmp_path / "config").write_text(json.dumps(document))
        async with await KubeClient.connect("c", str(tmp_path / "config"), verify=False) as api_server.client:
            yield api_server


@pytest.mark.parametrize(
    "fault",
    [
        pytest.param(ETCD_TIMEOUT, id="etcd-timeout"),
        pytest.param(WEBHOOK_TIMEOUT, id="webhook-timeout"),
        pytest.param((504, "Timeout"), id="504"),
        pytest.param((502, ""), id="502"),
    ],
)
@pytest.mark.parametrize("has_effect", [True, False], ids=["took-effect", "had-no-effect"])
async def test_failed_create_is_retried_only_if_the_object_is_missing(api_server, fault, has_effect):
    api_server.fail_next_write(fault, has_effect=has_effect)
    await api_server.client.create(OBJECT)
    assert api_server.methods == (["POST", "GET"] if has_effect else ["POST", "GET", "POST"])
    assert api_server.stored == OBJECT


BUSY_SERVER_ERRORS = [
    pytest.param(
        (409, 'Operation cannot be fulfilled on resourcequotas "team": the object has been modified; please apply'),
        id="quota-conflict",
    ),
    pytest.param((500, "Internal error occurred: resource quota evaluation timed out"), id="quota-timed-out"),
    pytest.param((500, "Internal error occurred: resource quota evaluates timeout"), id="quota-evaluates-timeout"),
    pytest.param(
        (403, 'pods "a" is forbidden: status unknown for quota: team, resources: limits.cpu'), id="quota-status-unknown"
    ),
    pytest.param(
        (500, "The create operation against configmaps could not be completed at this time, please try again."),
        id="server-busy",
    ),
]


@pytest.mark.parametrize("fault", BUSY_SERVER_ERRORS)
async def test_create_is_retried_when_the_server_is_busy(api_server, fault):
    api_server.fail_next_write(fault, has_effect=False)
    await api_server.client.create(OBJECT)
    assert api_server.stored == OBJECT


@pytest.mark.parametrize("fault", BUSY_SERVER_ERRORS)
def test_helm_error_from_a_busy_server_is_transient(fault):
    _, message = fault
    assert classify_helm_error(f"INSTALLATION FAILED: failed pre-install: {message}") == TRANSIENT


#: why a Go program got no response to a request, and whether a retry can help
CONNECTION_ERRORS = [
    pytest.param("write tcp 10.0.0.2:4000->10.0.0.1:443: write: no buffer space available", True, id="no-buffer-space"),
    pytest.param("dial tcp [fd00::1]:6443: connect: host is down", True, id="host-down"),
    pytest.param("http2: client connection force closed via ClientConn.Close", True, id="connection-closed"),
    pytest.param(
        "context deadline exceeded (Client.Timeout exceeded while awaiting headers)", True, id="client-timeout"
    ),
    pytest.param("a wording of a future version of Go", True, id="unknown-message"),
    pytest.param(
        "tls: failed to verify certificate: x509: certificate signed by unknown authority",
        False,
        id="unknown-authority",
    ),
    pytest.param("remote error: tls: expired certificate", False, id="expired-certificate"),
    pytest.param("dial tcp: lookup api.test on 10.0.0.10:53: no such host", False, id="unknown-host"),
    pytest.param("getting credentials: exec: executable aws not found", False, id="missing-credential-plugin"),
    pytest.param("http: server gave HTTP response to HTTPS client", False, id="plain-http"),
    pytest.param("Proxy Authentication Required", False, id="proxy-authentication"),
    pytest.param("context canceled", False, id="canceled"),
]
FAILED_REQUEST = 'Post "https://api.test/apis?timeout=10s"'


@pytest.mark.parametrize(("cause", "is_transient"), CONNECTION_ERRORS)
def test_helm_connection_error_is_transient_unless_its_cause_is_permanent(cause, is_transient):
    assert (classify_helm_error(f"UPGRADE FAILED: {FAILED_REQUEST}: {cause}") == TRANSIENT) == is_transient


@pytest.mark.parametrize(("cause", "is_transient"), CONNECTION_ERRORS)
def test_webhook_connection_error_is_transient_unless_its_cause_is_permanent(cause, is_transient):
    error = ApiError(500, "InternalError", f'failed calling webhook "a.test": {FAILED_REQUEST}: {cause}')
    assert error.is_transient == is_transient


def test_helm_hook_timeout_is_not_a_connection_error():
    assert classify_helm_error('failed pre-install: Get "https://api.test/jobs/a": context deadline exceeded') == "hook"


async def test_failed_create_raises_already_exists_if_a_different_object_is_there(api_server):
    api_server.stored = {**OBJECT, "data": {"k": "theirs"}}
    api_server.fail_next_write(ETCD_TIMEOUT, has_effect=False)
    with pytest.raises(ApiError) as caught:
        await api_server.client.create(OBJECT)
    assert caught.value.reason == "AlreadyExists"


@pytest.mark.parametrize("has_effect", [True, False], ids=["took-effect", "had-no-effect"])
async def test_failed_replace_is_retried_only_if_it_had_no_effect(api_server, has_effect):
    api_server.stored = {**OBJECT, "data": {"k": "ours", "old": "x"}}
    api_server.fail_next_write(ETCD_TIMEOUT, has_effect=has_effect)
    await api_server.client.replace(OBJECT)
    assert (api_server.stored, api_server.methods.count("PUT")) == (OBJECT, 1 if has_effect else 2)


async def test_failed_delete_succeeds_if_the_object_is_gone(api_server):
    api_server.stored = OBJECT
    api_server.fail_next_write(ETCD_TIMEOUT, has_effect=True)
    assert await api_server.client.delete(KubeObject(OBJECT).ref)
    assert api_server.methods == ["DELETE", "GET"]


async def test_failed_json_patch_is_not_retried(api_server):
    api_server.fail_next_write(ETCD_TIMEOUT, has_effect=False)
    with pytest.raises(ApiError):
        await api_server.client.patch(KubeObject(OBJECT).ref, [{"op": "add", "path": "/a/-", "value": 1}], kind="json")
    assert api_server.methods == ["PATCH"]


@pytest.mark.parametrize(
    "refusal",
    [
        pytest.param(
            (400, 'admission webhook "a.test" denied the request: etcdserver: request timed out'), id="webhook-denial"
        ),
        pytest.param((403, "exceeded quota"), id="quota-exceeded"),
        pytest.param((500, "etcdserver: mvcc: database space exceeded"), id="etcd-full"),
        pytest.param(
            (500, 'failed calling webhook "a.test": x509: certificate has expired'), id="expired-webhook-certificate"
        ),
    ],
)
async def test_permanent_error_is_not_retried(api_server, refusal):
    api_server.fail_next_write(refusal, has_effect=False)
    with pytest.raises(ApiError) as caught:
        await api_server.client.create(OBJECT)
    assert (caught.value.status, api_server.methods.count("POST")) == (refusal[0], 1)


@pytest.mark.parametrize("status", [200, 403, 404])
async def test_html_login_page_raises_a_not_kubernetes_error(api_server, status, monkeypatch):
    monkeypatch.setattr("bevel_tui.clusters.kube.transport.retry_after", lambda *_: 0)
    api_server.login_page_status = status
    with pytest.raises(ApiError) as caught:
        await api_server.client.get(KubeObject(OBJECT).ref)
    assert caught.value.reason == "NotKubernetes"
    assert "Sign in" in caught.value.message and "<" not in caught.value.message
