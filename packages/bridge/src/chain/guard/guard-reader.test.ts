import { memoryLogger, SimClock } from "@quorate/testkit";
import { toFunctionSelector, toHex } from "viem";
import { describe, expect, test } from "vitest";
import { AgreedChain } from "../../../../evm/src/calls/agreed-chain.ts";
import { createRpcEndpoint } from "../../../../evm/src/rpc/json-rpc.ts";
import { ConsumerHistory } from "./consumer-history.ts";
import { GuardReader } from "./guard-reader.ts";
import { approvalPayoutBytecode, guardedPayoutBytecode } from "./guard.generated.ts";

const GUARD = toHex(1, { size: 20 });
const url = "http://127.0.0.1:1";
const UNEXPLAINED = { code: -32_603, message: "Internal error" };

/** An endpoint that fails with this error at each view except the guard's delay. */
function endpointOf(code, error) {
  const post = async (_url, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const isDelay = params[0]?.data === toFunctionSelector("delaySeconds()");
    const results = { eth_chainId: "0x1", eth_getCode: code };
    const result = isDelay ? toHex(60, { size: 32 }) : results[method];
    const text = JSON.stringify(result === undefined ? { id, error } : { id, result });
    return { status: 200, location: null, body: [Buffer.from(text)] };
  };
  return { post, clock: new SimClock(), logger: memoryLogger() };
}

function serviceReader(endpoint) {
  return new GuardReader(GUARD, createRpcEndpoint({ url, timeoutMs: 1_000 }, endpoint).call);
}

function commandReader(endpoint) {
  const options = { rpcUrls: [url], chainId: 1, timeoutMs: 1_000 };
  return new ConsumerHistory(new AgreedChain(options, endpoint, "majority"), GUARD, 5, {}).guard;
}

describe.each([
  ["a service", serviceReader],
  ["a command", commandReader],
])("%s", (_, readerOf) => {
  test.each([
    { code: -32_000, message: "execution reverted" },
    { code: -32_015, message: "VM execution error.", data: "revert" },
    { code: -32_008, message: "CONTRACT_REVERT_EXECUTED" },
    { code: -32_603, message: "Unknown error invoking RPC" },
    UNEXPLAINED,
  ])("recognizes a basic guard whose revert is worded as $message", async (error) => {
    expect(
      await readerOf(endpointOf(guardedPayoutBytecode, error)).approvalsRequired(5),
    ).toBeNull();
  });

  test.each([
    ["an approval guard", approvalPayoutBytecode],
    ["a proxy", "0x363d3d37"],
    ["lost state", "0x"],
    ["unreadable code", undefined],
  ])("does not take %s for a basic guard after an unexplained error", async (_kind, code) => {
    const reader = readerOf(endpointOf(code, UNEXPLAINED));
    await expect(reader.approvalsRequired(5)).rejects.toThrow("Internal error");
  });
});
