// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {Parties} from "./Parties.sol";

/// @notice Forge makes random calls of Parties, and checks each invariant after every call.
contract GuardInvariants {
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
        require(parties.THIEF().balance <= parties.lossBound(), "forgeries took more than the guarantee allows");
        uint256 paidOut = parties.THIEF().balance + parties.TREASURY().balance;
        for (uint256 id = 0; id < parties.DEPOSITS(); ++id) {
            uint256 fromGuard = parties.recipientOf(id).balance;
            require(fromGuard + parties.paidByHand(id) <= parties.amountOf(id), "a deposit was paid twice");
            paidOut += fromGuard;
        }
        require(address(parties.guard()).balance + paidOut == parties.FUNDS(), "funds have disappeared");
        require(parties.guard().paidAndHeldCount() == parties.eventCount(), "the counter differs from the events");
    }

    /// @notice Whatever happened, a recovery pays each true deposit exactly once.
    function afterInvariant() external {
        parties.recover();
        for (uint256 id = 0; id < parties.DEPOSITS(); ++id) {
            uint256 received = parties.recipientOf(id).balance + parties.paidByHand(id);
            require(received == parties.amountOf(id), "the recovery did not pay a deposit exactly once");
        }
    }
}
