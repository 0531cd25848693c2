// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IQuorateRecorder256} from "./IQuorateRecorder256.sol";
import {Quorate} from "./Quorate.sol";

/// @title The base of a contract that acts once on each log that `quorate observe` reports.
abstract contract QuorateLogConsumer {
    address public immutable recorder;
    uint256 public immutable sourceChainId;
    address public immutable source;
    string public clusterId;

    Quorate.SpentKeys private _spent;

    error NotA256BitRecorder(address recorder);
    error WrongEvent(bytes32 expected);

    constructor(address recorder_, string memory clusterId_, uint256 sourceChainId_, address source_) {
        // Any other address could never hold a hash, which would lock this contract's funds.
        (bool ok, bytes memory answer) = recorder_.staticcall(abi.encodeCall(IQuorateRecorder256.VALUE_BITS, ()));
        if (!ok || uint256(bytes32(answer)) != 256) revert NotA256BitRecorder(recorder_);
        recorder = recorder_;
        clusterId = clusterId_;
        sourceChainId = sourceChainId_;
        source = source_;
    }

    /// @notice Whether this contract has acted on the log with this KEY.
    function isSpent(bytes32 key) public view returns (bool) {
        return _spent.has[key];
    }

    /// @notice Verifies that the trustees recorded this log for this contract, and spends its KEY.
    /// @dev KEY is spent and not the id, so two recorded attempts of one log have one effect.
    /// @param selector The first topic of the event that the caller is about to decode.
    /// @param attempt Any attempt that has a result.
    function _consume(bytes32 selector, Quorate.Log memory log, uint256 attempt)
        internal
        virtual
        returns (bytes32 key)
    {
        if (log.topics.length == 0 || log.topics[0] != selector) revert WrongEvent(selector);
        Quorate.Route memory route = Quorate.Route(sourceChainId, source, block.chainid, address(this));
        key = Quorate.logKeyOf(route, log);
        Quorate.spend(_spent, key);
        uint256 hash = uint256(Quorate.logHashOf(route, log));
        Quorate.requireResult(recorder, clusterId, Quorate.attemptIdOf(key, attempt), hash);
    }
}
