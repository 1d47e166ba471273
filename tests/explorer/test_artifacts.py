"""The files of compilers, and arguments as users type them."""

from __future__ import annotations

import json

import pytest

from bevel_tui.platforms.ethereum.explorer.abi import encode_arguments
from bevel_tui.platforms.ethereum.explorer.contracts.artifacts import read_artifact
from bevel_tui.records.errors import BevelError, Code

ABI = [{"type": "function", "name": "count", "inputs": [], "outputs": [{"type": "uint256"}]}]
HARDHAT = {"contractName": "Counter", "abi": ABI, "bytecode": "0x6001"}


def write_files(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())


@pytest.mark.parametrize(
    "files",
    [
        {
            "artifacts/contracts/C.sol/Counter.json": HARDHAT,
            "artifacts/contracts/C.sol/Counter.dbg.json": {"buildInfo": "x"},
        },
        {
            "out/C.sol/Counter.json": {"abi": ABI, "bytecode": {"object": "0x6001"}},
            "out/I.sol/I.json": {"abi": ABI, "bytecode": {"object": "0x"}},
        },
        {"build/Counter.abi": ABI, "build/Counter.bin": b"6001\n", "build/other.bin": b"\xff"},
        {"build/C_sol_Counter.abi": ABI, "build/C_sol_Counter.bin": b"6001"},
        {"build/combined.json": {"contracts": {"C.sol:Counter": {"abi": json.dumps(ABI), "bin": "6001"}}}},
        {
            "build/output.json": {
                "contracts": {"C.sol": {"Counter": {"abi": ABI, "evm": {"bytecode": {"object": "6001"}}}}}
            }
        },
    ],
    ids=["hardhat", "foundry", "solc", "solcjs", "combined", "standard"],
)
def test_each_compilers_output_is_read_as_file_or_folder(tmp_path, files):
    write_files(tmp_path, files)
    first = next(iter(files))
    for path in (first, first.partition("/")[0]):
        artifact = read_artifact(tmp_path / path, "")
        assert (artifact.name, artifact.code, artifact.abi) == ("counter", "6001", ABI)


def test_folder_or_option_names_and_chooses_the_contract(tmp_path):
    write_files(tmp_path, {"my_assets/out/A.json": HARDHAT, "my_assets/node_modules/B.json": HARDHAT})
    assert read_artifact(tmp_path / "my_assets", "").name == "my-assets"
    write_files(tmp_path, {"my_assets/out/B.json": {**HARDHAT, "contractName": "Token", "bytecode": "0x6002"}})
    assert read_artifact(tmp_path / "my_assets", "Token").code == "6002"
    with pytest.raises(BevelError) as refusal:
        read_artifact(tmp_path / "my_assets", "")
    assert len(refusal.value.details) == 2


TOTAL = {"type": "function", "name": "total", "inputs": [], "outputs": [{"type": "uint256"}]}


@pytest.mark.parametrize(
    "files",
    [{"IToken.json": {"abi": [TOTAL], "bytecode": "0x"}}, {"IToken.json": [TOTAL]}, {"IToken.abi": [TOTAL]}],
)
def test_an_interface_serves_only_for_an_address(tmp_path, files):
    write_files(tmp_path, files)
    assert read_artifact(tmp_path, "token", needs_code=False).abi == [TOTAL]
    with pytest.raises(BevelError) as refusal:
        read_artifact(tmp_path, "token")
    assert "--address" in refusal.value.remedy


def test_library_keeps_the_functions_that_users_can_call(tmp_path):
    with_enum = {**TOTAL, "name": "half", "inputs": [{"type": "Maths.Mode"}]}
    write_files(tmp_path, {"Maths.json": {"abi": [with_enum, TOTAL], "bytecode": "0x00"}})
    assert read_artifact(tmp_path, "maths").abi == [TOTAL]


def test_remix_form_and_its_copy_are_one_contract(tmp_path):
    remix = {"abi": [TOTAL], "data": {"bytecode": {"object": "6001"}}}
    write_files(tmp_path, {"Shop.json": remix, "all.json": {"contracts": {"a:Shop": {"abi": [TOTAL], "bin": "6001"}}}})
    assert read_artifact(tmp_path, "shop").code == "6001"


@pytest.mark.parametrize(
    "content",
    [
        b"contract C {}",
        b"\xff\xfe\x00",
        [1],
        {"abi": 3, "bytecode": 4},
        {**HARDHAT, "bytecode": "0x60__$abc$__"},
        {**HARDHAT, "bytecode": "0x6"},
        {**HARDHAT, "abi": [7]},
        {**HARDHAT, "abi": [{"inputs": []}]},
        {**HARDHAT, "abi": [{"name": "f", "inputs": [{"type": "uint7"}]}]},
        {**HARDHAT, "abi": [{"name": "f", "inputs": [{"type": "?"}]}]},
        {**HARDHAT, "contractName": "__"},
    ],
)
def test_unusable_file_is_a_usage_error(tmp_path, content):
    write_files(tmp_path, {"C.json": content})
    with pytest.raises(BevelError) as refusal:
        read_artifact(tmp_path / "C.json", "")
    assert refusal.value.code is Code.USAGE


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("uint8", "256"),
        ("uint256", "-1"),
        ("uint256", "1.5"),
        ("bool", "yes"),
        ("bytes2", "0x01"),
        ("bytes", "0x1"),
        ("address", "0x12"),
        ("address", "0xF39Fd6e51aad88F6F4ce6aB8827279cffFb92266"),
        ("string", "\udcff"),
        ("uint8[]", "1,2"),
        ("uint8[]", "[true]"),
        ("uint8[2]", "[1]"),
    ],
)
def test_argument_that_does_not_fit_is_refused(kind, text):
    with pytest.raises(ValueError, match="argument 1"):
        encode_arguments({"inputs": [{"type": kind}]}, [text])


def test_arguments_are_encoded_as_in_the_specification():
    """The example `baz(69, true)`."""
    encoded = encode_arguments({"inputs": [{"type": "uint32"}, {"type": "bool"}]}, ["069", "true"])
    assert encoded.hex() == f"{0x45:064x}{1:064x}"
