// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IQuorateRecorder256} from "./IQuorateRecorder256.sol";
import {Quorate} from "./Quorate.sol";

/// @title A recorder for your tests. ANY CALLER can set a result, so never use it with real funds.
/// @dev Calls through IQuorateRecorder work too, while the values fit 64 bits.
contract MockQuorateRecorder is IQuorateRecorder256 {
    uint256 public constant VALUE_BITS = 256;

    mapping(bytes32 key => Record) public recordOf;
    mapping(uint64 epoch => bytes32 fingerprint) public charterAt;

    uint64 private immutable _since = uint64(block.timestamp);

    constructor() {
        charterAt[1] = keccak256("mock charter");
    }

    /// @notice Records a value. As in a real recorder, an id keeps its first value.
    function setResult(string calldata clusterId, string calldata id, uint256 value) external {
        bytes32 key = Quorate.keyOf(clusterId, id);
        if (recordOf[key].set) return;
        recordOf[key] = Record(value, uint64(block.number), true);
        emit Recorded(key, value);
    }

    function recordsOf(bytes32[] calldata keys) external view returns (Record[] memory records) {
        records = new Record[](keys.length);
        for (uint256 i = 0; i < keys.length; ++i) records[i] = recordOf[keys[i]];
    }

    function inForce() external view returns (uint64 epoch, bytes32 fingerprint, uint64 since) {
        return (1, charterAt[1], _since);
    }
}
