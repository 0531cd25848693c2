import { expect, test } from "vitest";
import { AgreedChain } from "../../../../evm/src/calls/agreed-chain.ts";
import { listingChain } from "../../../../evm/src/testing/listing-chain.ts";
import { block } from "../../../../evm/src/testing/scripted-chain.ts";
import { hex, parts } from "../../../../evm/src/testing/test-world.ts";
import { finalizedDepth } from "./chain-facts.ts";

/** A chain of 20 blocks. Its endpoint gives this answer for the finalized block. */
function depthWith({ status = 200, ...finalized }) {
  const post = async (_, { body }) => {
    const { id, method, params } = JSON.parse(body);
    const isFinalized = params[0] === "finalized";
    const usual = listingChain({ head: 20, logs: [] })[method] ?? null;
    const result = () => (typeof usual === "function" ? usual({ params }) : usual);
    const text = JSON.stringify({ id, ...(isFinalized ? finalized : { result: result() }) });
    return { status: isFinalized ? status : 200, location: null, body: [Buffer.from(text)] };
  };
  const options = { chainId: 1_337, timeoutMs: 10_000, rpcUrls: ["http://127.0.0.1:1"] };
  return finalizedDepth(new AgreedChain(options, { ...parts(), post }, "majority"), {});
}

test("the depth counts the blocks after the finalized one", async () => {
  expect(await depthWith({ result: block({ number: hex(8) }) })).toBe(12);
});

test.each([{ result: null }, { error: { code: -32_602, message: "invalid block tag" } }])(
  "a chain that answers %j has no finalized block",
  async (answer) => {
    expect(await depthWith(answer)).toBeNull();
  },
);

test("an endpoint that fails proves nothing about the chain", async () => {
  await expect(depthWith({ status: 503 })).rejects.toThrow("503");
});
