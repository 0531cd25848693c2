// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.25;

import {Hashes} from "@openzeppelin/contracts/utils/cryptography/Hashes.sol";
import {ListPayout} from "contracts/examples/ListPayout.sol";
import {MockQuorateRecorder} from "contracts/MockQuorateRecorder.sol";
import {QuorateQuestions} from "contracts/QuorateQuestions.sol";
import {FeeToken, Recipient} from "./Counterparts.sol";

/// @notice The cheat codes of Forge that these tests use.
interface Vm {
    function deal(address account, uint256 balance) external;
    function envBytes(string calldata name) external view returns (bytes memory);
    function prank(address sender) external;
    function warp(uint256 timestamp) external;
}

/// @notice Everything that the owner, the guardian, claimants and trustees with stolen keys can do to
/// two payouts: one in ether, and one in a token that takes a fee.
/// @dev It keeps its own books, from the balances that it sees. A `choice` selects periods by its bits.
contract Parties {
    Vm private constant vm = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));

    /// @notice Even periods are paid in ether, and odd ones in the token.
    uint256 public constant PERIODS = 6;
    uint256 private constant LISTS = 3;
    uint256 private constant ROWS = 4;
    uint256 private constant ATTEMPTS = 3;
    uint32 private constant DELAY_SECONDS = 1_000;
    uint32 private constant LIFETIME_SECONDS = 7_000;
    address private constant GUARDIAN = address(0x6a4d);
    address private constant TREASURY = address(0x7e50);

    struct Books {
        uint256 cameIn;
        uint256 wentOut;
        /// Zero until the period is opened.
        uint256 openedAt;
        bytes32 rootWhenOpened;
        bool isCancelled;
        bool paidARowTwice;
        bool paidEarly;
        bool paidAfterCancelling;
        bool paidAnotherList;
        bool changedItsRoot;
    }

    ListPayout[2] private payouts;
    MockQuorateRecorder private immutable recorder;
    FeeToken private immutable token = new FeeToken();
    /// @dev The first row of each list pays this contract, which claims it again when it gets ether.
    Recipient private immutable caller = new Recipient();
    address private immutable test = msg.sender;
    bytes32[LISTS] private roots;
    mapping(uint256 period => Books) private books;
    mapping(uint256 period => mapping(address to => bool)) private wasPaid;
    mapping(uint256 period => bytes32[ATTEMPTS]) private recorded;

    constructor() {
        recorder = MockQuorateRecorder(_create(vm.envBytes("RECORDER_CODE")));
        for (uint256 at = 0; at < 2; ++at) {
            address asset = at == 0 ? address(0) : address(token);
            bytes memory settings = abi.encode(recorder, "c", asset, this, GUARDIAN, DELAY_SECONDS, LIFETIME_SECONDS);
            payouts[at] = ListPayout(_create(bytes.concat(vm.envBytes("CONTRACT_CODE"), settings)));
        }
        for (uint256 list = 0; list < LISTS; ++list) {
            roots[list] = Hashes.commutativeKeccak256(_pairOf(list, 0), _pairOf(list, 2));
        }
        vm.deal(address(this), 1e18);
        token.mint(address(this), 1e18);
        // With spare funds, a payment beyond a budget succeeds and shows in the books.
        vm.deal(address(payouts[0]), 1e18);
        token.mint(address(payouts[1]), 1e18);
        token.approve(address(payouts[1]), type(uint256).max);
    }

    function booksOf(uint256 period) external view returns (Books memory) {
        return books[period];
    }

    function wait(uint16 duration) external {
        vm.warp(block.timestamp + duration % (2 * DELAY_SECONDS));
    }

    // The owner.

    function fund(uint8 choice, uint16 amount) external {
        amount %= 1_500;
        for (uint256 period = 0; period < PERIODS; ++period) {
            if (_has(choice, period)) _send(period, amount, abi.encodeCall(ListPayout.fund, (period, amount)));
        }
    }

    function topUp(uint8 period, uint8 amount) external {
        period %= uint8(PERIODS);
        _send(period, amount, abi.encodeCall(ListPayout.topUp, (period, amount, books[period].rootWhenOpened)));
    }

    function recover(uint8 choice) public {
        for (uint256 period = 0; period < PERIODS; ++period) {
            if (_has(choice, period)) _send(period, 0, abi.encodeCall(ListPayout.recover, (period, TREASURY)));
        }
    }

    /// @notice Lets every budget expire, and recovers it. Only the test calls it, after a run.
    function windUp() external {
        if (msg.sender != test) return;
        vm.warp(block.timestamp + DELAY_SECONDS + LIFETIME_SECONDS);
        recover(type(uint8).max);
    }

    // The guardian. It cancels rarely, or few periods would live to pay.

    function cancel(uint8 period) external {
        period %= uint8(3 * PERIODS);
        vm.prank(GUARDIAN);
        try payouts[period % 2].cancel(period) {
            books[period].isCancelled = true;
        } catch {}
    }

    // The trustees' keys record any list on any attempt, in any order.

    function record(uint8 choice, uint8 attempt, uint8 list) external {
        attempt %= uint8(ATTEMPTS);
        bytes32 root = roots[list % LISTS];
        for (uint256 period = 0; period < PERIODS; ++period) {
            if (!_has(choice, period) || recorded[period][attempt] != 0) continue;
            recorded[period][attempt] = root;
            string memory id = QuorateQuestions.idOf(payouts[period % 2].nameOf(period), attempt + 1);
            recorder.setResult("c", id, uint256(root));
        }
    }

    // Anyone.

    function open(uint8 choice) external {
        for (uint256 period = 0; period < PERIODS; ++period) {
            if (!_has(choice, period)) continue;
            try payouts[period % 2].open(period) {
                Books storage entry = books[period];
                if (entry.openedAt == 0) (entry.openedAt, entry.rootWhenOpened) = (block.timestamp, _lowestRecord(period));
                if (payouts[period % 2].rootOf(period) != entry.rootWhenOpened) entry.changedItsRoot = true;
            } catch {}
        }
    }

    /// @notice Presents one row of any list, and then some rows of the opened one, with their true proofs.
    function claim(uint8 choice, uint8 rows, uint8 anyList) external {
        for (uint256 period = 0; period < PERIODS; ++period) {
            if (!_has(choice, period)) continue;
            _claim(period, anyList % LISTS, rows % ROWS);
            for (uint256 list = 0; list < LISTS; ++list) {
                if (books[period].rootWhenOpened != roots[list]) continue;
                for (uint256 row = 0; row < ROWS; ++row) {
                    if (_has(~rows, row)) _claim(period, list, row);
                }
            }
        }
    }

    function _lowestRecord(uint256 period) private view returns (bytes32 root) {
        for (uint256 attempt = 0; attempt < ATTEMPTS && root == 0; ++attempt) {
            root = recorded[period][attempt];
        }
    }

    function _claim(uint256 period, uint256 list, uint256 row) private {
        (address to, uint256 amount) = _rowOf(list, row);
        bytes32[] memory proof = new bytes32[](2);
        proof[0] = _leafOf(list, row ^ 1);
        proof[1] = _pairOf(list, row < 2 ? 2 : 0);
        bytes memory data = abi.encodeCall(ListPayout.claim, (period, to, amount, proof));
        if (to == address(caller)) caller.prepare(data);
        uint256 before = _balanceOf(period, to);
        _send(period, 0, data);
        uint256 received = _balanceOf(period, to) - before;
        if (received == 0) return;

        Books storage entry = books[period];
        if (wasPaid[period][to] || received > amount) entry.paidARowTwice = true;
        if (entry.openedAt == 0 || block.timestamp < entry.openedAt + DELAY_SECONDS) entry.paidEarly = true;
        if (entry.isCancelled) entry.paidAfterCancelling = true;
        if (entry.rootWhenOpened != roots[list]) entry.paidAnotherList = true;
        wasPaid[period][to] = true;
    }

    /// @dev Makes a call that may revert, and enters what it did to the payout's balance.
    function _send(uint256 period, uint256 amount, bytes memory data) private {
        address payout = address(payouts[period % 2]);
        uint256 before = _balanceOf(period, payout);
        (bool ok,) = payout.call{value: period % 2 == 0 ? amount : 0}(data);
        if (!ok) return;
        uint256 balance = _balanceOf(period, payout);
        if (balance > before) books[period].cameIn += balance - before;
        else books[period].wentOut += before - balance;
    }

    /// @dev An account's balance in the period's asset.
    function _balanceOf(uint256 period, address account) private view returns (uint256) {
        return period % 2 == 0 ? account.balance : token.balanceOf(account);
    }

    /// @dev All lists pay the same recipients. List 1 exceeds every budget, and list 2 repeats a key.
    function _rowOf(uint256 list, uint256 row) private view returns (address to, uint256 amount) {
        to = row == 0 ? address(caller) : address(uint160(0xd000 + (list == 2 ? 1 : row)));
        amount = (list == 1 ? 400 : 50 + list) * (row + 1);
    }

    function _leafOf(uint256 list, uint256 row) private view returns (bytes32) {
        (address to, uint256 amount) = _rowOf(list, row);
        return keccak256(abi.encode(keccak256(abi.encode(to, amount))));
    }

    function _pairOf(uint256 list, uint256 firstRow) private view returns (bytes32) {
        return Hashes.commutativeKeccak256(_leafOf(list, firstRow), _leafOf(list, firstRow + 1));
    }

    function _has(uint8 choice, uint256 bit) private pure returns (bool) {
        return choice >> bit & 1 == 1;
    }

    function _create(bytes memory code) private returns (address created) {
        assembly {
            created := create(0, add(code, 32), mload(code))
        }
        require(created != address(0), "the deployment failed");
    }
}
