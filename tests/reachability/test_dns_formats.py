"""Each format of `bevel-tui dns`, most of them against their real programs, in zones that already have an owner's records."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

from bevel_tui import api
from bevel_tui.cli import dns as command
from bevel_tui.cli.output.dns import print_changes, select_zone
from bevel_tui.reachability.dns import terraform
from bevel_tui.reachability.dns.record_formats import FORMS, render_changes
from bevel_tui.reachability.dns.zone_changes import NameContent, list_changes
from bevel_tui.reachability.dns_records import records
from bevel_tui.records.dns import DomainState
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import DnsRecord, DnsWaiting
from bevel_tui.views.deployment.run_problems import list_record_texts
from tests.reachability.dns_servers import RealDns, require_program

BALANCER = "a1b2.elb.eu-west-1.amazonaws.com"
HEAD = "$TTL 77\n@ SOA ns admin 1 7200 900 1209600 60\n@ NS ns\nns A 192.0.2.1\n"
#: east moves from an address to an alias, west changes one address, and the name west serves somebody's web site
PRESENT = {
    "*.east.corp.test": ["198.51.100.1"],
    "east.corp.test": ["198.51.100.1"],
    "*.west.corp.test": ["198.51.100.2", "203.0.113.2"],
    "west.corp.test": ["198.51.100.80"],
}
EXPECTED = {
    ("*.east.corp.test.", "CNAME", f"{BALANCER}."),
    ("east.corp.test.", "CNAME", f"{BALANCER}."),
    ("*.west.corp.test.", "A", "203.0.113.2"),
    ("*.west.corp.test.", "AAAA", "2001:db8::2"),
    ("west.corp.test.", "A", "198.51.100.80"),
}


def make_state(domain, *addresses, zone="corp.test", **content):
    wanted = records(domain, addresses, 120)
    contents = {
        record.name: NameContent(
            zone,
            tuple(DnsRecord(name=record.name, type="A", value=each, ttl=77) for each in PRESENT.get(record.name, ())),
            **content,
        )
        for record in wanted
    }
    return DomainState(cluster="c", domain=domain, mode="manual", changes=list_changes(wanted, contents))


STATES = [make_state("east.corp.test", BALANCER), make_state("west.corp.test", "203.0.113.2", "2001:db8::2")]
PARTNER = make_state("farm.partner.test", "203.0.113.3", zone="partner.test")
CHANGES = [change for state in STATES for change in state.changes]


def require(name):
    return shutil.which(name) or pytest.skip(f"{name} is not installed")


def test_the_command_line_offers_every_form():
    assert (command.FORMS, command.PROVIDERS) == (FORMS, terraform.PROVIDERS)


def test_route53_deletes_addresses_before_it_creates_an_alias_and_spares_the_web_site():
    changes = []
    for change in json.loads(render_changes(CHANGES, "route53"))["Changes"]:
        record_set = change["ResourceRecordSet"]
        values = [record["Value"] for record in record_set["ResourceRecords"]]
        changes.append((change["Action"], record_set["Name"], record_set["Type"], record_set["TTL"], values))
    assert changes == [
        # Route 53 deletes a record set only if its TTL and values are those that it has
        ("DELETE", "*.east.corp.test.", "A", 77, ["198.51.100.1"]),
        ("UPSERT", "*.east.corp.test.", "CNAME", 120, [f"{BALANCER}."]),
        ("DELETE", "east.corp.test.", "A", 77, ["198.51.100.1"]),
        ("UPSERT", "east.corp.test.", "CNAME", 120, [f"{BALANCER}."]),
        ("UPSERT", "*.west.corp.test.", "A", 120, ["203.0.113.2"]),
        ("UPSERT", "*.west.corp.test.", "AAAA", 120, ["2001:db8::2"]),
    ]


@pytest.mark.outside
def test_nsupdate_changes_each_zone_and_refuses_a_stale_update(tmp_path):
    nsupdate, servers = require_program("nsupdate"), RealDns(tmp_path)
    present = "".join(f"{name}. A {value}\n" for name, values in PRESENT.items() for value in values)
    try:
        bind = servers.bind({"corp.test": HEAD + present, "partner.test": HEAD}, zone_options="allow-update { any; };")
        text = f"server 127.0.0.1 {bind.port}\n{render_changes([*CHANGES, *PARTNER.changes], 'nsupdate')}\n"
        assert [subprocess.run([nsupdate], input=text, text=True, check=False).returncode for _ in range(2)] == [0, 2]
        names = (*PRESENT, "*.farm.partner.test")
        answers = [each for name in names for kind in ("A", "AAAA") for each in bind.ask(name, kind).answer]
    finally:
        servers.stop()
    stored = {(str(each.name), each.rdtype.name, str(value)) for each in answers for value in each}
    assert stored == {*EXPECTED, ("*.farm.partner.test.", "A", "203.0.113.3")}


@pytest.mark.outside
@pytest.mark.parametrize("domain", ["corp.test", "north.corp.test"])
def test_named_checkzone_accepts_an_alias_also_for_the_apex(tmp_path, domain):
    lines = render_changes([*make_state(domain, BALANCER).changes, *CHANGES], "zone")
    (tmp_path / "zone").write_text(f"{HEAD}{lines}\n")
    subprocess.run([require_program("named-checkzone"), "corp.test", tmp_path / "zone"], check=True)
    assert f"*.{domain}. 120 IN CNAME {BALANCER}." in lines


@pytest.mark.outside
@pytest.mark.parametrize("provider", terraform.PROVIDERS)
def test_terraform_reads_the_file_and_finds_it_formatted(provider):
    text = render_changes([*CHANGES, *PARTNER.changes], "terraform", provider) + "\n"
    argv = [shutil.which("tofu") or require("terraform"), "fmt", "-"]
    variables = {**os.environ, "CHECKPOINT_DISABLE": "1"}
    assert subprocess.run(argv, input=text, text=True, env=variables, check=True, stdout=subprocess.PIPE).stdout == text
    heads = [line for line in text.splitlines() if line.endswith("{")]
    assert len(heads) == len(set(heads))
    assert sum(head.startswith("resource") for head in heads) == 6


#: the arguments that each provider's documentation requires for a record with values
REQUIRED_ARGUMENTS = {
    ("aws", False): {"zone_id", "name", "type", "ttl", "records"},
    ("azure", False): {"resource_group_name", "zone_name", "name", "ttl", "records"},
    ("azure", True): {"private_dns_zone_id", "name", "ttl", "records"},
    ("gcp", False): {"managed_zone", "name", "type", "ttl", "rrdatas"},
    ("digitalocean", False): {"domain", "name", "type", "ttl", "value"},
}


@pytest.mark.parametrize(("provider", "is_private"), REQUIRED_ARGUMENTS)
def test_terraform_resources_have_their_providers_arguments(provider, is_private):
    changes = make_state("north.corp.test", "10.0.0.1", is_private=is_private).changes
    block = render_changes(changes, "terraform", provider).rpartition('resource "')[2]
    assert {line.split()[0] for line in block.splitlines()[1:-1]} == REQUIRED_ARGUMENTS[provider, is_private]


def list_commands(changes, form):
    return [" ".join(shlex.split(line)) for line in render_changes(changes, form).splitlines()]


def test_azure_deletes_an_address_before_it_creates_an_alias():
    place = "--resource-group $RESOURCE_GROUP --zone-name corp.test"
    assert list_commands([CHANGES[0], CHANGES[2]], "azure") == [
        f"az network dns record-set a delete {place} --name *.east --yes",
        f"az network dns record-set cname create {place} --name *.east --ttl 120",
        f"az network dns record-set cname set-record {place} --record-set-name *.east --cname {BALANCER}",
        f"az network dns record-set a remove-record {place} --record-set-name *.west --ipv4-address 198.51.100.2",
        f"az network dns record-set aaaa create {place} --name *.west --ttl 120",
        f"az network dns record-set aaaa add-record {place} --record-set-name *.west --ipv6-address 2001:db8::2",
    ]
    private = make_state("north.corp.test", "10.0.0.1", is_private=True).changes
    assert all(line.startswith("az network private-dns ") for line in list_commands(private, "azure"))


def test_gcloud_creates_updates_and_deletes():
    assert [
        line.removeprefix("gcloud dns record-sets ") for line in list_commands([CHANGES[0], CHANGES[2]], "gcp")
    ] == [
        "delete *.east.corp.test. --zone=$MANAGED_ZONE --type=A",
        f"create *.east.corp.test. --zone=$MANAGED_ZONE --type=CNAME --ttl=120 --rrdatas={BALANCER}.",
        "update *.west.corp.test. --zone=$MANAGED_ZONE --type=A --ttl=120 --rrdatas=203.0.113.2",
        "create *.west.corp.test. --zone=$MANAGED_ZONE --type=AAAA --ttl=120 --rrdatas=2001:db8::2",
    ]


def test_doctl_deletes_only_the_outdated_record():
    listing = "1 A west 198.51.100.2\n2 A *.west 203.0.113.2\n3 A *.west 198.51.100.2"
    doctl = f'doctl() {{ shift 3; if [ "$1" = list ]; then echo "{listing}"; else echo "$@"; fi; }}\n'
    calls = subprocess.run(
        ["sh", "-c", doctl + render_changes([CHANGES[2]], "digitalocean")], check=True, capture_output=True, text=True
    )
    assert calls.stdout.splitlines() == [
        "delete corp.test 3 --force",
        "create corp.test --record-type AAAA --record-name *.west --record-data 2001:db8::2 --record-ttl 120",
    ]


def test_a_form_for_one_zone_says_how_to_select_it(capsys):
    with pytest.raises(BevelError) as refusal:
        print_changes([*STATES, PARTNER], "route53", None)
    assert "--zone partner.test" in refusal.value.remedy
    print_changes(select_zone([*STATES, PARTNER], "partner.test"), "route53", None)
    assert len(json.loads(capsys.readouterr().out)["Changes"]) == 2


@pytest.mark.parametrize("form", ["nsupdate", "azure", "digitalocean", "terraform"])
def test_a_form_that_names_the_zone_does_not_guess_it(form, capsys):
    states = [make_state("east.ledger.corp.test", "203.0.113.2", zone=None)]
    with pytest.raises(BevelError) as refusal:
        print_changes(states, form, "aws")
    assert refusal.value.remedy == "Name the zone that will hold the records, as in --zone ledger.corp.test."
    assert capsys.readouterr().out == ""
    assert f"DNS records: {form} (zone unknown, assuming ledger.corp.test)" in dict(list_record_texts(states))
    for zone in ("corp.test", "ledger.corp.test"):
        print_changes(select_zone(states, zone), form, "aws")
        assert re.search(rf'[ "]{zone}\b', capsys.readouterr().out)


def test_the_user_can_name_a_zone_that_only_pods_see():
    (state,) = select_zone(STATES, "east.corp.test")
    assert [(change.name, change.zone, change.present) for change in state.changes] == [
        ("*.east.corp.test", "east.corp.test", None)
    ]


def test_no_alias_stands_beside_the_domains_mail_records():
    assert [change.name for change in make_state("north.corp.test", BALANCER, has_other_types=True).changes] == [
        "*.north.corp.test"
    ]


@pytest.mark.parametrize("form", FORMS)
def test_an_event_of_an_earlier_version_gives_every_form(form):
    event = DnsWaiting(
        step="s", cluster="c", domain="east.corp.test", records=records("east.corp.test", ["203.0.113.1"], 60)
    )
    text = api.dns_recipe(event, form)
    assert ("--provider" if form == "terraform" else "*.east") in text
