import { compileWithKit } from "./compile-kit.ts";

/** The shipped adapters, and what a test needs around them. */
export const compileAdapters = () =>
  compileWithKit(
    `
    import "contracts/adapters/QuorateApprovalGateway.sol";
    import "contracts/adapters/QuorateDvn.sol";
    import "contracts/adapters/QuorateDvnSource.sol";
    import "contracts/adapters/QuorateGateway.sol";
    import "contracts/adapters/QuorateIsm.sol";
    import "contracts/adapters/QuorateRepeatableDvn.sol";
    import "@openzeppelin/contracts/crosschain/CrosschainLinked.sol";
    import "@openzeppelin/contracts/token/ERC20/extensions/ERC20Crosschain.sol";

    contract Token is ERC20Crosschain {
      constructor(uint256 supply) ERC20("Token", "T") CrosschainLinked(new Link[](0)) {
        _mint(msg.sender, supply);
      }
      function link(address gateway, bytes calldata counterpart) external {
        _setLink(gateway, counterpart, true);
      }
    }

    /// A LayerZero application that takes each message, and lets its deployer configure it.
    contract Inbox {
      struct Origin { uint32 eid; bytes32 sender; uint64 nonce; }
      event Received(bytes message);
      constructor(address endpoint) {
        (bool ok,) = endpoint.call(abi.encodeWithSignature("setDelegate(address)", msg.sender));
        require(ok);
      }
      function allowInitializePath(Origin calldata) external pure returns (bool) {
        return true;
      }
      function lzReceive(Origin calldata, bytes32, bytes calldata message, address, bytes calldata) external {
        emit Received(message);
      }
    }

    /// The same with the view and the event of LayerZero's OApp. It can also send an empty packet.
    contract PeeredInbox is Inbox {
      struct Request { uint32 eid; bytes32 receiver; bytes message; bytes options; bool paysInToken; }
      address public immutable endpoint;
      mapping(uint32 => bytes32) public peers;
      event PeerSet(uint32 eid, bytes32 peer);
      constructor(address own) Inbox(own) {
        endpoint = own;
      }
      function setPeer(uint32 eid, bytes32 peer) external {
        peers[eid] = peer;
        emit PeerSet(eid, peer);
      }
      function send(uint32 eid) external {
        Request memory request = Request(eid, peers[eid], "", hex"0003", false);
        (bool ok,) = endpoint.call(abi.encodeWithSignature("send((uint32,bytes32,bytes,bytes,bool),address)", request, msg.sender));
        require(ok);
      }
    }

    /// Stands for a LayerZero executor or verifier that asks no fee.
    contract FreeWorker {
      fallback(bytes calldata) external returns (bytes memory) {
        return abi.encode(0);
      }
    }

    /// Stands for any other contract. It makes calls in its own name, and answers each call with zero.
    contract StandIn {
      event Called(bytes data);
      function forward(address to, bytes calldata data, uint256 value) external {
        (bool ok, bytes memory answer) = to.call{value: value}(data);
        if (!ok) assembly { revert(add(answer, 32), mload(answer)) }
      }
      fallback(bytes calldata data) external returns (bytes memory) {
        emit Called(data);
        return abi.encode(0);
      }
    }`,
    { evmVersion: "cancun" },
  );
