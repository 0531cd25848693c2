import { anchorDocument, batchDocument, charterDocument, signingDigest } from "@quorate/core";
import { testCluster } from "@quorate/testkit";
import { privateKeyToAccount } from "viem/accounts";
import { expect, test } from "vitest";
import { http, refusal, serve } from "../testing/scripted-rpc.ts";
import { ADDRESS, KEY, ORDER, parts } from "../testing/test-world.ts";
import { createCertificateSigner } from "./certificate-signer.ts";
import { createRemoteCertificateSigner } from "./remote-certificate-signer.ts";

const { set } = testCluster({ trustees: 5, threshold: 4 });
const charter = set.fingerprint;
const DOMAIN = { chainId: 31_337, contract: ADDRESS };
const items = [
  { txId: "a", value: 0n },
  { txId: "b", value: 2n ** 64n - 1n },
];
const RESULTS = batchDocument({ kind: "results", charter, items }, set);

/** viem hashes the fields, independently of Quorate's own encoding. */
const signs = ({ params }, key = KEY) =>
  privateKeyToAccount(key).signTypedData(JSON.parse(params[1]));
const locally = ({ id }) =>
  createCertificateSigner({ privateKey: KEY }).sign(signingDigest(id, DOMAIN));

async function signerThat(answer) {
  const { url } = await serve({ eth_signTypedData: answer });
  return createRemoteCertificateSigner({ url, address: ADDRESS, timeoutMs: 20_000 }, parts());
}

test.for([
  RESULTS,
  batchDocument(
    { kind: "results", charter, items: [...items, { txId: "c", value: 2n ** 255n }] },
    set,
  ),
  batchDocument({ kind: "aborts", charter, txIds: ["a", "b"] }, set),
  anchorDocument(charter, 70_000, set.document),
  charterDocument(set),
])("$type gets the same signature as from a key in memory", async (document) => {
  const signer = await signerThat((request) => signs(request));
  expect(await signer.signTyped(document, DOMAIN)).toBe(locally(document));
});

const GOOD = locally(RESULTS);
const isEven = GOOD.endsWith("1b");

test("a last byte of 0 or 1 is converted", async () => {
  const signer = await signerThat(() => GOOD.slice(0, -2) + (isEven ? "00" : "01"));
  expect(await signer.signTyped(RESULTS, DOMAIN)).toBe(GOOD);
});

const highS = (ORDER - BigInt(`0x${GOOD.slice(66, 130)}`)).toString(16);

test.for([
  ["another key's signature", (request) => signs(request, `0x${"11".repeat(32)}`)],
  ["a signature on something else", () => locally(charterDocument(set))],
  ["a high s", () => GOOD.slice(0, 66) + highS + (isEven ? "1c" : "1b")],
  ["a cut signature", () => GOOD.slice(0, 100)],
  ["no signature", () => null],
])("%s is refused", async ([, answer]) => {
  const signer = await signerThat(answer);
  await expect(signer.signTyped(RESULTS, DOMAIN)).rejects.toMatchObject({ code: "MISMATCH" });
  expect(signer.problem).toContain("is not to be trusted");
});

test.for([
  ["ends an outage", http(503), null],
  [
    "does not hide a refusal of results",
    refusal("not allowed"),
    expect.stringContaining("not allowed"),
  ],
])("a good probe %s", async ([, failure, problem]) => {
  const failures = [failure];
  const signer = await signerThat((request) => failures.pop() ?? signs(request));
  await expect(signer.signTyped(RESULTS, DOMAIN)).rejects.toThrow("signer");
  expect(signer.problem).not.toBeNull();
  await signer.probe();
  expect(signer.problem).toEqual(problem);
  await signer.signTyped(RESULTS, DOMAIN);
  expect(signer.problem).toBeNull();
});
