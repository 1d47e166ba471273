"""Pod scripts only use options that Alpine's BusyBox has, because most tests run them with GNU's programs."""

from __future__ import annotations

import re
from collections.abc import Iterator

from tests.docs.pages import ROOT

#: The options in getopt's notation, where a colon means that the option takes a value. [BusyBox's help texts]
OPTIONS = {
    "awk": "F:e:f:v:", "base64": "dw:", "cat": "Abentv", "chown": "HLPRcfhv", "cmp": "ln:s", "comm": "123",
    "cp": "HLPRTadfilnprst:u", "cut": "b:c:d:f:ns", "date": "IRd:r:u", "df": "B:PTahikm", "du": "HLabcd:hklmsx",
    "fold": "bsw:", "grep": "A:B:C:EFHLRce:f:hilm:noqrsvwx", "gzip": "cdfkt", "head": "c:n:qv", "id": "Ggnru",
    "ln": "Tfnsv", "mkdir": "m:p", "mktemp": "dp:qtu", "mv": "Tfint:", "nc": "nuvw:z", "od": "A:N:j:t:v",
    "paste": "d:s", "readlink": "fnv", "rm": "Rfir", "sed": "Ee:f:inr", "seq": "s:w", "sha256sum": "csw",
    "sort": "MVbcdfghik:no:rst:uz", "stat": "Lc:ft", "tail": "Fc:fn:qv", "tar": "C:OT:X:cf:hkmoptvxz", "tee": "ai",
    "timeout": "k:s:", "touch": "acd:hmr:t:", "tr": "cds", "uniq": "cdf:is:uw:z", "wc": "Lclmw", "wget": "O:P:ST:cq",
    "xargs": "0E:I:P:a:n:rs:tx",
}  # fmt: skip
#: `nc -h` is invalid, but it prints the usage, from which the probe learns whether there is a -z
ACCEPTED = {"tar --numeric-owner", "nc -h"}
_CALL = re.compile(rf"(?<![\w./$-])(?<!openssl )({'|'.join(OPTIONS)}) +([^|;&()<>#\n]*)")
#: a quoted text without commands in it
_LITERAL = re.compile(r"""(?<= )('[^'\n]*'|"[^"(\n]*")""")


def list_unknown_options(script: str) -> Iterator[str]:
    for program, arguments in _CALL.findall(_LITERAL.sub("TEXT", script.replace("\\\n", ""))):
        letters = OPTIONS[program]
        flags = re.sub(r"\w:", "", letters)
        with_value = "|".join(re.findall(r"(\w):", letters)) or "$"
        words = iter(arguments.split())
        for word in words:
            if word == "--" or (program in ("timeout", "xargs") and not word.startswith("-")):
                break
            rest = word[1:].lstrip(flags) if word.startswith("-") else ""
            if rest and re.fullmatch(with_value, rest):
                next(words, None)
            elif rest and not re.match(with_value, rest):
                yield f"{program} {word}"


def test_options_that_only_gnu_has_are_found():
    script = """x=$(grep -m 1 'a|b' -oP file | head -c -1 | base64 --decode); timeout 5 curl --fail"""
    assert list(list_unknown_options(script)) == ["grep -oP", "base64 --decode"]


def test_the_scripts_use_no_other_options():
    scripts = list((ROOT / "bevel_tui").rglob("*.sh"))
    assert scripts
    for path in scripts:
        assert set(list_unknown_options(path.read_text("utf-8"))) <= ACCEPTED, path
