// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Quorate} from "./Quorate.sol";
import {QuorateGuard} from "./QuorateGuard.sol";

/// @title An extension of QuorateGuard that fails closed: a large payment needs the guardians' approval.
/// @notice A hold is paid after its delay if `approvalsRequired` guardians have approved it, or else
/// if it fits the available allowance. While the owner is honest and fewer than that many guardians
/// are stolen or deceived, forgeries take at most capacity * (1 + window / refillSeconds) of an asset,
/// even if no watch runs. The window lasts from the first forged payment until the guard is paused.
/// @dev Call both constructors, and implement `_paymentOf` and `_pay`. Compile with the optimizer.
abstract contract QuorateApprovalGuard is QuorateGuard {
    /// @dev Bit i of `bitmap` is set if guardian i has approved. Both fields share one storage slot.
    struct Approvals {
        uint8 count;
        uint248 bitmap;
    }

    /// @notice Each guardian needs one bit in a hold's approvals.
    uint256 public constant GUARDIANS_MAX = 248;

    /// @notice How many guardians must approve a hold. Choose more than the cluster's threshold,
    /// because a thief who takes that many trustees' machines has their guardian keys too.
    uint8 public approvalsRequired;
    /// @notice The number of `Paid` and `Held` events so far. A reader that found fewer has missed some.
    uint64 public paidAndHeldCount;
    uint32 private _guardianChanges;

    /// @notice The hash of the log that a KEY was settled for, or zero. No move clears it.
    mapping(bytes32 key => bytes32 logHash) public settledHashOf;

    /// @dev Zero for an account that is not a guardian.
    mapping(address account => uint248) private _bitOf;
    mapping(uint256 epoch => mapping(bytes32 logHash => Approvals)) private _approvals;

    /// @notice A guardian confirmed that the source chain has the log of this hold.
    event Approved(bytes32 indexed logHash, address indexed guardian);
    /// @notice The number of approvals that a hold needs was set. It applies to open holds too.
    event ApprovalsRequiredSet(uint8 approvalsRequired);
    /// @notice The owner moved funds out of the guard.
    event Withdrawn(address indexed asset, address indexed to, uint256 amount);
    /// @notice The owner took over the payment of a deposit. The guard will never pay this KEY.
    event Settled(bytes32 indexed key, bytes32 indexed transactionHash, uint32 ordinal, bytes32 logHash);

    /// @notice The hold has matured, but it lacks approvals and exceeds the available allowance.
    /// It stays open. Present the log again when more guardians have approved it.
    error MissingApprovals(uint256 approvals, uint256 required);
    /// @notice One account cannot be both the owner and a guardian, because the owner must not approve.
    error OwnerIsGuardian(address account);

    constructor(uint8 approvalsRequired_) {
        _setApprovalsRequired(approvalsRequired_);
    }

    // Anyone

    /// @notice The guardians that have approved a hold. It is empty if the log is not held.
    function approversOf(bytes32 logHash) external view returns (address[] memory approvers) {
        Approvals memory approvals = _approvals[_approvalEpoch()][logHash];
        address[] memory all = _currentGuardians();
        approvers = new address[](approvals.count);
        uint256 found = 0;
        for (uint256 i = 0; i < all.length; ++i) {
            if (approvals.bitmap & (1 << i) != 0) approvers[found++] = all[i];
        }
    }

    /// @notice Whether a log with this KEY has been paid or settled.
    function isSpent(bytes32 key) public view virtual override returns (bool) {
        return super.isSpent(key) || settledHashOf[key] != 0;
    }

    // A guardian

    /// @notice Approves holds. It works during a pause, and for a guardian that has used its pause.
    /// @dev It skips a log that is not held or that the caller has approved, so a stale entry does
    /// not fail the batch.
    function approveHolds(bytes32[] calldata logHashes) external {
        uint248 bit = _bitOf[msg.sender];
        if (bit == 0) revert NotAGuardian(msg.sender);
        for (uint256 i = 0; i < logHashes.length; ++i) {
            Approvals storage approvals = _approvals[_approvalEpoch()][logHashes[i]];
            if (!_isHeld(logHashes[i]) || approvals.bitmap & bit != 0) continue;
            approvals.bitmap |= bit;
            ++approvals.count;
            emit Approved(logHashes[i], msg.sender);
        }
    }

    // The owner, after an announcement and the delay

    /// @notice Needs no announcement unless the number gets lower.
    function setApprovalsRequired(uint8 approvalsRequired_) external onlyOwner {
        if (approvalsRequired_ < approvalsRequired) _useAnnouncement();
        _setApprovalsRequired(approvalsRequired_);
    }

    /// @notice Moves funds out of the guard, also during a pause. It does not use the allowance.
    /// @param asset An ERC-20 token's address, or zero for the chain's own coin.
    function withdraw(address asset, address to, uint256 amount) external onlyOwner nonReentrant {
        _useAnnouncement();
        if (to == address(0)) revert InvalidSetting("to");
        emit Withdrawn(asset, to, amount);
        if (asset == address(0)) Address.sendValue(payable(to), amount);
        else SafeERC20.safeTransfer(IERC20(asset), to, amount);
    }

    /// @notice Marks a deposit as paid outside the bridge, and deletes its hold. Pay the recipient
    /// only once this transaction is final: until then, the guard may still pay the deposit.
    /// @dev The log need not be recorded, and a forged payment may have spent its KEY.
    function settle(Quorate.Log calldata log) external onlyOwner {
        _useAnnouncement();
        (bytes32 key, bytes32 logHash) = _identify(log);
        if (paidHashOf[key] == logHash || settledHashOf[key] != 0) revert Quorate.AlreadySpent(key);
        settledHashOf[key] = logHash;
        if (_isHeld(logHash)) {
            _deleteHoldOf(logHash);
            emit HoldCancelled(logHash);
        }
        emit Settled(key, log.transactionHash, log.ordinal, logHash);
    }

    // The hooks of QuorateGuard

    /// @dev An approved hold leaves the allowance to other payments.
    function _beforeHoldPaid(bytes32 logHash, Payment memory payment) internal virtual override {
        super._beforeHoldPaid(logHash, payment);
        uint8 count = _approvals[_approvalEpoch()][logHash].count;
        if (count >= approvalsRequired) return;
        if (!_takeAllowance(payment)) revert MissingApprovals(count, approvalsRequired);
    }

    function _onPaidOrHeld() internal virtual override {
        super._onPaidOrHeld();
        ++paidAndHeldCount;
    }

    function _isLogPaid(bytes32 key, bytes32 logHash) internal view virtual override returns (bool) {
        return super._isLogPaid(key, logHash) || settledHashOf[key] == logHash;
    }

    /// @dev A log that is held again after a cancellation needs new approvals.
    function _deleteHoldOf(bytes32 logHash) internal virtual override {
        super._deleteHoldOf(logHash);
        delete _approvals[_approvalEpoch()][logHash];
    }

    /// @dev QuorateGuard's constructor calls this too, when `approvalsRequired` is still zero.
    function _setGuardians(address[] memory guardians_) internal virtual override {
        if (guardians_.length < approvalsRequired || guardians_.length > GUARDIANS_MAX) {
            revert InvalidSetting("guardians");
        }
        address[] memory previous = _currentGuardians();
        for (uint256 i = 0; i < previous.length; ++i) delete _bitOf[previous[i]];
        for (uint256 i = 0; i < guardians_.length; ++i) _bitOf[guardians_[i]] = uint248(1 << i);
        if (_bitOf[owner] != 0) revert OwnerIsGuardian(owner);
        ++_guardianChanges;
        super._setGuardians(guardians_);
    }

    function _setOwner(address owner_) internal virtual override {
        if (_bitOf[owner_] != 0) revert OwnerIsGuardian(owner_);
        super._setOwner(owner_);
    }

    function _setApprovalsRequired(uint8 required) private {
        if (required == 0 || required > _currentGuardians().length) revert InvalidSetting("approvalsRequired");
        approvalsRequired = required;
        emit ApprovalsRequiredSet(required);
    }

    /// @dev It grows with each move and each change of guardians, which voids all approvals.
    function _approvalEpoch() private view returns (uint256) {
        return uint256(moves) + _guardianChanges;
    }

    function _isHeld(bytes32 logHash) private view returns (bool) {
        (uint256 since,) = holdOf(logHash);
        return since != 0;
    }
}
