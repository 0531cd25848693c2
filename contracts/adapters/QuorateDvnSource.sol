// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {MessagePath} from "./MessagePath.sol";

/// @title The half of a LayerZero verifier (DVN) that stands on the sending chain.
/// @notice It emits a log for each packet of one application, which `QuorateDvn` then verifies. It
/// takes no fee. What it refuses is not sent, so the sender keeps its money.
/// @dev It knows no cluster, so it stays when the `QuorateDvn` is replaced.
contract QuorateDvnSource {
    /// @notice What the send library says about a packet.
    struct Job {
        uint32 destination;
        bytes header;
        bytes32 payloadHash;
        uint64 confirmations;
        address sender;
    }

    uint8 private constant PACKET_VERSION = 1;
    uint256 private constant NONCE_BYTES = 8;

    /// @notice The application's SendUln302. No other caller is believed.
    address public immutable sendLibrary;
    /// @notice The most confirmations that a packet may ask for. Give the `QuorateDvn` the same.
    uint64 public immutable confirmationsMax;
    /// @notice It never changes.
    MessagePath.Path public path;

    /// @notice A packet was sent. The observers follow this event.
    event JobAssigned(bytes header, bytes32 payloadHash, uint64 confirmations);

    /// @notice The address of the send library has no contract.
    error NotAContract(address account);
    /// @notice Only the send library assigns jobs.
    error NotTheSendLibrary(address caller);
    /// @notice The application's send configuration asks for more confirmations than the observers wait for.
    error TooManyConfirmations(uint64 asked, uint64 most);
    /// @notice The packet has options for this verifier, which knows none.
    error UnsupportedOptions();

    constructor(address sendLibrary_, MessagePath.Path memory path_, uint64 confirmationsMax_) {
        if (sendLibrary_.code.length == 0) revert NotAContract(sendLibrary_);
        MessagePath.requireComplete(path_);
        sendLibrary = sendLibrary_;
        path = path_;
        confirmationsMax = confirmationsMax_;
    }

    /// @notice Zero. It reverts for a packet that would be refused, so that the quote fails already.
    function getFee(uint32 destination, uint64 confirmations, address sender, bytes calldata options)
        public
        view
        returns (uint256)
    {
        if (sender != path.sender || destination != path.destination) revert MessagePath.ForeignMessage();
        if (confirmations > confirmationsMax) revert TooManyConfirmations(confirmations, confirmationsMax);
        if (options.length > 0) revert UnsupportedOptions();
        return 0;
    }

    /// @notice The send library calls this for each packet.
    /// @dev The library books fees and sends no value. This function accepts none, since nobody could withdraw it.
    function assignJob(Job calldata job, bytes calldata options) external returns (uint256 fee) {
        if (msg.sender != sendLibrary) revert NotTheSendLibrary(msg.sender);
        fee = getFee(job.destination, job.confirmations, job.sender, options);
        MessagePath.requireHeader(path, job.header, PACKET_VERSION, NONCE_BYTES);
        emit JobAssigned(job.header, job.payloadHash, job.confirmations);
    }
}
