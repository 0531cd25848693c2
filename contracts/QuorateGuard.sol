// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {Math} from "@openzeppelin/contracts/utils/math/Math.sol";
import {Pausable} from "@openzeppelin/contracts/utils/Pausable.sol";
import {ReentrancyGuard} from "@openzeppelin/contracts/utils/ReentrancyGuard.sol";
import {IQuorateRecorder256} from "./IQuorateRecorder256.sol";
import {Quorate} from "./Quorate.sol";

/// @title The base of a contract that pays for observed logs, and limits what t stolen keys can take.
/// @notice A payment within its asset's allowance is made at once. Another is held for the delay, in
/// which any one guardian can pause. The owner then moves the contract to a new cluster.
/// Guardians and owner do not follow the charter, because t stolen keys can replace that.
/// A hold that no guardian pauses is paid. New contracts should extend QuorateApprovalGuard, which
/// pays it only with the guardians' approval.
/// @dev Implement `_paymentOf` and `_pay`. Compile with the optimizer.
abstract contract QuorateGuard is Pausable, ReentrancyGuard {
    struct Settings {
        address recorder;
        string clusterId;
        uint256 sourceChainId;
        address source;
        /// No observer votes on an earlier log. A successor starts after its predecessor's last block.
        uint64 firstSourceBlock;
        /// Trusted with all funds after the delay, so a multisig of cold keys.
        address owner;
        address[] guardians;
        uint32 delaySeconds;
        /// They start full. An asset without one has all its payments held.
        Allowance[] allowances;
    }

    /// @notice At most `capacity` at once. From empty it refills evenly in `refillSeconds`.
    struct Allowance {
        address asset;
        uint128 capacity;
        uint32 refillSeconds;
    }

    struct Payment {
        /// A token's address, or zero for the chain's own coin.
        address asset;
        address to;
        uint256 amount;
    }

    /// @notice A payment that no true log explains, as its `Paid` event names it.
    struct ForgedPayment {
        bytes32 key;
        bytes32 logHash;
    }

    enum State {
        /// Neither held nor paid. The recorder may or may not have its hash.
        Open,
        Held,
        /// Held, and the delay has passed.
        Matured,
        Paid,
        /// Its KEY was paid for a log with other content. One of the two is forged.
        Displaced
    }

    /// @dev `level` is the available amount times `refillSeconds`, so that no refill is rounded away.
    struct Bucket {
        uint128 capacity;
        uint32 refillSeconds;
        uint160 level;
        uint64 updatedAt;
    }

    struct Hold {
        uint64 since;
        uint32 delaySeconds;
    }

    enum Guardian {
        None,
        Armed,
        Used
    }

    /// @notice Bounds the harm of a mistyped delay, which takes itself to shorten.
    uint32 public constant DELAY_SECONDS_MAX = 30 days;
    /// @notice An announcement lapses so long after it became ready, so that none is forgotten and used later.
    uint32 public constant ANNOUNCEMENT_SECONDS = 7 days;

    uint256 public immutable sourceChainId;
    address public immutable source;
    /// @notice The first topic of the one event that this contract pays for.
    bytes32 public immutable sourceEvent;
    uint64 public immutable firstSourceBlock;
    /// @notice This and the other block numbers tell readers where to begin their search for events.
    /// On some rollups they are the parent chain's numbers.
    uint64 public immutable deployedAtBlock = uint64(block.number);

    address public recorder;
    /// @notice How often the contract has moved. A hold counts only until the next move.
    uint32 public moves;
    uint32 public delaySeconds;
    string public clusterId;
    address public owner;
    /// @notice When the last pause ended, in seconds since the Unix epoch. Zero before the first.
    uint64 public resumedAt;
    /// @dev An announcement counts only while its owner stays.
    uint32 private _ownerChanges;
    uint64 public resumedAtBlock = uint64(block.number);
    uint64 public movedAtBlock = uint64(block.number);

    /// @notice The hash of the log that a KEY was paid for, or zero.
    mapping(bytes32 key => bytes32 logHash) public paidHashOf;

    address[] private _assets;
    mapping(address asset => Bucket) private _buckets;
    address[] private _guardians;
    mapping(address account => Guardian) private _guardianOf;
    mapping(uint32 moves => mapping(bytes32 logHash => Hold)) private _holds;
    mapping(uint32 ownerChanges => mapping(bytes32 callHash => uint256)) private _readyAt;

    /// @notice A log was paid, either at once or at the end of its hold.
    event Paid(bytes32 indexed key, bytes32 indexed transactionHash, uint32 ordinal, bytes32 logHash, Payment payment);
    /// @notice A payment exceeded the available allowance. Present its log again after the delay.
    event Held(bytes32 indexed key, bytes32 indexed transactionHash, uint32 ordinal, bytes32 logHash, Payment payment);
    /// @notice The owner deleted a hold without paying it.
    event HoldCancelled(bytes32 indexed logHash);
    /// @notice The owner allowed a guardian to pause again.
    event Rearmed(address indexed guardian);
    /// @notice The owner announced a call, which can be made from `readyAt` on.
    event Announced(bytes32 indexed callHash, bytes call, uint256 readyAt);
    /// @notice The owner withdrew an announcement.
    event Revoked(bytes32 indexed callHash);
    /// @notice The guard now follows this cluster. All earlier holds are void.
    event Moved(address recorder, string clusterId);
    /// @notice A move cleared the KEY of a forged payment, so that the true log with this KEY can be paid.
    event Unspent(bytes32 indexed key, bytes32 logHash);
    /// @notice The rate limit of an asset was set.
    event AllowanceSet(address indexed asset, uint128 capacity, uint32 refillSeconds);
    /// @notice The delay of holds and announcements was set.
    event DelaySet(uint32 delaySeconds);
    /// @notice These accounts replaced all guardians. Each of them can pause once.
    event GuardiansSet(address[] guardians);
    /// @notice This account became the owner. The previous owner's announcements are void.
    event OwnerSet(address indexed owner);

    /// @notice The address is not the recorder of a cluster with 256-bit values, so it cannot store log hashes.
    error NotA256BitRecorder(address recorder);
    /// @notice The log's first topic is not that of the event that this guard pays for.
    error WrongEvent(bytes32 expected);
    /// @notice The hold's delay has not passed. Present the log again at `until`, in seconds since the Unix epoch.
    error StillHeld(uint256 until);
    /// @notice The log has no hold. It was never held, or its hold was paid, cancelled or voided by a move.
    error NotHeld(bytes32 logHash);
    /// @notice Only the owner can make this call. For `takeOwnership`, only the announced new owner can.
    error NotOwner(address caller);
    /// @notice The account is not one of the current guardians.
    error NotAGuardian(address account);
    /// @notice The guardian has used its pause. The owner can restore it with `rearm`.
    error NotArmed(address guardian);
    /// @notice This exact call has no valid announcement: there was none, or it was used, revoked or has lapsed.
    error NotAnnounced(bytes32 callHash);
    /// @notice The call is announced, but cannot be made before `readyAt`, in seconds since the Unix epoch.
    error NotReady(uint256 readyAt);
    /// @notice The named setting is empty, out of range, repeated, or in conflict with another setting.
    error InvalidSetting(string name);

    modifier onlyOwner() {
        if (msg.sender != owner) revert NotOwner(msg.sender);
        _;
    }

    constructor(Settings memory settings, bytes32 sourceEvent_) {
        sourceChainId = settings.sourceChainId;
        source = settings.source;
        sourceEvent = sourceEvent_;
        firstSourceBlock = settings.firstSourceBlock;
        _setCluster(settings.recorder, settings.clusterId);
        _setOwner(settings.owner);
        _setGuardians(settings.guardians);
        _setDelay(settings.delaySeconds);
        for (uint256 i = 0; i < settings.allowances.length; ++i) {
            _setAllowance(settings.allowances[i], settings.allowances[i].capacity);
        }
    }

    /// @notice What a log asks to be paid. It must depend on nothing but the log and constants.
    function _paymentOf(Quorate.Log calldata log) internal view virtual returns (Payment memory);

    /// @notice Makes the payment, and gives away no more than its amount. If it reverts, the log stays payable.
    function _pay(Payment memory payment, Quorate.Log calldata log) internal virtual;

    /// @dev Runs before a matured hold is paid. An extension can revert to keep the hold.
    function _beforeHoldPaid(bytes32 logHash, Payment memory payment) internal virtual {}

    /// @dev Runs once for each `Paid` or `Held` event, before any funds move.
    function _onPaidOrHeld() internal virtual {}

    // Anyone

    /// @notice Pays a recorded log, or holds it if it exceeds the allowance. Present it again after the delay.
    /// @param attempt Any attempt whose result is the log's hash.
    function present(Quorate.Log calldata log, uint256 attempt) external nonReentrant whenNotPaused {
        (bytes32 key, bytes32 logHash) = _identify(log);
        if (isSpent(key)) revert Quorate.AlreadySpent(key);
        Quorate.requireResult(recorder, clusterId, Quorate.attemptIdOf(key, attempt), uint256(logHash));
        Payment memory payment = _paymentOf(log);

        (, uint256 until) = holdOf(logHash);
        if (until != 0) {
            if (block.timestamp < until) revert StillHeld(until);
            _beforeHoldPaid(logHash, payment);
            _deleteHoldOf(logHash);
        } else if (!_takeAllowance(payment)) {
            _holds[moves][logHash] = Hold(uint64(block.timestamp), delaySeconds);
            _onPaidOrHeld();
            emit Held(key, log.transactionHash, log.ordinal, logHash, payment);
            return;
        }
        paidHashOf[key] = logHash;
        _onPaidOrHeld();
        emit Paid(key, log.transactionHash, log.ordinal, logHash, payment);
        _pay(payment, log);
    }

    /// @notice Whether a log with this KEY has been paid.
    function isSpent(bytes32 key) public view virtual returns (bool) {
        return paidHashOf[key] != 0;
    }

    /// @notice Where a log stands. `heldUntil` is zero unless it is held or matured.
    function stateOf(Quorate.Log calldata log) external view returns (State state, uint256 heldUntil, bool isPaused) {
        (bytes32 key, bytes32 logHash) = _identify(log);
        isPaused = paused();
        if (isSpent(key)) return (_isLogPaid(key, logHash) ? State.Paid : State.Displaced, 0, isPaused);
        (, heldUntil) = holdOf(logHash);
        if (heldUntil != 0) state = block.timestamp < heldUntil ? State.Held : State.Matured;
    }

    /// @notice When the delay of a hold began and ends, in seconds since the Unix epoch. Zeros without a hold.
    /// @dev A resumption restarts it. A longer delay applies to it, and a shorter one does not.
    function holdOf(bytes32 logHash) public view returns (uint256 since, uint256 until) {
        Hold memory hold = _holds[moves][logHash];
        if (hold.since == 0) return (0, 0);
        since = Math.max(hold.since, resumedAt);
        until = since + Math.max(hold.delaySeconds, delaySeconds);
    }

    /// @notice The assets that have been given an allowance.
    function assets() external view returns (address[] memory) {
        return _assets;
    }

    function allowanceOf(address asset) public view returns (uint128 capacity, uint32 refillSeconds, uint256 available) {
        Bucket memory bucket = _buckets[asset];
        if (bucket.refillSeconds == 0) return (0, 0, 0);
        return (bucket.capacity, bucket.refillSeconds, _levelOf(bucket) / bucket.refillSeconds);
    }

    function guardians() external view returns (address[] memory) {
        return _guardians;
    }

    /// @notice Whether an account is a guardian that may pause.
    function isArmed(address account) public view returns (bool) {
        return _guardianOf[account] == Guardian.Armed;
    }

    /// @notice From when an announced call may be made. Zero if it was made or revoked, or has lapsed.
    function readyAtOf(bytes32 callHash) public view returns (uint256) {
        uint256 readyAt = _readyAt[_ownerChanges][callHash];
        return block.timestamp < readyAt + ANNOUNCEMENT_SECONDS ? readyAt : 0;
    }

    // A guardian or the owner

    /// @notice Stops payments and new holds until the owner resumes. A guardian can do so once.
    function pause() external whenNotPaused {
        if (msg.sender != owner) {
            if (_guardianOf[msg.sender] == Guardian.None) revert NotAGuardian(msg.sender);
            if (!isArmed(msg.sender)) revert NotArmed(msg.sender);
            _guardianOf[msg.sender] = Guardian.Used;
        }
        _pause();
    }

    // The owner, at once

    /// @notice Ends the pause, and restarts the delay of every hold.
    function resume() external onlyOwner {
        resumedAt = uint64(block.timestamp);
        resumedAtBlock = uint64(block.number);
        _unpause();
    }

    function rearm(address guardian) external onlyOwner {
        if (_guardianOf[guardian] == Guardian.None) revert NotAGuardian(guardian);
        _guardianOf[guardian] = Guardian.Armed;
        emit Rearmed(guardian);
    }

    /// @notice Forgets a hold. The log can be presented anew, so a mistake loses no true deposit.
    function cancelHold(bytes32 logHash) external onlyOwner {
        if (_holds[moves][logHash].since == 0) revert NotHeld(logHash);
        _deleteHoldOf(logHash);
        emit HoldCancelled(logHash);
    }

    /// @notice Starts the delay of one call of this contract, given with its selector and arguments.
    function announce(bytes calldata call) external onlyOwner {
        bytes32 callHash = keccak256(call);
        uint256 readyAt = block.timestamp + delaySeconds;
        _readyAt[_ownerChanges][callHash] = readyAt;
        emit Announced(callHash, call, readyAt);
    }

    function revoke(bytes32 callHash) external onlyOwner {
        if (readyAtOf(callHash) == 0) revert NotAnnounced(callHash);
        delete _readyAt[_ownerChanges][callHash];
        emit Revoked(callHash);
    }

    // The owner, after an announcement and the delay

    /// @notice Follows another cluster from now on. All holds are void. A pause stays.
    /// @param forged Their keys become unspent. A pair that does not match what was paid is skipped.
    /// If they are too many for one transaction, move to the same cluster again with the rest.
    function move(address recorder_, string calldata clusterId_, ForgedPayment[] calldata forged) external onlyOwner {
        _useAnnouncement();
        ++moves;
        movedAtBlock = uint64(block.number);
        _setCluster(recorder_, clusterId_);
        for (uint256 i = 0; i < forged.length; ++i) {
            bytes32 key = forged[i].key;
            if (paidHashOf[key] == 0 || paidHashOf[key] != forged[i].logHash) continue;
            delete paidHashOf[key];
            emit Unspent(key, forged[i].logHash);
        }
        emit Moved(recorder_, clusterId_);
    }

    /// @notice Needs no announcement if neither capacity nor rate rises. The available amount never rises by it.
    function setAllowance(Allowance calldata allowance) external onlyOwner {
        (uint256 capacity, uint256 refillSeconds, uint256 available) = allowanceOf(allowance.asset);
        bool isFaster = allowance.capacity * refillSeconds > capacity * allowance.refillSeconds;
        if (allowance.capacity > capacity || isFaster) _useAnnouncement();
        _setAllowance(allowance, Math.min(available, allowance.capacity));
    }

    /// @notice Needs no announcement unless the delay gets shorter.
    function setDelay(uint32 delaySeconds_) external onlyOwner {
        if (delaySeconds_ < delaySeconds) _useAnnouncement();
        _setDelay(delaySeconds_);
    }

    /// @notice Replaces all guardians. The new ones are armed.
    function setGuardians(address[] calldata guardians_) external onlyOwner {
        _useAnnouncement();
        _setGuardians(guardians_);
    }

    /// @notice The owner announces this call and the new owner makes it, so a mistyped address never owns.
    /// The other announcements become void.
    function takeOwnership(address owner_) external {
        if (msg.sender != owner_) revert NotOwner(msg.sender);
        _useAnnouncement();
        ++_ownerChanges;
        _setOwner(owner_);
    }

    /// @notice Reverts unless the present call was announced and is ready. Each announcement works once.
    function _useAnnouncement() internal {
        bytes32 callHash = keccak256(msg.data);
        uint256 readyAt = readyAtOf(callHash);
        if (readyAt == 0) revert NotAnnounced(callHash);
        if (block.timestamp < readyAt) revert NotReady(readyAt);
        delete _readyAt[_ownerChanges][callHash];
    }

    /// @dev Whether the KEY was spent on this log, rather than on one with other content.
    function _isLogPaid(bytes32 key, bytes32 logHash) internal view virtual returns (bool) {
        return paidHashOf[key] == logHash;
    }

    function _deleteHoldOf(bytes32 logHash) internal virtual {
        delete _holds[moves][logHash];
    }

    function _identify(Quorate.Log memory log) internal view returns (bytes32 key, bytes32 logHash) {
        if (log.topics.length == 0 || log.topics[0] != sourceEvent) revert WrongEvent(sourceEvent);
        Quorate.Route memory route = Quorate.Route(sourceChainId, source, block.chainid, address(this));
        return (Quorate.logKeyOf(route, log), Quorate.logHashOf(route, log));
    }

    /// @dev Takes all of the amount or nothing.
    function _takeAllowance(Payment memory payment) internal returns (bool) {
        Bucket storage bucket = _buckets[payment.asset];
        if (bucket.refillSeconds == 0) return false;
        uint256 level = _levelOf(bucket);
        // Dividing first keeps a forged amount of 2^256 - 1 from overflowing.
        if (payment.amount > level / bucket.refillSeconds) return false;
        bucket.level = uint160(level - payment.amount * bucket.refillSeconds);
        bucket.updatedAt = uint64(block.timestamp);
        return true;
    }

    /// @dev The sum is below 2^160 + 2^128 * 2^64, so it can't overflow. The result fits 160 bits.
    function _levelOf(Bucket memory bucket) private view returns (uint256) {
        uint256 capacity = bucket.capacity;
        return Math.min(bucket.level + capacity * (block.timestamp - bucket.updatedAt), capacity * bucket.refillSeconds);
    }

    function _setAllowance(Allowance memory allowance, uint256 available) private {
        if (allowance.refillSeconds == 0) revert InvalidSetting("refillSeconds");
        if (_buckets[allowance.asset].refillSeconds == 0) _assets.push(allowance.asset);
        uint160 level = uint160(available * allowance.refillSeconds);
        _buckets[allowance.asset] = Bucket(allowance.capacity, allowance.refillSeconds, level, uint64(block.timestamp));
        emit AllowanceSet(allowance.asset, allowance.capacity, allowance.refillSeconds);
    }

    function _setCluster(address recorder_, string memory clusterId_) private {
        (bool ok, bytes memory answer) = recorder_.staticcall(abi.encodeCall(IQuorateRecorder256.VALUE_BITS, ()));
        if (!ok || uint256(bytes32(answer)) != 256) revert NotA256BitRecorder(recorder_);
        if (bytes(clusterId_).length == 0) revert InvalidSetting("clusterId");
        recorder = recorder_;
        clusterId = clusterId_;
    }

    function _setDelay(uint32 delaySeconds_) private {
        if (delaySeconds_ == 0 || delaySeconds_ > DELAY_SECONDS_MAX) revert InvalidSetting("delaySeconds");
        delaySeconds = delaySeconds_;
        emit DelaySet(delaySeconds_);
    }

    function _currentGuardians() internal view returns (address[] memory) {
        return _guardians;
    }

    function _setGuardians(address[] memory guardians_) internal virtual {
        if (guardians_.length == 0) revert InvalidSetting("guardians");
        for (uint256 i = 0; i < _guardians.length; ++i) delete _guardianOf[_guardians[i]];
        for (uint256 i = 0; i < guardians_.length; ++i) {
            if (guardians_[i] == address(0) || isArmed(guardians_[i])) revert InvalidSetting("guardians");
            _guardianOf[guardians_[i]] = Guardian.Armed;
        }
        _guardians = guardians_;
        emit GuardiansSet(guardians_);
    }

    function _setOwner(address owner_) internal virtual {
        if (owner_ == address(0)) revert InvalidSetting("owner");
        owner = owner_;
        emit OwnerSet(owner_);
    }
}
