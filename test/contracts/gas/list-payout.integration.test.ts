import { PAYOUT_TYPES, rootOfRow } from "@quorate/core";
import { encodeDeployData, encodeFunctionData, keccak256, toHex, zeroAddress } from "viem";
import { describe, test } from "vitest";
import { compileWithKit } from "../../../packages/bridge/src/chain/testing/compile-kit.ts";
import { accountOf, OWNER } from "../../e2e/matrix/chain/bridge.ts";
import { expectPublished } from "./page.ts";
import { openRecorder } from "./recorder-stage.ts";
import { FORKS, VmChain } from "./vm-chain.ts";

const COIN = 10n ** 18n;
const BUDGET = 1_000n * COIN;
const DELAY_SECONDS = 3_600;
/** The proofs of lists of about a thousand and a million rows have this many hashes. */
const PROOF_LENGTHS = [10, 20];

const contracts = compileWithKit(
  `import "contracts/examples/ListPayout.sol";
  import "@openzeppelin/contracts/token/ERC20/ERC20.sol";
  contract Dollar is ERC20("Dollar", "USD") { constructor() { _mint(msg.sender, 1e30); } }`,
  { evmVersion: "cancun" },
);

describe.each(FORKS)("at %s", (fork) => {
  test.for(["ether", "token"])("a list in %s costs what is published", async (asset) => {
    const from = OWNER.address;
    const chain = await VmChain.open(fork, [from]);
    const recorder = await openRecorder(chain, { trustees: 1, threshold: 1, valueBits: 256 });
    const deploy = (name: string, args: unknown[]) =>
      chain.transact({ from, data: encodeDeployData({ ...contracts[name], args }) });
    const token = asset === "token" ? (await deploy("Dollar", [])).created : zeroAddress;
    const settings = [
      recorder.address,
      recorder.clusterId,
      token,
      from,
      from,
      DELAY_SECONDS,
      86_400,
    ];
    const { created: payout, gasUsed: deployment } = await deploy("ListPayout", settings);
    const gasOf = async (functionName: string, args: unknown[], value = 0n) => {
      const data = encodeFunctionData({ ...contracts["ListPayout"], functionName, args });
      return (await chain.transact({ from, to: payout, data, value })).gasUsed;
    };
    if (asset === "token") {
      const approval = { functionName: "approve", args: [payout, 10n * BUDGET] };
      const data = encodeFunctionData({ ...contracts["Dollar"], ...approval });
      await chain.transact({ from, to: token, data });
    }

    const periods = [];
    for (const length of PROOF_LENGTHS) {
      const period = length;
      const to = accountOf(1_000 + period).address.toLowerCase();
      const proof = Array.from({ length }, (_, at) => keccak256(toHex(at)));
      const root = rootOfRow(PAYOUT_TYPES, [to, COIN.toString()], proof);
      const result = { txId: `payout-${payout}-${period}:1`, value: BigInt(root) };
      await chain.transact(recorder.callOf(recorder.deliveryOf([result])));
      const fund = await gasOf("fund", [period, BUDGET], asset === "ether" ? BUDGET : 0n);
      const open = await gasOf("open", [period]);
      chain.timeSeconds += BigInt(DELAY_SECONDS);
      periods.push({ fund, open, claim: await gasOf("claim", [period, to, COIN, proof]) });
    }
    const [{ fund, open, claim }, large] = periods;
    expectPublished([asset, fork], [fund, open, claim, large.claim, deployment]);
  });
});
