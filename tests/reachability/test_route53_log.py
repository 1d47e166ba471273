"""The log of external-dns 0.21.0 when Route 53 refuses a change."""

from bevel_tui.reachability.dns.external_dns_log import advise, find_error

REFUSAL = (
    'level=error msg="Failure in zone corp.test. when submitting change batch: operation error Route 53: '
    "ChangeResourceRecordSets, https response error StatusCode: 400, RequestID: {request}, InvalidChangeBatch: "
    "Tried to create resource record set [name='*.one.corp.test.', type='A'] but it already exists\" profile=default"
)
SUMMARY = (
    'level=error msg="Failed to do run once: soft error\\nfailed to submit all changes for the following zones: '
    '[/hostedzone/Z1] (consecutive soft errors: 1)"'
)


def test_the_cause_is_shown_instead_of_the_summary():
    first, second = (find_error([REFUSAL.format(request=request), SUMMARY]) for request in ("a-1", "b-2"))
    assert first == second and first.endswith("but it already exists")
    assert "alias" in advise(first)


def test_the_summary_is_shown_without_a_cause():
    assert find_error([SUMMARY]).endswith("[/hostedzone/Z1]")
