// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {MockQuorateRecorder} from "contracts/MockQuorateRecorder.sol";
import {Quorate} from "contracts/Quorate.sol";
import {QuorateApprovalGuard} from "contracts/QuorateApprovalGuard.sol";
import {QuorateGuard} from "contracts/QuorateGuard.sol";

/// @notice The cheat codes of Forge that these tests use.
interface Vm {
    struct Log {
        bytes32[] topics;
        bytes data;
        address emitter;
    }

    function deal(address account, uint256 balance) external;
    function envBytes(string calldata name) external view returns (bytes memory);
    function getRecordedLogs() external returns (Log[] memory);
    function prank(address sender) external;
    function recordLogs() external;
    function warp(uint256 timestamp) external;
}

/// @notice Everything that relays, thieves, guardians and an honest owner can do to an approval guard.
/// The thieves control every cluster that the guard ever follows, and one guardian fewer than a hold needs.
/// @dev Each deposit has a true log, and a forged log with the same KEY that pays the thief.
contract Parties {
    Vm private constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

    uint256 public constant DEPOSITS = 8;
    uint256 public constant FUNDS = 1e12;
    address public constant THIEF = address(0xbad0);
    address public constant TREASURY = address(0x7e50);
    address private constant OWNER = address(0x0e40);
    address private constant SOURCE = address(0x5050);
    uint128 private constant CAPACITY = 1_000;
    /// @dev Much longer than the delay, so that the bound on losses stays tight during a run.
    uint32 private constant REFILL_SECONDS = 70_001;
    uint32 private constant DELAY_SECONDS = 1_000;
    uint256 private constant GUARDIANS_MAX = 7;

    QuorateApprovalGuard public guard;
    uint256 public eventCount;
    mapping(uint256 id => uint256) public paidByHand;

    address private immutable test = msg.sender;
    /// @dev Every key that was ever stolen keeps trying, also after its guardian has been replaced.
    address[] private stolenKeys;
    uint256 private nextGuardian = 0x10000;
    uint256 private firstForgeryAt;
    uint256 private lastForgeryAt;

    constructor() {
        QuorateGuard.Allowance[] memory allowances = new QuorateGuard.Allowance[](1);
        allowances[0] = QuorateGuard.Allowance(address(0), CAPACITY, REFILL_SECONDS);
        QuorateGuard.Settings memory settings =
            QuorateGuard.Settings(_newRecorder(), "c", 1, SOURCE, 0, OWNER, _newGuardians(5), DELAY_SECONDS, allowances);
        guard = QuorateApprovalGuard(_create(bytes.concat(vm.envBytes("CONTRACT_CODE"), abi.encode(settings, 3))));
        vm.deal(address(guard), FUNDS);
        _stealGuardians(0);
    }

    function recipientOf(uint256 id) public pure returns (address) {
        return address(uint160(0xd000 + id));
    }

    /// @notice Half of the amounts fit a full allowance, and the others never do.
    function amountOf(uint256 id) public pure returns (uint256) {
        return id % 2 == 0 ? 400 + id * 100 : 1e6 * id;
    }

    /// @notice The guarantee: capacity * (1 + window / refill time).
    function lossBound() external view returns (uint256) {
        return CAPACITY + CAPACITY * (lastForgeryAt - firstForgeryAt) / REFILL_SECONDS;
    }

    // Relays and thieves. A `choice` selects deposits by its bits.

    function wait(uint16 duration) external {
        vm.warp(block.timestamp + duration % (2 * DELAY_SECONDS));
    }

    function presentTrueLog(uint8 id) external {
        _present(id % DEPOSITS, false);
    }

    function presentForgeries(uint8 choice) external {
        uint256 before = THIEF.balance;
        for (uint256 id = 0; id < DEPOSITS; ++id) {
            if (choice >> id & 1 == 1) _present(id, true);
        }
        if (THIEF.balance == before) return;
        if (before == 0) firstForgeryAt = block.timestamp;
        lastForgeryAt = block.timestamp;
    }

    function approveForgeries() external {
        bytes memory call = abi.encodeCall(guard.approveHolds, (_allHashes(true)));
        for (uint256 i = 0; i < stolenKeys.length; ++i) _try(stolenKeys[i], call);
        _try(THIEF, call);
        _try(OWNER, call);
    }

    /// @notice A thief tries the owner's calls. Those that wait are tried with the owner's announcement too.
    function impersonateOwner(uint8 id) external {
        bytes[3] memory calls = [
            abi.encodeCall(guard.setApprovalsRequired, (1)),
            abi.encodeCall(guard.withdraw, (address(0), THIEF, 1e6)),
            abi.encodeCall(guard.settle, (_logOf(id % DEPOSITS, false)))
        ];
        bytes memory call = calls[id % 3];
        _announceAndWait(call);
        require(!_try(stolenKeys[stolenKeys.length - 1], call), "a thief made the owner's call");
        _must(OWNER, abi.encodeCall(guard.revoke, (keccak256(call))));
        require(!_try(OWNER, call), "a call worked without an announcement");
    }

    // Guardians

    function approveTrueLogs(uint8 choice) public {
        address[] memory guardians = guard.guardians();
        bytes memory call = abi.encodeCall(guard.approveHolds, (_allHashes(false)));
        for (uint256 i = 0; i < guardians.length; ++i) {
            if (choice >> i & 1 == 1) _must(guardians[i], call);
        }
    }

    /// @notice Pauses are rarer than resumptions, so that most calls meet a working guard.
    function pauseOrResume(uint8 choice) external {
        address[] memory guardians = guard.guardians();
        if (guard.paused()) _must(OWNER, abi.encodeCall(guard.resume, ()));
        else if (choice % 4 == 3) _try(guardians[choice / 4 % guardians.length], abi.encodeCall(guard.pause, ()));
    }

    // The owner

    function cancelHold(uint8 id, bool isForged) external {
        _try(OWNER, abi.encodeCall(guard.cancelHold, (_hashOf(id % DEPOSITS, isForged))));
    }

    /// @notice The owner pays by hand whenever the guard accepts the settlement.
    function settle(uint8 number) external {
        uint256 id = number % DEPOSITS;
        bytes memory call = abi.encodeCall(guard.settle, (_logOf(id, false)));
        _announceAndWait(call);
        if (_try(OWNER, call)) paidByHand[id] += amountOf(id);
    }

    function withdraw(uint16 amount) external {
        _carryOut(abi.encodeCall(guard.withdraw, (address(0), TREASURY, amount)));
    }

    /// @notice Moves to a new cluster, and frees the KEY of every forged payment.
    function move() public {
        QuorateGuard.ForgedPayment[] memory forged = new QuorateGuard.ForgedPayment[](DEPOSITS);
        for (uint256 id = 0; id < DEPOSITS; ++id) {
            forged[id] = QuorateGuard.ForgedPayment(Quorate.logKeyOf(_route(), _logOf(id, true)), _hashOf(id, true));
        }
        _carryOut(abi.encodeCall(guard.move, (_newRecorder(), "c", forged)));
    }

    /// @notice Replaces all guardians, and sets a new number of approvals. The thieves then steal again.
    function replaceGuardians(uint8 size, uint8 required, uint8 firstStolen) external {
        uint256 count = 2 + size % (GUARDIANS_MAX - 1);
        _carryOut(abi.encodeCall(guard.setApprovalsRequired, (2)));
        _carryOut(abi.encodeCall(guard.setGuardians, (_newGuardians(count))));
        _must(OWNER, abi.encodeCall(guard.setApprovalsRequired, (uint8(2 + required % (count - 1)))));
        _stealGuardians(firstStolen);
    }

    /// @notice The documented recovery. It ends a run, so the fuzzer's own calls of it do nothing.
    function recover() external {
        if (msg.sender != test) return;
        move();
        if (guard.paused()) _must(OWNER, abi.encodeCall(guard.resume, ()));
        for (uint256 id = 0; id < DEPOSITS; ++id) _present(id, false);
        approveTrueLogs(type(uint8).max);
        vm.warp(block.timestamp + DELAY_SECONDS);
        for (uint256 id = 0; id < DEPOSITS; ++id) _present(id, false);
    }

    function _present(uint256 id, bool isForged) private {
        Quorate.Log memory log = _logOf(id, isForged);
        uint256 attempt = isForged ? 2 : 1;
        string memory attemptId = Quorate.attemptIdOf(Quorate.logKeyOf(_route(), log), attempt);
        MockQuorateRecorder(guard.recorder()).setResult("c", attemptId, uint256(_hashOf(id, isForged)));
        vm.recordLogs();
        if (!_try(THIEF, abi.encodeCall(guard.present, (log, attempt)))) return;
        Vm.Log[] memory events = vm.getRecordedLogs();
        for (uint256 i = 0; i < events.length; ++i) {
            bytes32 topic = events[i].topics[0];
            if (topic == QuorateGuard.Paid.selector || topic == QuorateGuard.Held.selector) ++eventCount;
        }
    }

    function _stealGuardians(uint256 first) private {
        address[] memory guardians = guard.guardians();
        for (uint256 i = 1; i < guard.approvalsRequired(); ++i) stolenKeys.push(guardians[(first + i) % guardians.length]);
    }

    function _carryOut(bytes memory call) private {
        _announceAndWait(call);
        _must(OWNER, call);
    }

    function _announceAndWait(bytes memory call) private {
        _must(OWNER, abi.encodeCall(guard.announce, (call)));
        vm.warp(block.timestamp + DELAY_SECONDS);
    }

    function _must(address sender, bytes memory call) private {
        require(_try(sender, call), "the guard refused a legitimate call");
    }

    function _try(address sender, bytes memory call) private returns (bool ok) {
        vm.prank(sender);
        (ok,) = address(guard).call(call);
    }

    function _logOf(uint256 id, bool isForged) private pure returns (Quorate.Log memory) {
        bytes32[] memory topics = new bytes32[](2);
        topics[0] = keccak256("Deposit(address,uint256)");
        topics[1] = bytes32(uint256(uint160(isForged ? THIEF : recipientOf(id))));
        return Quorate.Log(bytes32(id), 0, topics, abi.encode(amountOf(id)));
    }

    function _hashOf(uint256 id, bool isForged) private view returns (bytes32) {
        return Quorate.logHashOf(_route(), _logOf(id, isForged));
    }

    function _allHashes(bool isForged) private view returns (bytes32[] memory hashes) {
        hashes = new bytes32[](DEPOSITS);
        for (uint256 id = 0; id < DEPOSITS; ++id) hashes[id] = _hashOf(id, isForged);
    }

    function _route() private view returns (Quorate.Route memory) {
        return Quorate.Route(1, SOURCE, block.chainid, address(guard));
    }

    function _newGuardians(uint256 count) private returns (address[] memory guardians) {
        guardians = new address[](count);
        for (uint256 i = 0; i < count; ++i) guardians[i] = address(uint160(nextGuardian++));
    }

    function _newRecorder() private returns (address) {
        return _create(vm.envBytes("RECORDER_CODE"));
    }

    function _create(bytes memory code) private returns (address created) {
        assembly {
            created := create(0, add(code, 32), mload(code))
        }
        require(created != address(0), "a deployment failed");
    }
}
