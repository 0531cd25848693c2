import assert from "node:assert/strict";
import { FIRST_ATTEMPT } from "@quorate/bridge/chain";
import {
  concat,
  encodeAbiParameters,
  parseAbiParameters,
  toEventSelector,
  toHex,
  zeroHash,
} from "viem";
import { Chain, makeAccount } from "../lib/adapters/chain.ts";
import { buildAdapters, Crossing } from "../lib/adapters/crossing.ts";
import type { Hex } from "../lib/json-rpc.ts";
import type { Scenario } from "../lib/scenario.ts";

const EVENT =
  "MessageSent(bytes32 indexed sendId, bytes sender, bytes recipient, bytes payload, uint256 value, bytes[] attributes)";
const SUPPLY = 1_000n;
const ALLOWANCE = 100n;
const DELAY_SECONDS = 7_200;

/** An ERC-7930 address, on a chain whose id has two bytes. */
const on = (chain: Chain, address: Hex): Hex =>
  concat(["0x0001000002", toHex(chain.id, { size: 2 }), "0x14", address]);

const encode = (types: string, ...values): Hex =>
  encodeAbiParameters(parseAbiParameters(types), values);

export const scenario: Scenario = {
  name: "way-back",
  summary:
    "OpenZeppelin's cross-chain token goes there and back through two gateways and two clusters: a large transfer is held, a forged one is paused, and the supply stays",
  short: false,
  forgesRecords: true,
  minutesMax: 15,
  play: async (context) => {
    const { QuorateGateway, Token } = await buildAdapters();
    const chains = await Chain.startTwo(context);
    const tokens = [await chains[0].deploy(Token, SUPPLY), await chains[1].deploy(Token, 0n)];
    const crossings = [
      await Crossing.start(context, chains[1], chains[0]),
      await Crossing.start(context, chains[0], chains[1]),
    ];
    // Each gateway names the other, so their addresses are computed first.
    const addresses = await Promise.all(chains.map((chain) => chain.nextAddress()));

    /** One chain, with the gateway and the cluster that bring tokens to it. */
    const setUp = async (at: number) => {
      const [chain, token, crossing] = [chains[at], tokens[at], crossings[at]];
      const source = addresses[1 - at];
      const remoteBridge = tokens[1 - at].address;
      const guardian = await chain.fund();
      const [recorder, clusterId, sourceChainId] = crossing.consumerArguments;
      const settings = {
        recorder,
        clusterId,
        sourceChainId,
        source,
        firstSourceBlock: 0n,
        owner: chain.owner.address,
        guardians: [guardian.address],
        delaySeconds: DELAY_SECONDS,
        allowances: [{ asset: token.address, capacity: ALLOWANCE, refillSeconds: 86_400 }],
      };
      const bridges = { bridge: token.address, remoteBridge, token: token.address };
      const gateway = await chain.deploy(QuorateGateway, settings, { ...bridges, leastAmount: 1n });
      await token.write("link", gateway.address, on(chains[1 - at], remoteBridge));
      await crossing.serve({ source, consumer: gateway, settings: { event: EVENT }, guardian });
      return { chain, token, crossing, gateway };
    };
    const home = await setUp(0);
    const away = await setUp(1);

    const holder = home.chain.owner.address;
    const send = (from, to, amount: bigint) =>
      from.token.write("crosschainTransfer", on(to.chain, holder), amount);
    const untilBalance = ({ chain, crossing, token }, amount: bigint) =>
      crossing.until(
        `a balance of ${amount} on chain ${chain.id}`,
        async () => (await token.read("balanceOf", holder)) === amount,
      );
    const untilVerified = ({ crossing }, count: number) =>
      crossing.until(
        "the watch's verdict",
        async () => (await crossing.observers.at(-1).metric("watch_verified_total")) >= count,
      );
    const supplies = () => Promise.all(tokens.map((token) => token.read("totalSupply")));
    const passDelay = () => Promise.all(chains.map((chain) => chain.skip(DELAY_SECONDS + 1)));

    await send(home, away, 60n);
    await untilBalance(away, 60n);
    const gas = await away.crossing.gas("Paid");
    await send(away, home, 60n);
    await untilBalance(home, SUPPLY);
    assert.deepEqual(await supplies(), [SUPPLY, 0n]);

    await send(home, away, 5n * ALLOWANCE);
    await away.crossing.until("a hold", async () => (await away.gateway.events("Held")).length > 0);
    await untilVerified(away, 2);
    await untilVerified(home, 1);
    assert.deepEqual(await supplies(), [500n, 0n]);
    await passDelay();
    await untilBalance(away, 500n);
    assert.equal(await away.gateway.read("paused"), false);

    context.say("t stolen keys forge a transfer");
    const thief = makeAccount().address;
    const payload = encode("bytes, bytes, uint256", on(home.chain, thief), thief, SUPPLY);
    const ends = [home, away].map(({ chain, token }) => on(chain, token.address));
    const data = encode("bytes, bytes, bytes, uint256, bytes[]", ...ends, payload, 0n, []);
    const forged = await away.crossing.forge([toEventSelector(EVENT), zeroHash], data);
    await away.crossing.until("the pause", () => away.gateway.read("paused"));
    await passDelay();
    const presenting = away.gateway.write("present", forged, BigInt(FIRST_ATTEMPT));
    await assert.rejects(presenting, /EnforcedPause/);
    assert.deepEqual(await supplies(), [500n, 500n]);
    assert.equal(await home.gateway.read("paused"), false);
    return { problems: [], detail: gas };
  },
};
