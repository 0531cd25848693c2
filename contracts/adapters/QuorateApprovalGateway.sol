// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.26;

import {QuorateApprovalGuard} from "../QuorateApprovalGuard.sol";
import {QuorateGuard} from "../QuorateGuard.sol";
import {QuorateGateway} from "./QuorateGateway.sol";

/// @title QuorateGateway with an approval guard: a large transfer needs the guardians' approval.
/// @dev Compile with the optimizer, for Cancun or later.
contract QuorateApprovalGateway is QuorateGateway, QuorateApprovalGuard {
    constructor(Settings memory settings, uint8 approvalsRequired_, Application memory application)
        QuorateGateway(settings, application)
        QuorateApprovalGuard(approvalsRequired_)
    {}

    // Solidity requires these overrides, because both parents inherit the functions.

    function isSpent(bytes32 key) public view override(QuorateGuard, QuorateApprovalGuard) returns (bool) {
        return super.isSpent(key);
    }

    function _beforeHoldPaid(bytes32 logHash, Payment memory payment)
        internal
        override(QuorateGuard, QuorateApprovalGuard)
    {
        super._beforeHoldPaid(logHash, payment);
    }

    function _onPaidOrHeld() internal override(QuorateGuard, QuorateApprovalGuard) {
        super._onPaidOrHeld();
    }

    function _isLogPaid(bytes32 key, bytes32 logHash)
        internal
        view
        override(QuorateGuard, QuorateApprovalGuard)
        returns (bool)
    {
        return super._isLogPaid(key, logHash);
    }

    function _deleteHoldOf(bytes32 logHash) internal override(QuorateGuard, QuorateApprovalGuard) {
        super._deleteHoldOf(logHash);
    }

    function _setGuardians(address[] memory guardians_) internal override(QuorateGuard, QuorateApprovalGuard) {
        super._setGuardians(guardians_);
    }

    function _setOwner(address owner_) internal override(QuorateGuard, QuorateApprovalGuard) {
        super._setOwner(owner_);
    }
}
