import { createNodeClient } from "@quorate/api";
import { attemptIdOf, FIRST_ATTEMPT, logKeyOf, numberLogs } from "@quorate/bridge/chain";
import { encodeFunctionData, pad } from "viem";
import { CURRENT, commandLine } from "../../upgrade/lib/releases.ts";
import { deployGuard, editConfig } from "../lib/bridge/new-route.ts";
import { FINALITY } from "../lib/bridge/observer-process.ts";
import { FUNDS_WEI, setRelayStage } from "../lib/bridge/relay-stage.ts";
import { quantity } from "../lib/json-rpc.ts";
import type { Scenario } from "../lib/scenario.ts";

const VAULT = pad("0x7a", { size: 20 });
const EVENT = "Transfer(address indexed from, address indexed to, uint256 value)";
/** Each has ten transfers, and a block of its own. In each tenth, the fourth transfer goes to the vault. */
const TRANSACTIONS = 100;

const CONTRACTS = `
  import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
  import {Quorate} from "contracts/Quorate.sol";
  import {QuorateGuard} from "contracts/QuorateGuard.sol";
  contract Token is ERC20("Token", "T") {
    function spread(address[] calldata to) external {
      for (uint256 i = 0; i < to.length; i++) _mint(to[i], 1);
    }
  }
  contract Guard is QuorateGuard {
    constructor(Settings memory settings) payable QuorateGuard(settings, keccak256("Transfer(address,address,uint256)")) {}
    function _paymentOf(Quorate.Log calldata log) internal pure override returns (Payment memory) {
      require(log.topics[2] == ${pad(VAULT)});
      return Payment(address(0), address(uint160(${BigInt(VAULT)})), abi.decode(log.data, (uint256)));
    }
    function _pay(Payment memory payment, Quorate.Log calldata) internal override {
      (bool sent,) = payment.to.call{value: payment.amount}("");
      require(sent);
    }
  }`;

export const scenario: Scenario = {
  name: "filter",
  summary: "of a token's 1,000 transfers, only the ten to a vault are recorded and paid",
  short: false,
  play: async (context) => {
    // The compiler takes a second to load, which listing the scenarios must not.
    const { compileWithKit } = await import(
      "../../../packages/bridge/src/chain/testing/compile-kit.ts"
    );
    const { Token, Guard } = compileWithKit(CONTRACTS);
    const stage = await setRelayStage(context, FUNDS_WEI);
    const { bridge, source, destination, cluster, observers, relays, until } = stage;
    const [from] = await source.call("eth_accounts");
    await source.call("evm_setAutomine", false);
    const transact = async (call: object) => {
      const hash = await source.call("eth_sendTransaction", { from, gas: quantity(2e6), ...call });
      await source.call("anvil_mine", 1);
      return await source.call("eth_getTransactionReceipt", hash);
    };
    const { contractAddress: address } = await transact({ data: Token.bytecode });
    const receipts = [];
    for (let at = 0; at < TRANSACTIONS; at++) {
      const strangers = Array.from({ length: 10 }, (_, i) =>
        pad(quantity(1_000 + i), { size: 20 }),
      );
      const args = [at % 10 === 0 ? strangers.with(3, VAULT) : strangers];
      const data = encodeFunctionData({ abi: Token.abi, functionName: "spread", args });
      receipts.push(await transact({ to: address, data }));
    }
    await source.call("anvil_mine", FINALITY);
    const consumer = await deployGuard(stage, Guard, { source: address, firstSourceBlock: 0 });
    const [relay] = relays;
    for (const process of [...observers, relay]) {
      await editConfig(process, (config) => ({
        ...config,
        source: { ...config.source, address, event: EVENT, where: { to: VAULT } },
        destination: { ...config.destination, consumer },
      }));
      await process.restart({ loseState: true });
    }
    await until("ten payments", async () => (await bridge.balanceWei(VAULT)) >= 10n);
    // A stranger's log would stay open for ever, since it is never recorded.
    await until("the relay to close all its logs", async () => {
      const closed = await relay.metric("steps_total", { stage: "closed" });
      return closed >= 10 && (await relay.metric("open_logs")) === 0;
    });

    const problems: string[] = [];
    const route = { ...bridge.route, source: address, consumer };
    const logs = receipts.flatMap((receipt) => numberLogs(receipt.logs));
    const node = createNodeClient(cluster.nodes[0]);
    for (const log of logs) {
      const txId = attemptIdOf(logKeyOf(route, log), FIRST_ATTEMPT);
      const isKept = log.topics[2] === pad(VAULT);
      if (((await node.transaction(txId)) !== null) !== isKept)
        problems.push(`${txId} ${isKept ? "has no votes" : "is a stranger's, and has votes"}`);
    }
    const sent = Number(await destination.call("eth_getTransactionCount", relay.payer, "latest"));
    if (sent !== 10) problems.push(`the relay has sent ${sent} transactions`);
    const quorate = commandLine(CURRENT, context.directory);
    const follow = ({ transactionHash }) =>
      quorate.attempt("deposit", transactionHash, "--config", relay.configFile);
    const [own, strange] = [await follow(receipts[0]), await follow(receipts[1])];
    if (own.code !== 0 || !/^log 3 +paid/m.test(own.output))
      problems.push(`deposit says: ${own.output}`);
    if (!strange.output.includes("source.where")) problems.push(`deposit says: ${strange.output}`);
    return { problems, detail: { transfers: logs.length, sent } };
  },
};
