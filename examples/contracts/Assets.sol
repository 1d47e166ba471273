// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.4;

/// The contract of docs/applications.md.
contract Assets {
    struct Asset {
        string color;
        uint256 size;
        address owner;
    }

    mapping(string => Asset) private assets;
    uint256 public count;

    event AssetCreated(string id, address indexed owner, uint256 size);
    error NotOwner(address sender, address owner);

    function CreateAsset(string calldata id, string calldata color, uint256 size) external returns (uint256) {
        require(assets[id].owner == address(0), "the asset exists already");
        assets[id] = Asset(color, size, msg.sender);
        emit AssetCreated(id, msg.sender, size);
        return ++count;
    }

    function ReadAsset(string calldata id) external view returns (Asset memory) {
        require(assets[id].owner != address(0), "there is no such asset");
        return assets[id];
    }

    function TransferAsset(string calldata id, address to) external {
        if (assets[id].owner != msg.sender) revert NotOwner(msg.sender, assets[id].owner);
        assets[id].owner = to;
    }
}
