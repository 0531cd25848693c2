// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

// Payout contracts with a basic guard, as earlier releases have deployed them. The theft demo and
// the tests use them. Do not copy them: a basic guard pays a forgery unless it is paused in time.

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {Quorate} from "contracts/Quorate.sol";
import {QuorateGuard} from "contracts/QuorateGuard.sol";

/// @title Payout with a guard. It pays each deposit of Vault once, in ether, from its own funds.
contract GuardedPayout is QuorateGuard {
    error TransferFailed(address to, uint256 amount);

    constructor(Settings memory settings) payable QuorateGuard(settings, keccak256("Deposit(address,uint256)")) {}

    receive() external payable {}

    function _paymentOf(Quorate.Log calldata log) internal pure override returns (Payment memory) {
        return Payment(address(0), address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)));
    }

    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
        // The recipient's answer is not copied: a huge one would cost the presenter gas.
        if (!LowLevelCall.callNoReturn(payment.to, payment.amount, "")) revert TransferFailed(payment.to, payment.amount);
    }
}

/// @title Pays each deposit of TokenVault once, from its own balance of one ERC-20 token.
/// @notice Both tokens must have the same decimals. If this one takes a fee, the recipient bears it.
contract GuardedTokenPayout is QuorateGuard {
    IERC20 public immutable token;

    constructor(Settings memory settings, IERC20 token_) QuorateGuard(settings, keccak256("Deposit(address,uint256)")) {
        token = token_;
    }

    function _paymentOf(Quorate.Log calldata log) internal view override returns (Payment memory) {
        return Payment(address(token), address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)));
    }

    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
        SafeERC20.safeTransfer(token, payment.to, payment.amount);
    }
}
