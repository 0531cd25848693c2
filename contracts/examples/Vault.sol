// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {DelayedWithdrawal} from "../DelayedWithdrawal.sol";

/// @title The source side of the example bridge.
/// @notice The example goes one way: only the owner can take ether out, after a delay.
contract Vault is DelayedWithdrawal {
    event Deposit(address indexed to, uint256 amount);

    error NoAmount();
    error NoRecipient();

    constructor(address owner_) DelayedWithdrawal(owner_) {}

    /// @param to The recipient on the destination chain.
    function deposit(address to) external payable {
        if (msg.value == 0) revert NoAmount();
        if (to == address(0)) revert NoRecipient();
        emit Deposit(to, msg.value);
    }
}
