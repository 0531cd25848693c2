import { type Bytes32, parseEvmAddress, unwrap } from "@quorate/core";
import { recorderAddressOf, WELL_KNOWN_FACTORY } from "@quorate/evm";
import { testCluster } from "@quorate/testkit";
import { expect, it } from "vitest";
import { checkContract } from "./contract.ts";

const { set: first } = testCluster({ trustees: 3, threshold: 2 });
const OTHER = unwrap(parseEvmAddress(`0x${"ab".repeat(20)}`));

it.each([
  ["of this version", recorderAddressOf(first), first.fingerprint, "ok", null],
  ["that is not there yet", recorderAddressOf(first), null, "fail", "cluster deploy-contract"],
  ["of another cluster", OTHER, null, "fail", "set chain.contractAddress"],
  ["of another version", OTHER, first.fingerprint, "fail", "keep using the version that deployed"],
])("of a contract %s it says what to do", async (_name, contractAddress, held, level, advice) => {
  const settings = {
    charter: first.fingerprint,
    chain: { contractAddress, factoryAddress: WELL_KNOWN_FACTORY },
  };
  const config = { ok: true, value: { signed: [{ charter: first, signatures: [] }] } } as const;
  const charterAt = (): Promise<Bytes32 | null> => Promise.resolve(held);
  const said = await checkContract(settings, config, { charterAt });
  expect(said.level).toBe(level);
  expect(said.advice ?? "").toContain(advice ?? "");
});
