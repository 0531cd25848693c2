// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {MerkleProof} from "@openzeppelin/contracts/utils/cryptography/MerkleProof.sol";
import {Quorate} from "./Quorate.sol";
import {QuorateQuestions} from "./QuorateQuestions.sol";

/// @title Lets a contract act once on each row of a list that the trustees have agreed on.
/// @notice The result of `quorate ask NAME --list FILE` is the root of OpenZeppelin's
/// StandardMerkleTree. A root binds no name, chain or contract, so build the name in your contract,
/// with its own address in it. A root binds no total either, so limit what a name may pay.
/// @dev All functions are internal, so the library needs no linking.
library QuorateLists {
    struct List {
        /// Zero until the list is pinned.
        bytes32 root;
        mapping(bytes32 key => bool) isSpent;
    }

    /// @notice The roots that a consumer has pinned, and the rows that it has acted on.
    /// @dev It leaves out the cluster, so a row stays spent when a contract moves to another cluster.
    struct Lists {
        mapping(string name => List) named;
    }

    /// @notice This name's root is pinned, and can never change.
    error AlreadyPinned(string name);

    /// @notice This name's root is not pinned yet, so none of its rows can be spent.
    error NotPinned(string name);

    /// @notice The question's result is zero, which is not the root of any list.
    error NotAList(string name);

    /// @notice The row is not the `abi.encode` of one or more columns.
    error MalformedRow(bytes row);

    /// @notice The proof does not lead from this row to the list's root. Check the row, and that the
    /// proof is from this name's list.
    error NotInList(string name, bytes row);

    /// @notice A row of this list with this key has been spent before.
    error RowAlreadySpent(string name, bytes32 key);

    /// @notice Stores the question's result as its list's root, so that no later record can replace
    /// the list while it is being spent. Reverts with `NotRecorded` if the question has no result.
    function pin(Lists storage lists, address recorder, string memory clusterId, string memory name)
        internal
        returns (bytes32 root)
    {
        List storage list = lists.named[name];
        if (list.root != 0) revert AlreadyPinned(name);
        (bool recorded, uint256 value) = QuorateQuestions.resultOf(recorder, clusterId, name);
        if (!recorded) revert Quorate.NotRecorded(name);
        if (value == 0) revert NotAList(name);
        root = bytes32(value);
        list.root = root;
    }

    /// @notice Reverts unless the row is in the pinned list and its key is unspent. Then marks the key
    /// as spent. Call it before you call another contract.
    /// @dev It takes a row and not a leaf, because a proof also leads from an inner node to the root.
    /// It spends the key and not the leaf, so a forged list that repeats a key still acts on it once.
    /// @param row The `abi.encode` of the row's columns, which have static types. The first is the key.
    function spendRow(Lists storage lists, string memory name, bytes memory row, bytes32[] memory proof) internal {
        List storage list = lists.named[name];
        if (list.root == 0) revert NotPinned(name);
        if (row.length == 0 || row.length % 32 != 0) revert MalformedRow(row);
        // The second hash has 32 bytes of input and an inner node's has 64, so no row is an inner node.
        bytes32 leaf = keccak256(bytes.concat(keccak256(row)));
        if (!MerkleProof.verify(proof, list.root, leaf)) revert NotInList(name, row);
        bytes32 key = bytes32(row);
        if (list.isSpent[key]) revert RowAlreadySpent(name, key);
        list.isSpent[key] = true;
    }

    /// @notice The pinned root, or zero.
    function rootOf(Lists storage lists, string memory name) internal view returns (bytes32) {
        return lists.named[name].root;
    }

    /// @notice Whether `spendRow` has spent a row of this list with this key.
    /// @param key The `abi.encode` of the row's first column.
    function isSpent(Lists storage lists, string memory name, bytes memory key) internal view returns (bool) {
        return lists.named[name].isSpent[bytes32(key)];
    }
}
