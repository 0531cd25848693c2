// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

/// @title Binds an adapter to one application, in one direction.
library MessagePath {
    /// @notice The application's two contracts. The chains have the bridge's own numbers: Hyperlane's
    /// domains or LayerZero's endpoint ids.
    struct Path {
        uint32 origin;
        address sender;
        uint32 destination;
        address recipient;
    }

    /// @notice The path lacks its sender or its recipient.
    error IncompletePath();
    /// @notice The message is too short to have a header, or its version is unknown.
    error MalformedMessage();
    /// @notice The message is of another application, or travels between other chains.
    error ForeignMessage();

    /// @dev Both bridges pack a path alike: 4 bytes for a chain, and 32 for a contract.
    uint256 private constant PATH_BYTES = 72;

    function requireComplete(Path memory path) internal pure {
        if (path.sender == address(0) || path.recipient == address(0)) revert IncompletePath();
    }

    /// @notice Reverts unless a message begins with this version, then a nonce of any value, then this path.
    function requireHeader(Path memory path, bytes memory message, uint8 version, uint256 nonceBytes) internal pure {
        uint256 offset = 1 + nonceBytes;
        if (message.length < offset + PATH_BYTES || uint8(message[0]) != version) revert MalformedMessage();
        bytes32 found;
        assembly ("memory-safe") {
            found := keccak256(add(add(message, 32), offset), PATH_BYTES)
        }
        bytes memory expected =
            abi.encodePacked(path.origin, abi.encode(path.sender), path.destination, abi.encode(path.recipient));
        if (found != keccak256(expected)) revert ForeignMessage();
    }
}
