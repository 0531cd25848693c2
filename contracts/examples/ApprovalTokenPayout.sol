// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Quorate} from "../Quorate.sol";
import {QuorateApprovalGuard} from "../QuorateApprovalGuard.sol";
import {QuorateGuard} from "../QuorateGuard.sol";

/// @title Pays each deposit of TokenVault once, from its own balance of one ERC-20 token.
/// Large payments need approvals.
/// @notice Both tokens must have the same decimals. If this one takes a fee, the recipient bears it.
contract ApprovalTokenPayout is QuorateApprovalGuard {
    IERC20 public immutable token;

    constructor(Settings memory settings, uint8 approvalsRequired_, IERC20 token_)
        QuorateGuard(settings, keccak256("Deposit(address,uint256)"))
        QuorateApprovalGuard(approvalsRequired_)
    {
        token = token_;
    }

    function _paymentOf(Quorate.Log calldata log) internal view override returns (Payment memory) {
        return Payment(address(token), address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)));
    }

    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
        SafeERC20.safeTransfer(token, payment.to, payment.amount);
    }
}
