// Checks that the token which a gateway names is the token that its bridge contract actually moves.

import { contractAt, readAssetUnit, readWord } from "@quorate/bridge/chain";
import type { AgreedChain } from "@quorate/evm";
import { type DoctorCheck, verdicts } from "../../../doctor/check.ts";
import { type Consumer, contractAddressOf, readSetting } from "./consumer.ts";

/**
 * Checks both gateways, because amounts depend on both tokens. Empty if the consumer is not a
 * gateway.
 */
export async function compareBridgeTokens(consumer: Consumer): Promise<readonly DoctorCheck[]> {
  const { chains, source } = consumer;
  const remoteBridge = await readSetting(consumer, "remoteBridge");
  if (remoteBridge === null) return [];
  const bridge = await readSetting(consumer, "bridge");
  const token = await readSetting(consumer, "token");
  return [
    await compareToken("this gateway", token, chains.destination, bridge),
    await compareToken(
      "the other gateway",
      await readWord(source, "token"),
      chains.source,
      await readWord(source, "bridge"),
    ),
  ];
}

async function compareToken(
  gateway: string,
  tokenWord: bigint | null,
  chain: AgreedChain,
  bridgeWord: bigint | null,
): Promise<DoctorCheck> {
  const { ok, fail, skip } = verdicts("arguments.token");
  const named = contractAddressOf(tokenWord);
  const bridge = contractAddressOf(bridgeWord);
  const moved = bridge === null ? null : await tokenOfBridge(chain, bridge);
  if (named === null || moved === null)
    return skip(`whether ${gateway} names the token that its bridge moves`);
  if (named === moved) return ok(`${gateway} names its bridge's token`);
  return fail(
    `${gateway} names ${named}, but its bridge moves ${moved}, so amounts and allowances would be counted in the wrong token`,
    "deploy the gateway with its bridge's token",
  );
}

/**
 * The token that a bridge moves. An `ERC20Crosschain` has no `token()` view, because it is the
 * token itself.
 */
async function tokenOfBridge(chain: AgreedChain, address: string): Promise<string | null> {
  const bridge = contractAt(chain, address, {});
  const token = contractAddressOf(await readWord(bridge, "token"));
  if (token !== null) return token;
  const { decimals } = await readAssetUnit(bridge);
  return decimals === null ? null : address;
}
