// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {LowLevelCall} from "@openzeppelin/contracts/utils/LowLevelCall.sol";
import {Quorate} from "../Quorate.sol";
import {QuorateApprovalGuard} from "../QuorateApprovalGuard.sol";
import {QuorateGuard} from "../QuorateGuard.sol";

/// @title Pays each deposit of Vault once, in ether, from its own funds. Large payments need approvals.
contract ApprovalPayout is QuorateApprovalGuard {
    error TransferFailed(address to, uint256 amount);

    constructor(Settings memory settings, uint8 approvalsRequired_)
        payable
        QuorateGuard(settings, keccak256("Deposit(address,uint256)"))
        QuorateApprovalGuard(approvalsRequired_)
    {}

    receive() external payable {}

    function _paymentOf(Quorate.Log calldata log) internal pure override returns (Payment memory) {
        return Payment(address(0), address(uint160(uint256(log.topics[1]))), abi.decode(log.data, (uint256)));
    }

    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
        // The recipient's answer is not copied: a huge one would cost the presenter gas.
        if (!LowLevelCall.callNoReturn(payment.to, payment.amount, "")) revert TransferFailed(payment.to, payment.amount);
    }
}
