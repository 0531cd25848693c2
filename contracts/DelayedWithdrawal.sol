// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";

/// @title Lets the owner of a vault withdraw its funds, a week after announcing it.
/// @notice The owner can take all funds, and never changes, so it should be a multisig.
/// One withdrawal is pending at a time.
abstract contract DelayedWithdrawal {
    struct Withdrawal {
        address asset;
        address to;
        uint64 readyAt;
        uint256 amount;
    }

    /// @notice The time from an announcement to its withdrawal, in seconds.
    uint256 public constant WITHDRAWAL_DELAY_SECONDS = 7 days;
    /// @notice How long a withdrawal stays possible after that, so that no old announcement is kept ready.
    uint256 public constant WITHDRAWAL_WINDOW_SECONDS = 7 days;

    address public immutable owner;
    /// @notice The announced withdrawal. Its `readyAt` is zero if there is none.
    Withdrawal public pendingWithdrawal;

    /// @notice The owner may send `amount` of `asset` to `to` from `readyAt` on.
    event WithdrawalAnnounced(address indexed asset, address indexed to, uint256 amount, uint256 readyAt);
    /// @notice The owner has cancelled the announced withdrawal.
    event WithdrawalCancelled();
    /// @notice The announced withdrawal was made.
    event Withdrawn(address indexed asset, address indexed to, uint256 amount);

    /// @notice The owner or the withdrawal's recipient is the zero address.
    error ZeroAddress();
    /// @notice Only the owner may make this call.
    error NotOwner();
    /// @notice No withdrawal is announced, or its announcement has lapsed.
    error NotAnnounced();
    /// @notice The withdrawal is not possible before `readyAt`.
    error TooEarly(uint256 readyAt);

    modifier onlyOwner() {
        if (msg.sender != owner) revert NotOwner();
        _;
    }

    constructor(address owner_) {
        if (owner_ == address(0)) revert ZeroAddress();
        owner = owner_;
    }

    /// @notice Replaces any earlier announcement, and starts the delay again.
    /// @param asset An ERC-20 token, or the zero address for the chain's native coin.
    function announceWithdrawal(address asset, address to, uint256 amount) external onlyOwner {
        if (to == address(0)) revert ZeroAddress();
        uint64 readyAt = uint64(block.timestamp + WITHDRAWAL_DELAY_SECONDS);
        pendingWithdrawal = Withdrawal(asset, to, readyAt, amount);
        emit WithdrawalAnnounced(asset, to, amount, readyAt);
    }

    function cancelWithdrawal() external onlyOwner {
        delete pendingWithdrawal;
        emit WithdrawalCancelled();
    }

    /// @notice Makes the announced withdrawal, once.
    function withdraw() external onlyOwner {
        Withdrawal memory due = pendingWithdrawal;
        if (due.readyAt == 0 || block.timestamp > due.readyAt + WITHDRAWAL_WINDOW_SECONDS) revert NotAnnounced();
        if (block.timestamp < due.readyAt) revert TooEarly(due.readyAt);
        delete pendingWithdrawal;
        emit Withdrawn(due.asset, due.to, due.amount);
        if (due.asset == address(0)) Address.sendValue(payable(due.to), due.amount);
        else SafeERC20.safeTransfer(IERC20(due.asset), due.to, due.amount);
    }
}
