// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.25;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {ReentrancyGuard} from "@openzeppelin/contracts/utils/ReentrancyGuard.sol";
import {Strings} from "@openzeppelin/contracts/utils/Strings.sol";
import {SafeCast} from "@openzeppelin/contracts/utils/math/SafeCast.sol";
import {IQuorateRecorder256} from "../IQuorateRecorder256.sol";
import {QuorateLists} from "../QuorateLists.sol";

/// @title Pays lists of addresses and amounts, in ether or in one ERC-20 token.
/// @notice The owner funds a budget for a period, and the trustees agree on that period's list. Then
/// anyone may open the period, which pins the list and starts a delay in which the guardian can cancel.
/// After the delay, anyone may claim each row once, for its recipient. So stolen trustee keys can take
/// at most the funded budgets, and only after the delay.
///
/// If the token takes a fee from a transfer, a budget is what arrives, and a recipient bears the fee of
/// its claim. The token must not lower this contract's balance in any other way, as a rebasing one can.
/// @dev It needs the Cancun fork. No setting or role can change, so give the roles to multisig wallets.
/// To change one, fund later periods in a new contract.
///
///     Unfunded --fund--> Funded --open--> Delayed --delay--> Claimable --lifetime--> Expired
///                        Funded --lifetime--> Expired
///                        Funded or Delayed --cancel--> Cancelled
contract ListPayout is ReentrancyGuard {
    using QuorateLists for QuorateLists.Lists;

    enum Stage {
        Unfunded,
        Funded,
        Delayed,
        Claimable,
        Cancelled,
        Expired
    }

    /// @dev One storage slot. Times are in seconds since the Unix epoch.
    struct Budget {
        /// What is neither claimed nor recovered, in the asset's smallest unit.
        uint152 left;
        /// Zero until the period is opened.
        uint48 claimableAt;
        /// Zero until the period is funded.
        uint48 expiresAt;
        bool isCancelled;
    }

    /// @dev A question's name has at most 125 characters, and `nameOf` puts 50 before the period.
    uint256 private constant PERIODS = 1e75;

    address public immutable recorder;
    /// @notice The token that is paid, or the zero address for ether.
    IERC20 public immutable token;
    /// @notice Funds the budgets, and recovers the cancelled and expired ones.
    address public immutable owner;
    /// @notice Can cancel a period until its rows are claimable. Keep its key apart from the trustees'.
    address public immutable guardian;
    /// @notice The time from opening a period until its rows are claimable.
    uint32 public immutable delaySeconds;
    /// @notice How long a budget waits to be opened, and how long its rows stay claimable.
    uint32 public immutable lifetimeSeconds;
    string public clusterId;
    mapping(uint256 period => Budget) public budgetOf;

    QuorateLists.Lists private _lists;

    /// @notice The owner has added this amount to the period's budget.
    event Funded(uint256 indexed period, uint256 amount);

    /// @notice The period's list is pinned. The guardian can cancel it before `claimableAt`, and its rows
    /// can be claimed from then until before `expiresAt`.
    event Opened(uint256 indexed period, bytes32 root, uint256 claimableAt, uint256 expiresAt);

    /// @notice The guardian has cancelled the period, so it will never pay a row.
    event Cancelled(uint256 indexed period);

    /// @notice A row has been paid to its recipient.
    event Claimed(uint256 indexed period, address indexed to, uint256 amount);

    /// @notice The owner has taken back the rest of a cancelled or expired budget.
    event Recovered(uint256 indexed period, address indexed to, uint256 amount);

    /// @notice This address is not the recorder of a 256-bit cluster, so it could never hold a root.
    error NotA256BitRecorder(address recorder);

    /// @notice This address has no contract. Give a token's address, or the zero address for ether.
    error NotAToken(address token);

    /// @notice The constructor's argument of this name must not be zero or empty.
    error MissingSetting(string name);

    /// @notice Only this account, the owner or the guardian, may make the call.
    error OnlyFor(address account);

    /// @notice The period's name would be too long for a question. Choose a period below 10^75.
    error PeriodTooLarge(uint256 period);

    /// @notice The period has no budget yet. The owner must fund it first.
    error NotFunded(uint256 period);

    /// @notice The period is funded, but has not been opened. Anyone can open it once it has a result.
    error FundedButNotOpen(uint256 period);

    /// @notice The period is open, and its rows can't be claimed before this time.
    error StillDelayed(uint256 period, uint256 claimableAt);

    /// @notice The period is open and its delay is over. Its rows can be claimed until this time.
    error AlreadyClaimable(uint256 period, uint256 expiresAt);

    /// @notice The guardian has cancelled the period. Pay its list under a new one.
    error PeriodCancelled(uint256 period);

    /// @notice The period has expired. Pay its unclaimed rows under a new one.
    error PeriodExpired(uint256 period);

    /// @notice The call must carry exactly this much ether: the amount, or none for a token.
    error WrongEther(uint256 expected, uint256 sent);

    /// @notice The call would move no funds: the amount or the rest of the budget is zero.
    error NothingToMove(uint256 period);

    /// @notice The period's list has another root than the owner expects. Find out why before you add funds.
    error WrongRoot(uint256 period, bytes32 pinned);

    /// @notice The row's amount exceeds the rest of the budget. It stays claimable if the owner tops that up.
    error BudgetExceeded(uint256 period, uint256 amount, uint256 left);

    /// @notice A payment to the zero address or to this contract would be lost.
    error InvalidRecipient(address to);

    /// @notice The recipient has refused the ether, so nothing has changed.
    error TransferFailed(address to, uint256 amount);

    modifier only(address account) {
        if (msg.sender != account) revert OnlyFor(account);
        _;
    }

    constructor(
        address recorder_,
        string memory clusterId_,
        IERC20 token_,
        address owner_,
        address guardian_,
        uint32 delaySeconds_,
        uint32 lifetimeSeconds_
    ) {
        if (!_holdsHashes(recorder_)) revert NotA256BitRecorder(recorder_);
        if (address(token_) != address(0) && address(token_).code.length == 0) revert NotAToken(address(token_));
        if (bytes(clusterId_).length == 0) revert MissingSetting("clusterId");
        if (owner_ == address(0)) revert MissingSetting("owner");
        if (guardian_ == address(0)) revert MissingSetting("guardian");
        if (delaySeconds_ == 0) revert MissingSetting("delaySeconds");
        if (lifetimeSeconds_ == 0) revert MissingSetting("lifetimeSeconds");
        recorder = recorder_;
        clusterId = clusterId_;
        token = token_;
        owner = owner_;
        guardian = guardian_;
        delaySeconds = delaySeconds_;
        lifetimeSeconds = lifetimeSeconds_;
    }

    /// @notice Gives a period its budget, once. Send the amount as ether, or approve it in the token first.
    function fund(uint256 period, uint256 amount) external payable only(owner) nonReentrant {
        if (period >= PERIODS) revert PeriodTooLarge(period);
        _expect(period, Stage.Unfunded, Stage.Unfunded);
        budgetOf[period].expiresAt = _now() + lifetimeSeconds;
        _collect(period, amount);
    }

    /// @notice Adds to the budget of an open period whose list needs more.
    /// @param root The root of the list that you have checked. The guardian's chance to cancel may be
    /// over, so only this keeps the new funds from a forged list.
    function topUp(uint256 period, uint256 amount, bytes32 root) external payable only(owner) nonReentrant {
        _expect(period, Stage.Delayed, Stage.Claimable);
        if (root != rootOf(period)) revert WrongRoot(period, rootOf(period));
        _collect(period, amount);
    }

    /// @notice Pins the list of a funded period, and starts its delay. Anyone may call it.
    function open(uint256 period) external {
        _expect(period, Stage.Funded, Stage.Funded);
        bytes32 root = _lists.pin(recorder, clusterId, nameOf(period));
        Budget storage budget = budgetOf[period];
        budget.claimableAt = _now() + delaySeconds;
        budget.expiresAt = budget.claimableAt + lifetimeSeconds;
        emit Opened(period, root, budget.claimableAt, budget.expiresAt);
    }

    /// @notice Ends a period before it has paid anything. The guardian need not wait until it is opened.
    function cancel(uint256 period) external only(guardian) {
        _expect(period, Stage.Funded, Stage.Delayed);
        budgetOf[period].isCancelled = true;
        emit Cancelled(period);
    }

    /// @notice Pays a row to its recipient. Anyone may call it. If the transfer fails, the row stays claimable.
    function claim(uint256 period, address to, uint256 amount, bytes32[] calldata proof) external nonReentrant {
        _expect(period, Stage.Claimable, Stage.Claimable);
        _lists.spendRow(nameOf(period), abi.encode(to, amount), proof);
        Budget storage budget = budgetOf[period];
        if (amount > budget.left) revert BudgetExceeded(period, amount, budget.left);
        budget.left -= uint152(amount);
        emit Claimed(period, to, amount);
        _pay(to, amount);
    }

    /// @notice Sends the rest of a cancelled or expired budget to an address of the owner's choice.
    function recover(uint256 period, address to) external only(owner) nonReentrant {
        _expect(period, Stage.Cancelled, Stage.Expired);
        uint256 amount = budgetOf[period].left;
        if (amount == 0) revert NothingToMove(period);
        budgetOf[period].left = 0;
        emit Recovered(period, to, amount);
        _pay(to, amount);
    }

    /// @notice The question whose result is the period's list: `payout-ADDRESS-PERIOD`, with this
    /// contract's address in lower case. So no other contract pays the same answer.
    function nameOf(uint256 period) public view returns (string memory) {
        return string.concat("payout-", Strings.toHexString(address(this)), "-", Strings.toString(period));
    }

    /// @notice The root of the period's list, or zero until the period is opened.
    function rootOf(uint256 period) public view returns (bytes32) {
        return _lists.rootOf(nameOf(period));
    }

    /// @notice Whether the period has paid this recipient's row.
    function isClaimed(uint256 period, address to) external view returns (bool) {
        return _lists.isSpent(nameOf(period), abi.encode(to));
    }

    /// @notice Where the period is now. Each stage lasts until before the second in which the next begins.
    function stageOf(uint256 period) public view returns (Stage) {
        Budget memory budget = budgetOf[period];
        if (budget.expiresAt == 0) return Stage.Unfunded;
        if (budget.isCancelled) return Stage.Cancelled;
        if (block.timestamp >= budget.expiresAt) return Stage.Expired;
        if (budget.claimableAt == 0) return Stage.Funded;
        return block.timestamp < budget.claimableAt ? Stage.Delayed : Stage.Claimable;
    }

    /// @dev Unless the period is at one of these two stages, it reverts with the error that names its stage.
    function _expect(uint256 period, Stage one, Stage other) private view {
        Stage stage = stageOf(period);
        if (stage == one || stage == other) return;
        if (stage == Stage.Unfunded) revert NotFunded(period);
        if (stage == Stage.Funded) revert FundedButNotOpen(period);
        if (stage == Stage.Delayed) revert StillDelayed(period, budgetOf[period].claimableAt);
        if (stage == Stage.Claimable) revert AlreadyClaimable(period, budgetOf[period].expiresAt);
        if (stage == Stage.Cancelled) revert PeriodCancelled(period);
        revert PeriodExpired(period);
    }

    /// @dev It credits only what arrives, or a token's fee would come out of the other periods' budgets.
    function _collect(uint256 period, uint256 amount) private {
        uint256 expectedEther = _paysEther() ? amount : 0;
        if (msg.value != expectedEther) revert WrongEther(expectedEther, msg.value);
        uint256 received = amount;
        if (!_paysEther()) {
            uint256 before = token.balanceOf(address(this));
            SafeERC20.safeTransferFrom(token, msg.sender, address(this), amount);
            received = token.balanceOf(address(this)) - before;
        }
        if (received == 0) revert NothingToMove(period);
        budgetOf[period].left += SafeCast.toUint152(received);
        emit Funded(period, received);
    }

    function _pay(address to, uint256 amount) private {
        if (to == address(0) || to == address(this)) revert InvalidRecipient(to);
        if (_paysEther()) {
            (bool sent,) = to.call{value: amount}("");
            if (!sent) revert TransferFailed(to, amount);
        } else {
            SafeERC20.safeTransfer(token, to, amount);
        }
    }

    function _paysEther() private view returns (bool) {
        return address(token) == address(0);
    }

    function _now() private view returns (uint48) {
        return SafeCast.toUint48(block.timestamp);
    }

    function _holdsHashes(address recorder_) private view returns (bool) {
        (bool ok, bytes memory answer) = recorder_.staticcall(abi.encodeCall(IQuorateRecorder256.VALUE_BITS, ()));
        return ok && uint256(bytes32(answer)) == 256;
    }
}
