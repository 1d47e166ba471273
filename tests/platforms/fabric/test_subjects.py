"""Names of companies in certificates: through the charts' YAML and scripts, and openssl."""

from __future__ import annotations

import csv
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
from cryptography import x509
from cryptography.x509.oid import NameOID

from bevel_tui.network.model import Organization
from bevel_tui.platforms.fabric.steps.organizations import ca_subject, component_subject
from bevel_tui.sandbox.ledger_certificates import make_subject

COMPANIES = (
    "Maersk A/S",
    "Cash$Home Ltd",
    "$(id) `id` $$",
    'The "Best" Company',
    r"Back\slash",
    "Smith & Sons + Co",
    "O'Neil",
    "Müller GmbH",
)


def organization(company: str) -> Organization:
    return Organization(name="acme", cluster="east", subject=f"O={company},L=55.67/12.56/København,C=DK")


def in_environment(company: str) -> str:
    """What the container has in CA_SUBJECT: the chart puts the value into YAML, the kubelet expands variables."""
    value = yaml.safe_load(f'"{ca_subject(organization(company))}/CN=ca"')
    return re.sub(r"\$\$", "$", value)


@pytest.mark.skipif(shutil.which("openssl") is None, reason="needs openssl")
@pytest.mark.parametrize("company", COMPANIES)
def test_openssl_puts_the_company_into_the_ca_certificate(company: str, tmp_path: Path) -> None:
    line = (
        'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -utf8 -subj "${CA_SUBJECT}"'
    )
    made = subprocess.run(
        ["sh", "-c", line],
        env={"CA_SUBJECT": in_environment(company), "PATH": "/usr/bin:/bin:/usr/local/bin"},
        cwd=tmp_path,
        capture_output=True,
        check=True,
        timeout=30,
    )
    name = x509.load_pem_x509_certificate(made.stdout).subject
    found = {
        key: name.get_attributes_for_oid(key)[0].value for key in (NameOID.ORGANIZATION_NAME, NameOID.LOCALITY_NAME)
    }
    assert found == {NameOID.ORGANIZATION_NAME: company, NameOID.LOCALITY_NAME: "København"}


@pytest.mark.parametrize("company", COMPANIES)
def test_the_sandbox_reads_the_ca_subject_as_openssl_does(company: str) -> None:
    assert make_subject(in_environment(company)).get_attributes_for_oid(NameOID.ORGANIZATION_NAME)[0].value == company


def test_keys_are_written_as_the_ca_knows_them() -> None:
    spelt = Organization(name="acme", cluster="east", subject="o=Acme ,c=DK")
    assert component_subject(spelt) == "O=Acme,C=DK"


@pytest.mark.parametrize("company", COMPANIES)
def test_the_enrolment_script_keeps_the_company(company: str) -> None:
    script = f'SUBJECT="{component_subject(organization(company))}"\nprintf %s "${{SUBJECT}}"'
    said = subprocess.run(["bash", "-c", script], capture_output=True, check=True, timeout=30).stdout.decode()
    assert next(csv.reader([said]))[0] == f"O={company}"
