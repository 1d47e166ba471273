// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.4;

contract Kinds {
    struct Pair { string name; int8[] numbers; }

    uint256 public start;
    event Named(string indexed name, bytes data);

    constructor(uint256 first) { require(first > 0, "too small"); start = first; }
    function echo(Pair calldata pair, bytes2 tag, bool flag) external pure returns (Pair memory same, bytes2 mark, bool yes) { return (pair, tag, flag); }
    function set(uint256 value) external { start = value; }
    function set(string calldata name) external { emit Named(name, hex"01"); }
    function add() external { start += 1; }
    function divide(uint256 by) external view returns (uint256) { return start / by; }
    function pay() external payable returns (uint256) { return msg.value; }
}
