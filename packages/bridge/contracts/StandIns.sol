// These contracts are never deployed. A simulated transfer runs their code in place of a real contract's.

import {IQuorateRecorder256} from "contracts/IQuorateRecorder256.sol";

/// @notice The real contract may offer this function, so the revert proves nothing about its caller.
error NotSimulated();

/// @title A token whose every transfer succeeds, so that a simulation needs no funds.
contract TokenStandIn {
    uint256 public decimals;
    uint256 private _balance;

    event Transfer(address indexed from, address indexed to, uint256 amount);

    /// @dev It grows with each transfer, because a vault may measure what has arrived.
    function balanceOf(address) external view returns (uint256) {
        return _balance;
    }

    /// @dev `transfer`, `transferFrom` and the usual `mint` all end with a recipient and an amount.
    /// Only the event of `transfer` has a sender, because only that spends the caller's own balance.
    fallback(bytes calldata call) external returns (bytes memory) {
        if (call.length < 68) revert NotSimulated();
        (address to, uint256 amount) = abi.decode(call[call.length - 64:], (address, uint256));
        bool isOwnBalance = msg.sig == bytes4(keccak256("transfer(address,uint256)"));
        // This fails if the caller wanted a view with two arguments, such as `allowance`.
        try this.recordTransfer{gas: 100_000}(isOwnBalance ? msg.sender : address(0), to, amount) {
            return abi.encode(true);
        } catch {
            revert NotSimulated();
        }
    }

    function recordTransfer(address from, address to, uint256 amount) external {
        _balance += amount;
        emit Transfer(from, to, amount);
    }
}

/// @title A recorder that has the same result for every id.
contract RecorderStandIn {
    uint256 private _result;

    function recordsOf(bytes32[] calldata) external view returns (IQuorateRecorder256.Record[] memory records) {
        records = new IQuorateRecorder256.Record[](1);
        records[0] = IQuorateRecorder256.Record(_result, 1, true);
    }

    fallback() external {
        revert NotSimulated();
    }
}

/// @title Deploys its call data as a contract. Anvil cannot simulate a transaction without a recipient.
contract CreatorStandIn {
    fallback() external {
        bytes memory code = msg.data;
        assembly ("memory-safe") {
            pop(create(0, add(code, 32), mload(code)))
        }
    }
}
