// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {DelayedWithdrawal} from "../DelayedWithdrawal.sol";

/// @title The source side of the example bridge, with a least deposit.
/// @notice Each deposit costs the trustees a record, and a relay a payment. Only the source can make
/// a flood of them expensive. The example goes one way: only the owner can take ether out, after a delay.
/// @dev A depositor gets the amount back on the other chain. So against a flood that sends the same
/// ether round and round, a bridge that goes both ways needs a fee as well.
contract MinimumVault is DelayedWithdrawal {
    /// @notice The least deposit, in wei.
    uint256 public immutable minimum;

    /// @notice `amount` wei are to be paid to `to` on the destination chain.
    event Deposit(address indexed to, uint256 amount);

    /// @notice The deposit is less than the vault's minimum.
    error BelowMinimum(uint256 amount, uint256 minimum);
    /// @notice A minimum of zero would allow deposits that cost nothing.
    error NoMinimum();
    /// @notice The recipient is the zero address.
    error NoRecipient();

    /// @param minimum_ Choose it well above what a record and a payment cost on the destination chain.
    constructor(address owner_, uint256 minimum_) DelayedWithdrawal(owner_) {
        if (minimum_ == 0) revert NoMinimum();
        minimum = minimum_;
    }

    /// @param to The recipient on the destination chain.
    function deposit(address to) external payable {
        if (msg.value < minimum) revert BelowMinimum(msg.value, minimum);
        if (to == address(0)) revert NoRecipient();
        emit Deposit(to, msg.value);
    }
}
