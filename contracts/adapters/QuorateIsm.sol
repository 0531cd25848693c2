// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {Quorate} from "../Quorate.sol";
import {QuorateLogConsumer} from "../QuorateLogConsumer.sol";
import {MessagePath} from "./MessagePath.sol";

/// @title A Hyperlane security module that accepts the messages which the trustees saw dispatched.
/// @notice It has no guard, so t stolen keys can have it accept anything on its path. Require it
/// beside another module, in an aggregation whose threshold needs both.
/// @dev Its `source` is the Mailbox of the origin. The Mailbox of this chain refuses replays.
contract QuorateIsm is QuorateLogConsumer {
    /// @notice Tells Hyperlane's relayers that `verify` needs no metadata.
    uint8 public constant moduleType = 6;
    /// @notice Marks a module that is told of each message in advance. Only its presence matters.
    /// @dev Hyperlane's tools guess a module's kind from its views. Without this one, `hyperlane warp apply`
    /// takes the module for a test module, and installs a new one that accepts everything. With it, that command fails.
    uint256 public constant VERIFIED_MASK_INDEX = 255;
    /// @notice The first topic of the event that the observers follow.
    bytes32 public constant sourceEvent = keccak256("Dispatch(address,uint32,bytes32,bytes)");

    uint8 private constant MESSAGE_VERSION = 3;
    uint256 private constant NONCE_BYTES = 4;

    /// @notice It never changes.
    MessagePath.Path public path;
    /// @notice Whether the message with this Hyperlane id has been presented.
    mapping(bytes32 messageId => bool) public isAttested;

    /// @notice From now on `verify` accepts this message. `key` is the KEY of its log.
    event Attested(bytes32 indexed messageId, bytes32 indexed key);

    constructor(
        address recorder_,
        string memory clusterId_,
        uint256 sourceChainId_,
        address source_,
        MessagePath.Path memory path_
    ) QuorateLogConsumer(recorder_, clusterId_, sourceChainId_, source_) {
        MessagePath.requireComplete(path_);
        path = path_;
    }

    /// @notice Attests the message of a recorded log. Anyone may call it.
    /// @param attempt Any attempt whose result is the log's hash.
    function present(Quorate.Log calldata log, uint256 attempt) external {
        bytes32 key = _consume(sourceEvent, log, attempt);
        bytes memory message = abi.decode(log.data, (bytes));
        MessagePath.requireHeader(path, message, MESSAGE_VERSION, NONCE_BYTES);
        bytes32 messageId = keccak256(message);
        isAttested[messageId] = true;
        emit Attested(messageId, key);
    }

    /// @notice Hyperlane asks this before a delivery. After a refusal its relayer can try again.
    function verify(bytes calldata, /* metadata */ bytes calldata message) external view returns (bool) {
        return isAttested[keccak256(message)];
    }
}
