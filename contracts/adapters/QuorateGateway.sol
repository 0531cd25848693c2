// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.26;

import {IERC7786GatewaySource, IERC7786Recipient} from "@openzeppelin/contracts/interfaces/draft-IERC7786.sol";
import {InteroperableAddress} from "@openzeppelin/contracts/utils/draft-InteroperableAddress.sol";
import {Quorate} from "../Quorate.sol";
import {QuorateGuard} from "../QuorateGuard.sol";

/// @title A guarded ERC-7786 gateway for one pair of OpenZeppelin's fungible bridges.
/// @notice Each chain has one gateway, whose `source` is the other. It serves `ERC20Crosschain`,
/// `BridgeERC20` and `BridgeERC7802`, and takes no fee. Never give it a bridge of ERC-721 tokens:
/// the guard would take a token's id for an amount.
/// @dev Compile with the optimizer, for Cancun or later.
contract QuorateGateway is QuorateGuard, IERC7786GatewaySource {
    struct Application {
        /// The contract on this chain that sends and receives messages.
        address bridge;
        /// Its counterpart on the source chain.
        address remoteBridge;
        /// The asset of the guard's allowance. For an `ERC20Crosschain` it is `bridge`.
        address token;
        /// Each transfer costs the trustees gas, so smaller ones are not sent.
        uint256 leastAmount;
    }

    address public immutable bridge;
    address public immutable remoteBridge;
    address public immutable token;
    uint256 public immutable leastAmount;

    /// @notice Only the bridge sends messages.
    error NotTheBridge(address caller);
    /// @notice The gateway carries no coins, and takes no fee.
    error UnsupportedValue();
    /// @notice The message is not between the two bridges of this gateway.
    error ForeignMessage();
    /// @notice The payload is not a transfer of a fungible token.
    error MalformedMessage();
    /// @notice The tokens' receiver is zero, or is no address of 20 bytes. They would be lost.
    error InvalidReceiver(bytes receiver);
    /// @notice The transfer is smaller than `leastAmount`.
    error AmountTooSmall(uint256 amount, uint256 least);
    /// @notice The bridge did not confirm the message as ERC-7786 demands. The log stays payable.
    error NotReceived(bytes4 answer);

    constructor(Settings memory settings, Application memory application) QuorateGuard(settings, MessageSent.selector) {
        if (application.bridge == address(0)) revert InvalidSetting("bridge");
        if (application.remoteBridge == address(0)) revert InvalidSetting("remoteBridge");
        if (application.token == address(0)) revert InvalidSetting("token");
        for (uint256 i = 0; i < settings.allowances.length; ++i) {
            if (settings.allowances[i].asset != application.token) revert InvalidSetting("allowances");
        }
        bridge = application.bridge;
        remoteBridge = application.remoteBridge;
        token = application.token;
        leastAmount = application.leastAmount;
    }

    /// @notice It supports none.
    function supportsAttribute(bytes4) external pure returns (bool) {
        return false;
    }

    /// @notice Emits the log that the other gateway pays. What it refuses is not sent, so the sender keeps its tokens.
    /// @dev A pause stops it too. Forged tokens would otherwise leave in true messages, to which no watch objects.
    /// @return Zero, which in ERC-7786 says that the sender has nothing more to do.
    function sendMessage(bytes calldata recipient, bytes calldata payload, bytes[] calldata attributes)
        external
        payable
        whenNotPaused
        returns (bytes32)
    {
        if (msg.sender != bridge) revert NotTheBridge(msg.sender);
        if (msg.value > 0) revert UnsupportedValue();
        if (attributes.length > 0) revert UnsupportedAttribute(bytes4(attributes[0]));
        _requireAddress(recipient, sourceChainId, remoteBridge);
        uint256 amount = _transferOf(payload).amount;
        if (amount < leastAmount) revert AmountTooSmall(amount, leastAmount);
        emit MessageSent(0, InteroperableAddress.formatEvmV1(block.chainid, bridge), recipient, payload, 0, attributes);
        return 0;
    }

    function _paymentOf(Quorate.Log calldata log) internal view override returns (Payment memory) {
        (bytes memory sender, bytes memory recipient, bytes memory payload) = _messageOf(log);
        _requireAddress(sender, sourceChainId, remoteBridge);
        _requireAddress(recipient, block.chainid, bridge);
        return _transferOf(payload);
    }

    /// @dev The message's id is the log's hash. KEY would not be unique: a move can make it unspent.
    function _pay(Payment memory, Quorate.Log calldata log) internal override {
        (bytes memory sender,, bytes memory payload) = _messageOf(log);
        bytes32 id = Quorate.logHashOf(Quorate.Route(sourceChainId, source, block.chainid, address(this)), log);
        bytes4 answer = IERC7786Recipient(bridge).receiveMessage(id, sender, payload);
        if (answer != IERC7786Recipient.receiveMessage.selector) revert NotReceived(answer);
    }

    function _messageOf(Quorate.Log calldata log)
        private
        pure
        returns (bytes memory sender, bytes memory recipient, bytes memory payload)
    {
        return abi.decode(log.data, (bytes, bytes, bytes));
    }

    /// @dev Only the exact encoding passes. The bridge could read a longer payload as a larger payment.
    function _transferOf(bytes memory payload) private view returns (Payment memory) {
        (bytes memory from, bytes memory to, uint256 amount) = abi.decode(payload, (bytes, bytes, uint256));
        if (keccak256(payload) != keccak256(abi.encode(from, to, amount))) revert MalformedMessage();
        if (to.length != 20 || bytes20(to) == 0) revert InvalidReceiver(to);
        return Payment(token, address(bytes20(to)), amount);
    }

    /// @dev An ERC-7930 address has many spellings, and the bridges compare bytes. So only the shortest passes.
    function _requireAddress(bytes memory found, uint256 chainId, address account) private pure {
        if (keccak256(found) != keccak256(InteroperableAddress.formatEvmV1(chainId, account))) revert ForeignMessage();
    }
}
