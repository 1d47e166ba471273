"""Downloads from a server whose certificate comes from an unknown authority, as behind a proxy that inspects TLS."""

import ssl

import pytest
import trustme

from bevel_tui.clusters.helm import bevel_release, download
from bevel_tui.clusters.helm.chart_sources import ChartLocator, parse
from bevel_tui.records.errors import BevelError
from tests.clusters.helm.releases import FILES, GATHERED, make_archive, serve_release

REASON = "the TLS certificate for 127.0.0.1 was issued by an unknown authority"


@pytest.fixture
def server(monkeypatch, tmp_path):
    """The URL of a server with Bevel's release, and the file with its CA's certificate."""
    for variable in ("SSL_CERT_FILE", *download._CA_VARIABLES):
        monkeypatch.delenv(variable, raising=False)
    authority = trustme.CA()
    authority.cert_pem.write_to_path(tmp_path / "ca.pem")
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    authority.issue_cert("127.0.0.1").configure_cert(context)
    with serve_release(monkeypatch) as web:
        web.server.socket = context.wrap_socket(web.server.socket, server_side=True)
        web.pages["/own.tgz"] = make_archive(FILES)
        addresses = bevel_release.load_release().addresses
        addresses[:] = [address.replace("http:", "https:") for address in addresses]
        yield f"https://{web.host}", tmp_path / "ca.pem"


async def read_refusal(source):
    with pytest.raises(BevelError) as raised:
        await ChartLocator().find("node", "1.1.0", source)
    return raised.value


@pytest.mark.parametrize("path", [None, "/own.tgz", "/repository"])
async def test_one_reason_and_the_remedy(server, path):
    error = await read_refusal(parse(server[0] + path) if path else "public")
    (reason,) = error.details
    assert reason.endswith(REASON)
    assert error.remedy.endswith("run: export SSL_CERT_FILE=/path/to/ca.pem")


async def test_the_ca_file_of_another_tool_is_offered_and_works(server, monkeypatch):
    monkeypatch.setenv("CURL_CA_BUNDLE", str(server[1]))
    assert (await read_refusal("public")).remedy.endswith('run: export SSL_CERT_FILE="$CURL_CA_BUNDLE"')
    monkeypatch.setenv("SSL_CERT_FILE", str(server[1]))
    assert (await ChartLocator().find("node", "1.1.0", "public")).tree == GATHERED


async def test_a_file_without_the_authority_is_named(server, monkeypatch, tmp_path):
    trustme.CA().cert_pem.write_to_path(tmp_path / "other.pem")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "other.pem"))
    assert (await read_refusal("public")).remedy.endswith(f"to {tmp_path / 'other.pem'} (SSL_CERT_FILE).")
