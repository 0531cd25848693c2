// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.25;

import {Parties} from "./Parties.sol";

/// @notice Forge makes random calls of Parties, and checks each invariant after every call.
contract PayoutInvariants {
    Parties private parties;

    function setUp() external {
        parties = new Parties();
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(parties);
    }

    /// @dev One function checks all of them, because Forge runs a separate campaign for each function.
    function invariant_moneyIsSafe() external view {
        for (uint256 period = 0; period < parties.PERIODS(); ++period) {
            Parties.Books memory books = parties.booksOf(period);
            require(!books.paidARowTwice, "a row was paid twice");
            require(books.wentOut <= books.cameIn, "a name paid more than its budget");
            require(!books.paidEarly, "a row was paid before the delay had passed");
            require(!books.paidAfterCancelling, "a cancelled name paid a row");
            require(!books.paidAnotherList, "a name paid a list other than the one that it opened");
            require(!books.changedItsRoot, "a pinned root has changed");
        }
    }

    /// @notice Whatever happened, the owner recovers all that was not claimed.
    function afterInvariant() external {
        parties.windUp();
        for (uint256 period = 0; period < parties.PERIODS(); ++period) {
            Parties.Books memory books = parties.booksOf(period);
            require(books.wentOut <= books.cameIn, "a name paid more than its budget");
            require(books.wentOut == books.cameIn, "funds are locked for ever");
        }
    }
}
