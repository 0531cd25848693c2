// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IQuorateRecorder256} from "./IQuorateRecorder256.sol";

/// @title Reads a cluster's results, and lets a contract act on each of them once.
/// @dev All functions are internal, so the library needs no linking. "quorate/consumer" has the
/// same encodings in TypeScript.
library Quorate {
    /// @notice Where a log is emitted, and which contract may act on it.
    struct Route {
        uint256 sourceChainId;
        address source;
        uint256 destinationChainId;
        address consumer;
    }

    /// @notice A log of the source contract.
    struct Log {
        bytes32 transactionHash;
        /// How many earlier logs of the transaction have the same address and first topic.
        uint32 ordinal;
        bytes32[] topics;
        bytes data;
    }

    /// @notice The keys that a consumer has acted on.
    struct SpentKeys {
        mapping(bytes32 key => bool) has;
    }

    error NotRecorded(string id);
    error WrongValue(string id, uint256 recorded, uint256 presented);
    error AlreadySpent(bytes32 key);

    bytes32 private constant RECORD_DOMAIN = keccak256("quorate/record/v1");
    bytes32 private constant LOG_KEY_DOMAIN = keccak256("quorate/log-key/v1");
    bytes32 private constant LOG_HASH_DOMAIN = keccak256("quorate/log-hash/v1");
    bytes16 private constant DIGITS = "0123456789abcdef";

    /// @notice The key under which the recorder stores the result of an id.
    function keyOf(string memory clusterId, string memory id) internal pure returns (bytes32) {
        return keccak256(abi.encode(RECORD_DOMAIN, clusterId, id));
    }

    /// @notice The result of an id, from either recorder. Check `recorded`: zero is a legal value.
    function resultOf(address recorder, string memory clusterId, string memory id)
        internal
        view
        returns (bool recorded, uint256 value)
    {
        bytes32[] memory keys = new bytes32[](1);
        keys[0] = keyOf(clusterId, id);
        // The ABI pads a uint64 to a word, so the wide interface decodes both recorders' answers.
        IQuorateRecorder256.Record memory record = IQuorateRecorder256(recorder).recordsOf(keys)[0];
        return (record.set, record.value);
    }

    /// @notice Reverts unless the result of an id is `presented`, such as the hash of a payload.
    function requireResult(address recorder, string memory clusterId, string memory id, uint256 presented)
        internal
        view
    {
        (bool recorded, uint256 value) = resultOf(recorder, clusterId, id);
        if (!recorded) revert NotRecorded(id);
        if (value != presented) revert WrongValue(id, value, presented);
    }

    /// @notice Marks a key as spent, or reverts if it is. Call it before you call another contract.
    function spend(SpentKeys storage spent, bytes32 key) internal {
        if (spent.has[key]) revert AlreadySpent(key);
        spent.has[key] = true;
    }

    /// @notice KEY, which names one log on one route. It leaves out the event's arguments.
    function logKeyOf(Route memory route, Log memory log) internal pure returns (bytes32) {
        return keccak256(abi.encode(LOG_KEY_DOMAIN, route, log.topics[0], log.transactionHash, log.ordinal));
    }

    /// @notice The value that trustees vote for a log. It covers the route through KEY, and no attempt.
    function logHashOf(Route memory route, Log memory log) internal pure returns (bytes32) {
        return keccak256(abi.encode(LOG_HASH_DOMAIN, logKeyOf(route, log), log.topics, log.data));
    }

    /// @notice The id `KEY:ATTEMPT`: 0x, 64 lower-case digits, a colon and a decimal number.
    function attemptIdOf(bytes32 key, uint256 attempt) internal pure returns (string memory) {
        return string.concat("0x", _hexOf(key), ":", decimalOf(attempt));
    }

    /// @notice A number as text, for ids such as "invoice-17".
    function decimalOf(uint256 number) internal pure returns (string memory) {
        uint256 length = 1;
        for (uint256 rest = number / 10; rest > 0; rest /= 10) ++length;
        bytes memory text = new bytes(length);
        while (length > 0) {
            text[--length] = DIGITS[number % 10];
            number /= 10;
        }
        return string(text);
    }

    function _hexOf(bytes32 word) private pure returns (string memory) {
        bytes memory text = new bytes(64);
        uint256 rest = uint256(word);
        unchecked {
            for (uint256 i = 64; i > 0; rest >>= 4) text[--i] = DIGITS[rest & 15];
        }
        return string(text);
    }
}
