// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {Quorate} from "../Quorate.sol";
import {QuorateLogConsumer} from "../QuorateLogConsumer.sol";

/// @title The destination side of the example bridge. It pays each deposit once, from its own funds.
/// @notice It has no guard, so stolen trustee keys can take all its funds. For real money, copy ApprovalPayout.
contract Payout is QuorateLogConsumer {
    bytes32 private constant DEPOSIT = keccak256("Deposit(address,uint256)");

    event Paid(bytes32 indexed key, address indexed to, uint256 amount);

    error TransferFailed(address to, uint256 amount);

    constructor(address recorder_, string memory clusterId_, uint256 sourceChainId_, address vault)
        payable
        QuorateLogConsumer(recorder_, clusterId_, sourceChainId_, vault)
    {}

    receive() external payable {}

    /// @notice Anyone may present a deposit. If the transfer fails, the deposit stays payable.
    function pay(Quorate.Log calldata log, uint256 attempt) external {
        bytes32 key = _consume(DEPOSIT, log, attempt);
        address to = address(uint160(uint256(log.topics[1])));
        uint256 amount = abi.decode(log.data, (uint256));
        emit Paid(key, to, amount);
        (bool sent,) = to.call{value: amount}("");
        if (!sent) revert TransferFailed(to, amount);
    }
}
