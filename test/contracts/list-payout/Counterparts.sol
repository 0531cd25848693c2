// SPDX-License-Identifier: Apache-2.0
pragma solidity ^0.8.20;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

contract PlainToken is ERC20("Dollar", "USD") {
    function mint(address to, uint256 amount) external {
        _mint(to, amount);
    }
}

/// @notice Burns a tenth of each transfer.
contract FeeToken is PlainToken {
    function _update(address from, address to, uint256 amount) internal override {
        uint256 fee = from == address(0) ? 0 : amount / 10;
        super._update(from, to, amount - fee);
        if (fee > 0) super._update(from, address(0), fee);
    }
}

/// @notice Returns nothing from a transfer, as Tether does on Ethereum.
contract SilentToken is PlainToken {
    function transfer(address to, uint256 amount) public override returns (bool) {
        super.transfer(to, amount);
        assembly {
            return(0, 0)
        }
    }

    function transferFrom(address from, address to, uint256 amount) public override returns (bool) {
        super.transferFrom(from, to, amount);
        assembly {
            return(0, 0)
        }
    }
}

/// @notice Returns false for a transfer from or to a blocked account, and does not revert.
contract BlockingToken is PlainToken {
    mapping(address account => bool) private isBlocked;

    function setBlocked(address account, bool isBlocked_) external {
        isBlocked[account] = isBlocked_;
    }

    function transfer(address to, uint256 amount) public override returns (bool) {
        return !isBlocked[to] && super.transfer(to, amount);
    }

    function transferFrom(address from, address to, uint256 amount) public override returns (bool) {
        return !isBlocked[from] && super.transferFrom(from, to, amount);
    }
}

/// @notice Makes a prepared call once, to the contract that pays or moves it, and keeps the answer.
abstract contract CallsBack {
    bytes private data;
    bytes public answer;

    function prepare(bytes memory data_) external {
        data = data_;
    }

    function _callBack() internal {
        bytes memory prepared = data;
        delete data;
        if (prepared.length > 0) (, answer) = msg.sender.call(prepared);
    }
}

/// @notice Calls back during a transfer, as the hooks of an ERC-777 token can.
contract CallingToken is PlainToken, CallsBack {
    function _update(address from, address to, uint256 amount) internal override {
        super._update(from, to, amount);
        _callBack();
    }
}

contract Recipient is CallsBack {
    bool private refuses;

    function setRefuses(bool refuses_) external {
        refuses = refuses_;
    }

    receive() external payable {
        require(!refuses, "no ether, please");
        _callBack();
    }
}
