// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuard} from "@openzeppelin/contracts/utils/ReentrancyGuard.sol";
import {DelayedWithdrawal} from "../DelayedWithdrawal.sol";

/// @title The source side of the example bridge for one ERC-20 token.
/// @notice The example goes one way: only the owner can take tokens out, after a delay.
contract TokenVault is DelayedWithdrawal, ReentrancyGuard {
    IERC20 public immutable token;

    event Deposit(address indexed to, uint256 amount);

    error NoAmount();
    error NoRecipient();

    constructor(address owner_, IERC20 token_) DelayedWithdrawal(owner_) {
        token = token_;
    }

    /// @notice The event has the amount that arrived, which is less if the token takes a fee.
    /// @dev A token with hooks could otherwise nest a second deposit, which both would count.
    /// @param to The recipient on the destination chain.
    function deposit(address to, uint256 amount) external nonReentrant {
        if (to == address(0)) revert NoRecipient();
        uint256 balance = token.balanceOf(address(this));
        SafeERC20.safeTransferFrom(token, msg.sender, address(this), amount);
        uint256 arrived = token.balanceOf(address(this)) - balance;
        if (arrived == 0) revert NoAmount();
        emit Deposit(to, arrived);
    }
}
