import { readFile, rm, stat, writeFile } from "node:fs/promises";
import { composeNode } from "@quorate/node";
import { nodeSchema } from "@quorate/settings";
import { describe, expect, it } from "vitest";
import { checkSubmitterToken } from "../../doctor/key-file.ts";
import { quorate, useScratch } from "../../testing/fixtures.ts";

const ADDRESS = ["--address", "/dns4/frida.example/tcp/4007"];

const at = useScratch("test");

const create = (name: string, ...more: readonly string[]) =>
  quorate("trustee", "create", name, "--out", at(name), ...more);

async function annasCluster(): Promise<void> {
  await create("anna");
  await quorate("cluster", "create", at("anna", "card.json"), "-t", "1", "--out", at("ours"));
}

describe("trustee create", () => {
  it("makes keys that only their owner can read, and shows none of them", async () => {
    const made = await create("anna", "--json");
    expect(made.code, made.stderr).toBe(0);
    expect(JSON.parse(made.stdout)).toMatchObject({
      nodeId: "anna",
      card: at("anna", "card.json"),
    });
    for (const file of ["node.key", "evm.key", "vote.token", "read.token"]) {
      expect((await stat(at("anna", file))).mode & 0o777).toBe(0o600);
      const key = (await readFile(at("anna", file), "utf8")).trim();
      expect(
        made.stdout + made.stderr + (await readFile(at("anna", "card.json"), "utf8")),
      ).not.toContain(key);
    }
  });

  it("joins the cluster of another node's configuration, at its own address", async () => {
    await annasCluster();
    const like = ["--like", at("ours", "anna", "node.json")];
    const made = await create("frida", ...ADDRESS, ...like);
    expect(made.code, made.stderr).toBe(0);
    const read = async (file: string) => JSON.parse(await readFile(file, "utf8"));
    const anna = await read(at("ours", "anna", "node.json"));
    const frida = await read(at("frida", "node.json"));
    expect(nodeSchema.parse(frida).chain).toEqual(nodeSchema.parse(anna).chain);
    expect(frida).toMatchObject({ nodeId: "frida", charter: anna.charter, etcd: anna.etcd });
    expect(frida.network).toEqual({
      listen: ["/ip4/0.0.0.0/tcp/4007"],
      announce: ["/dns4/frida.example/tcp/4007"],
    });
    expect(made.stderr).toContain(
      `compare the cluster's charter with another trustee: ${anna.charter}`,
    );
    expect(made.stderr).toContain("chooses the endpoints too (127.0.0.1:8545)");
  });

  it("sees the chain by endpoints of its own", async () => {
    await annasCluster();
    const like = ["--like", at("ours", "anna", "node.json")];
    const rpc = ["--rpc", "https://one.example,https://two.example"];
    const made = await create("frida", ...ADDRESS, ...like, ...rpc);
    expect(made.stderr).not.toContain("warning");
    const frida = JSON.parse(await readFile(at("frida", "node.json"), "utf8"));
    expect(frida.chain.rpcUrls).toEqual(["https://one.example", "https://two.example"]);
  });

  it("makes a cluster whose contract only the version deploys that made it", async () => {
    await annasCluster();
    const file = at("ours", "submitter", "submitter.json");
    const text = await readFile(file, "utf8");
    await writeFile(file, text.replace(/("contractAddress": "0x)[0-9a-f]{4}/i, "$1abcd"));
    const deploy = ["cluster", "deploy-contract", at("ours"), "--pay-with", at("anna", "evm.key")];
    const { code, stderr } = await quorate(...deploy);
    expect([code, stderr]).toEqual([1, expect.stringContaining("Go on with that version")]);
  });

  it("never writes over a key", async () => {
    await create("anna");
    const keys = () =>
      Promise.all(["node.key", "evm.key"].map((file) => readFile(at("anna", file), "utf8")));
    const before = await keys();
    const again = await create("anna");
    expect(again).toMatchObject({ code: 1, stdout: "" });
    expect(again.stderr).toContain(`${at("anna")} is not empty`);
    expect(await keys()).toEqual(before);
  });

  it.each([
    [["Anna Two"], "node id must be"],
    [["anna", "--address", "anna.example:4001"], "like /dns4/node.example/tcp/4001"],
    [["anna", "--address", "/ip4/0.0.0.0/tcp/4001"], "what the others dial"],
    [["anna", "--address", "/ip6/::/tcp/4001"], "what the others dial"],
    [["anna", "--like", "node.json"], "--address is missing"],
    [["anna", "--rpc", "https://one.example"], "--rpc goes with --like"],
  ])("refuses %j before any key is made", async (argv, said) => {
    const [name = "", ...more] = argv;
    const { code, stderr } = await create(name, ...more);
    expect([code, stderr]).toEqual([2, expect.stringContaining(said)]);
    await expect(stat(at(name))).rejects.toThrow("ENOENT");
  });
});

describe("cluster create", () => {
  it("makes a submitter.token that the node and the doctor miss by its name", async () => {
    await annasCluster();
    const made = nodeSchema.parse(JSON.parse(await readFile(at("ours/anna/node.json"), "utf8")));
    const submitter = { ...made.submitter, tokenFile: at("ours/anna/submitter.token") };
    expect(await checkSubmitterToken(submitter)).toMatchObject([{ level: "ok" }]);
    await rm(submitter.tokenFile);
    const detail = `token file ${submitter.tokenFile} does not exist`;
    expect(await checkSubmitterToken(submitter)).toMatchObject([{ level: "fail", detail }]);
    expect(() => composeNode({ ...made, submitter }, "0")).toThrow(detail);
  });

  it("refuses a card twice, and one that was changed, and says whose it is", async () => {
    await create("anna");
    await create("ben");
    const cards = [at("anna", "card.json"), at("ben", "card.json")];
    const make = (...files: readonly string[]) =>
      quorate("cluster", "create", ...files, "--threshold", "2", "--out", at("ours"));
    const twice = await make(cards[0] ?? "", cards[0] ?? "");
    expect([twice.code, twice.stderr]).toEqual([2, expect.stringContaining("the same node id")]);
    const forged = (await readFile(cards[0] ?? "", "utf8")).replace('"anna"', '"emma"');
    await writeFile(at("emma.json"), forged);
    expect((await make(at("emma.json"))).stderr).toContain("emma.json is not signed by its own");
    const all = await make(...cards);
    expect(all.code, all.stderr).toBe(0);
    expect(all.stderr).toContain("one lost machine ends payments and changes for good");
  });
});
