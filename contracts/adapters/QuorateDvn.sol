// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {Quorate} from "../Quorate.sol";
import {QuorateLogConsumer} from "../QuorateLogConsumer.sol";
import {MessagePath} from "./MessagePath.sol";

/// @notice The one function of LayerZero's ReceiveUln302 that a verifier calls.
interface IVerifiedPackets {
    function verify(bytes calldata header, bytes32 payloadHash, uint64 confirmations) external;
}

/// @title The half of a LayerZero verifier (DVN) that stands on the receiving chain.
/// @notice It has no guard, so t stolen keys can have it verify anything on its path. List it among
/// the application's required verifiers, beside another.
/// @dev Its `source` is a `QuorateDvnSource`. LayerZero's executor commits and delivers a
/// verified packet, and its endpoint refuses replays.
contract QuorateDvn is QuorateLogConsumer {
    /// @notice The first topic of the event that the observers follow.
    bytes32 public constant sourceEvent = keccak256("JobAssigned(bytes,bytes32,uint64)");

    uint8 private constant PACKET_VERSION = 1;
    uint256 private constant NONCE_BYTES = 8;

    /// @notice The application's ReceiveUln302.
    IVerifiedPackets public immutable receiveLibrary;
    /// @notice Observers refuse this consumer unless they wait for so many blocks, or for finalized ones.
    uint64 public immutable confirmationsMax;
    /// @notice It never changes.
    MessagePath.Path public path;

    /// @notice The receive library has this verifier's word for a packet. `key` is the KEY of its log.
    event Attested(bytes32 indexed payloadHash, bytes32 indexed key);

    /// @notice The address of the receive library has no contract.
    error NotAContract(address account);
    /// @notice The packet asks for more confirmations than the observers wait for: the source allows too many.
    error TooManyConfirmations(uint64 asked, uint64 most);

    constructor(
        address recorder_,
        string memory clusterId_,
        uint256 sourceChainId_,
        address source_,
        address receiveLibrary_,
        MessagePath.Path memory path_,
        uint64 confirmationsMax_
    ) QuorateLogConsumer(recorder_, clusterId_, sourceChainId_, source_) {
        if (receiveLibrary_.code.length == 0) revert NotAContract(receiveLibrary_);
        MessagePath.requireComplete(path_);
        receiveLibrary = IVerifiedPackets(receiveLibrary_);
        path = path_;
        confirmationsMax = confirmationsMax_;
    }

    /// @notice Verifies the packet of a recorded log at the receive library. Anyone may call it.
    /// @param attempt Any attempt whose result is the log's hash.
    function present(Quorate.Log calldata log, uint256 attempt) external {
        bytes32 key = _consume(sourceEvent, log, attempt);
        (bytes memory header, bytes32 payloadHash, uint64 asked) = abi.decode(log.data, (bytes, bytes32, uint64));
        MessagePath.requireHeader(path, header, PACKET_VERSION, NONCE_BYTES);
        if (asked > confirmationsMax) revert TooManyConfirmations(asked, confirmationsMax);
        emit Attested(payloadHash, key);
        // A log is presented only once. So it names all that the observers have waited for, in case
        // the receive configuration asks for more than the packet does.
        receiveLibrary.verify(header, payloadHash, confirmationsMax);
    }
}
