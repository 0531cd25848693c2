// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

/// @title What a consumer reads from the recorder of a 64-bit cluster.
interface IQuorateRecorder {
    /// @dev Check `set`: zero is a legal value.
    struct Record {
        uint64 value;
        uint64 blockNumber;
        bool set;
    }

    /// @notice A key got its value. Emitted at most once per key.
    event Recorded(bytes32 indexed key, uint64 value);

    /// @notice One record per key. All fields are zero for a key without a result.
    function recordsOf(bytes32[] calldata keys) external view returns (Record[] memory records);

    /// @notice The charter in force, and since when, in seconds since the Unix epoch.
    function inForce() external view returns (uint64 epoch, bytes32 fingerprint, uint64 since);

    /// @notice The fingerprint of an epoch's charter, or zero for a future epoch.
    function charterAt(uint64 epoch) external view returns (bytes32 fingerprint);
}
