// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IERC20Metadata} from "@openzeppelin/contracts/token/ERC20/extensions/IERC20Metadata.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Quorate} from "../Quorate.sol";
import {QuorateApprovalGuard} from "../QuorateApprovalGuard.sol";
import {QuorateGuard} from "../QuorateGuard.sol";

/// @title Pays each deposit of TokenVault once, from its own balance of one ERC-20 token.
/// Large payments need approvals.
/// @notice One whole deposited token pays one whole token. If this token has fewer decimals, the
/// payment is rounded down: the remainder stays in the vault, and is never paid or refunded.
/// If this token takes a fee, the recipient bears it.
contract ApprovalTokenPayout is QuorateApprovalGuard {
    IERC20Metadata public immutable token;
    /// @notice The decimals of the token that is deposited on the source chain.
    uint8 public immutable sourceDecimals;

    /// @dev At least one of these two is 1.
    uint256 private immutable _multiplier;
    uint256 private immutable _divisor;

    constructor(Settings memory settings, uint8 approvalsRequired_, IERC20Metadata token_, uint8 sourceDecimals_)
        QuorateGuard(settings, keccak256("Deposit(address,uint256)"))
        QuorateApprovalGuard(approvalsRequired_)
    {
        token = token_;
        sourceDecimals = sourceDecimals_;
        uint8 decimals = token_.decimals();
        _multiplier = decimals > sourceDecimals_ ? 10 ** (decimals - sourceDecimals_) : 1;
        _divisor = decimals < sourceDecimals_ ? 10 ** (sourceDecimals_ - decimals) : 1;
    }

    /// @notice The payment for a deposit, each in its token's smallest unit. It reverts on overflow.
    function payoutOf(uint256 deposited) public view returns (uint256) {
        return deposited * _multiplier / _divisor;
    }

    function _paymentOf(Quorate.Log calldata log) internal view override returns (Payment memory) {
        uint256 amount = payoutOf(abi.decode(log.data, (uint256)));
        return Payment(address(token), address(uint160(uint256(log.topics[1]))), amount);
    }

    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
        // A deposit can round down to zero, and some tokens refuse such a transfer.
        if (payment.amount > 0) SafeERC20.safeTransfer(token, payment.to, payment.amount);
    }
}
