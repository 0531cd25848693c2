// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {Quorate} from "../Quorate.sol";
import {MessagePath} from "./MessagePath.sol";
import {QuorateDvn} from "./QuorateDvn.sol";

/// @title A `QuorateDvn` that can verify a packet again.
/// @notice A commit deletes a packet's verifications, so a packet that the application's owner has
/// suspended with `nilify` needs new ones. Anyone may present a recorded log any number of times.
/// @dev A repeat can't deliver a packet twice, because LayerZero's endpoint refuses replays.
contract QuorateRepeatableDvn is QuorateDvn {
    /// @notice Whether the log with this hash has been presented. `isSpent` is true after any log with its KEY.
    mapping(bytes32 logHash => bool) public isPresented;

    constructor(
        address recorder_,
        string memory clusterId_,
        uint256 sourceChainId_,
        address source_,
        address receiveLibrary_,
        MessagePath.Path memory path_,
        uint64 confirmationsMax_
    ) QuorateDvn(recorder_, clusterId_, sourceChainId_, source_, receiveLibrary_, path_, confirmationsMax_) {}

    /// @dev Accepts a spent KEY, but still requires the trustees' record of this exact log.
    function _consume(bytes32 selector, Quorate.Log memory log, uint256 attempt)
        internal
        override
        returns (bytes32 key)
    {
        if (log.topics.length == 0 || log.topics[0] != selector) revert WrongEvent(selector);
        Quorate.Route memory route = Quorate.Route(sourceChainId, source, block.chainid, address(this));
        key = Quorate.logKeyOf(route, log);
        bytes32 logHash = Quorate.logHashOf(route, log);
        if (isSpent(key)) {
            Quorate.requireResult(recorder, clusterId, Quorate.attemptIdOf(key, attempt), uint256(logHash));
        } else {
            super._consume(selector, log, attempt);
        }
        isPresented[logHash] = true;
    }
}
