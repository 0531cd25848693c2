// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {Quorate} from "./Quorate.sol";

/// @title Reads a question's result, and lets a contract act on each question once.
/// @notice Build the name in your contract. A caller who can choose it can present the answer to
/// another question.
/// @dev The trustees vote on a question in attempts, whose ids are `NAME:1` to `NAME:64`. Its result is
/// the record of the lowest attempt that has one. If too many trustees are faulty, a lower attempt can
/// get a record later. So spend a result once, or store it before you spend it in parts.
///
/// All functions are internal, so the library needs no linking. It has a file of its own because
/// solc hashes every imported source into the bytecode: an addition to Quorate.sol would change each
/// guard's bytecode, and with it any CREATE2 address.
library QuorateQuestions {
    /// @notice The attempt's number is not between 1 and 64.
    error InvalidAttempt(uint256 attempt);

    uint256 internal constant ATTEMPTS_MAX = 64;

    /// @notice A question's result, from either recorder. Check `recorded`: zero is a legal value.
    /// @dev It reads the recorder once for each attempt up to the recorded one, which is almost always
    /// the first. A question without a result takes all 64 reads.
    function resultOf(address recorder, string memory clusterId, string memory name)
        internal
        view
        returns (bool recorded, uint256 value)
    {
        for (uint256 attempt = 1; attempt <= ATTEMPTS_MAX && !recorded; ++attempt) {
            (recorded, value) = resultOf(recorder, clusterId, name, attempt);
        }
    }

    /// @notice Reverts unless the question's result is `presented` and its name is unspent. Then marks
    /// the name as spent. Call it before you call another contract.
    function spendResult(
        Quorate.SpentKeys storage spent,
        address recorder,
        string memory clusterId,
        string memory name,
        uint256 presented
    ) internal {
        (bool recorded, uint256 value) = resultOf(recorder, clusterId, name);
        if (!recorded) revert Quorate.NotRecorded(name);
        if (value != presented) revert Quorate.WrongValue(name, value, presented);
        Quorate.spend(spent, _spentKeyOf(name));
    }

    /// @notice Whether `spendResult` has spent this name.
    function isSpent(Quorate.SpentKeys storage spent, string memory name) internal view returns (bool) {
        return spent.has[_spentKeyOf(name)];
    }

    /// @notice The id `NAME:ATTEMPT`, under which the recorder stores an attempt's result.
    function idOf(string memory name, uint256 attempt) internal pure returns (string memory) {
        if (attempt == 0 || attempt > ATTEMPTS_MAX) revert InvalidAttempt(attempt);
        return string.concat(name, ":", Quorate.decimalOf(attempt));
    }

    /// @notice The result of one attempt, from either recorder. Check `recorded`: zero is a legal
    /// value. An attempt without a result says nothing about the question, because the caller may
    /// have named the wrong attempt.
    function resultOf(address recorder, string memory clusterId, string memory name, uint256 attempt)
        internal
        view
        returns (bool recorded, uint256 value)
    {
        return Quorate.resultOf(recorder, clusterId, idOf(name, attempt));
    }

    /// @notice Reverts unless the attempt's result is `presented` and the name is unspent. Then marks
    /// the name as spent, for all of its attempts. Call it before you call another contract.
    function spendResult(
        Quorate.SpentKeys storage spent,
        address recorder,
        string memory clusterId,
        string memory name,
        uint256 attempt,
        uint256 presented
    ) internal {
        Quorate.requireResult(recorder, clusterId, idOf(name, attempt), presented);
        Quorate.spend(spent, _spentKeyOf(name));
    }

    /// @dev It leaves out the cluster, so a name stays spent when a contract moves to another cluster.
    function _spentKeyOf(string memory name) private pure returns (bytes32) {
        return keccak256(bytes(name));
    }
}
