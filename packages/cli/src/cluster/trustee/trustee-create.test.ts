import { readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { composeNode } from "@quorate/node";
import { loadSettings, nodeSchema } from "@quorate/platform/settings";
import { describe, expect, it } from "vitest";
import { checkForeignKeys } from "../../doctor/keys/foreign-keys.ts";
import { checkSubmitterToken } from "../../doctor/keys/key-file.ts";
import { done, failure, quorate, readJson, useScratch } from "../../testing/fixtures.ts";

const ADDRESS = ["--address", "/dns4/frida.example/tcp/4007"];

const RPC = ["--rpc", "http://127.0.0.1:8545"];

const at = useScratch("test");

const create = (name: string, ...more: readonly string[]) =>
  quorate("trustee", "create", name, "--out", at(name), ...more);

const ours = (...more: readonly string[]) => [
  "cluster",
  "create",
  at("anna/card.json"),
  "-t",
  "1",
  "--out",
  at("ours"),
  ...more,
];

/** @returns the flags of a trustee that joins it */
async function annasCluster(...more: readonly string[]): Promise<readonly string[]> {
  await create("anna");
  await done(...ours(...more));
  return [...ADDRESS, ...RPC, "--like", at("ours/anna/node.json")];
}

describe("trustee create", () => {
  it("gives a joining node a copy of its RPC headers, and writes nothing for a bad file", async () => {
    const flags = [...(await annasCluster()), "--rpc-headers-file", at("keys.txt")];
    await writeFile(at("keys.txt"), "a-bare-key", { mode: 0o600 });
    expect(await create("frida", ...flags)).toMatchObject(failure(2, "line 1 must be a URL"));
    expect(await readdir(at())).not.toContain("frida");
    const line = "https://rpc.frida.example x-api-key: a-bare-key\n";
    await writeFile(at("keys.txt"), line);
    expect((await create("frida", ...flags)).code).toBe(0);
    const { rpcHeadersFile } = readJson(at("frida/node.json"));
    expect(await readFile(at("frida", rpcHeadersFile), "utf8")).toBe(line);
  });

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
    const made = await create("frida", ...(await annasCluster()));
    expect(made.code, made.stderr).toBe(0);
    const anna = readJson(at("ours/anna/node.json"));
    const frida = readJson(at("frida/node.json"));
    expect(frida.chain).toMatchObject({ ...anna.chain, rpcUrls: [RPC[1]] });
    expect(frida).toMatchObject({ nodeId: "frida", charter: anna.charter, etcd: anna.etcd });
    expect(frida.network).toEqual({
      listen: ["/ip4/0.0.0.0/tcp/4007"],
      announce: ["/dns4/frida.example/tcp/4007"],
    });
    expect(made.stderr).toContain(
      `compare the cluster's charter with another trustee: ${anna.charter}`,
    );
  });

  it("gives new keys the first charter of the old directory, and proposes to replace", async () => {
    const names = ["anna", "ben", "cleo", "dora"];
    for (const name of names) await create(name);
    const cards = names.map((name) => at(name, "card.json"));
    await done(
      "cluster",
      "create",
      ...cards,
      "-t",
      "3",
      "--order",
      "trustees",
      "--out",
      at("ours"),
    );
    const like = [...ADDRESS, ...RPC, "--like", at("ours/anna/node.json")];
    const made = await quorate("trustee", "create", "anna", "--out", at("new"), ...like);
    expect(readJson(at("new/charter.json"))).toEqual(readJson(at("ours/charter.json")));
    expect(made.stderr).toContain("trustee replace anna card.json");
    expect(made.stderr).not.toContain("first charter.json");

    await writeFile(at("ours/anna/charter.json"), "{}");
    const joined = await create("frida", ...like);
    await expect(stat(at("frida/charter.json"))).rejects.toThrow("ENOENT");
    expect(joined.stderr).toContain("put the cluster's first charter.json into");
    expect(joined.stderr).toContain("trustee add card.json");
  });

  it("sees the chain by endpoints of its own", async () => {
    const rpcUrls = ["https://one.example", "https://two.example"];
    const made = await create("frida", ...(await annasCluster()), "--rpc", rpcUrls.join(","));
    expect(made.stderr).not.toContain("warning");
    expect(readJson(at("frida/node.json")).chain.rpcUrls).toEqual(rpcUrls);
  });

  it("trusts a sole provider on another machine only with --own-endpoint", async () => {
    const flags = [
      ...(await annasCluster()),
      "--rpc",
      "https://one.example/a,https://one.example/b",
    ];
    expect(await create("frida", ...flags)).toEqual(failure(2, "one.example is the only provider"));
    await expect(stat(at("frida"))).rejects.toThrow("ENOENT");
    expect((await create("frida", ...flags, "--own-endpoint")).code).toBe(0);
    expect(readJson(at("frida/node.json")).chain.quorum).toBe(1);

    await create("gus", ...ADDRESS, ...RPC, "--like", at("frida/node.json"));
    expect(readJson(at("gus/node.json")).chain).not.toHaveProperty("quorum");
  });

  it("makes a cluster whose contract only the version deploys that made it", async () => {
    await annasCluster();
    const file = at("ours", "submitter", "submitter.json");
    const text = await readFile(file, "utf8");
    await writeFile(file, text.replace(/("contractAddress": "0x)[0-9a-f]{4}/i, "$1abcd"));
    const deploy = ["cluster", "deploy-contract", at("ours"), "--pay-with", at("anna", "evm.key")];
    expect(await quorate(...deploy)).toEqual(failure(1, "Go on with that version"));
  });

  it("never writes over a key", async () => {
    await create("anna");
    const keys = () =>
      Promise.all(["node.key", "evm.key"].map((file) => readFile(at("anna", file), "utf8")));
    const before = await keys();
    expect(await create("anna")).toEqual(failure(1, `${at("anna")} is not empty`));
    expect(await keys()).toEqual(before);
  });

  it.each([
    [["Anna Two"], "node id must be"],
    [["anna", "--address", "anna.example:4001"], "like /dns4/node.example/tcp/4001"],
    [["anna", "--address", "/ip4/0.0.0.0/tcp/4001"], "what the others dial"],
    [["anna", "--address", "/ip6/::/tcp/4001"], "what the others dial"],
    [["anna", "--like", "node.json"], "--address is missing"],
    [["anna", ...ADDRESS, "--like", "node.json"], "--rpc is missing"],
    [["anna", "--rpc", "https://one.example"], "--rpc goes with --like"],
    [["anna", "--etcd", "https://etcd.example"], "--etcd and --listen go with --like"],
  ])("refuses %j before any key is made", async (argv, said) => {
    const [name = "", ...more] = argv;
    expect(await create(name, ...more)).toEqual(failure(2, said));
    await expect(stat(at(name))).rejects.toThrow("ENOENT");
  });
});

describe("a guardian's key", () => {
  it.each([
    ["anna", "anna-observer"],
    ["node", "observer"],
  ])("is advised outside the node's directory %s", async (name, place) => {
    const key = at(place, "guardian.key");
    expect((await create(name)).stderr).toContain(`bridge key ${key}\n`);
    expect((await quorate("bridge", "key", key)).stderr).not.toContain("warning");
  });

  it("in the node's directory is warned of, under any name that a configuration gives it", async () => {
    await create("frida", ...(await annasCluster()));
    const node = loadSettings({ schema: nodeSchema, file: at("frida/node.json"), env: {} }).value;
    expect(checkForeignKeys(node)).toEqual([]);
    const files = ["frida/eur.secret", "frida/guardian.key", "frida/pay/relay.key"].map((one) =>
      at(one),
    );
    for (const file of files)
      expect((await quorate("bridge", "key", file)).stderr).toContain("in a node's directory");
    const [address, rpcUrls] = [`0x${"11".repeat(20)}`, ["https://one.example"]];
    const observer = {
      node: { url: "http://127.0.0.1:7701", tokenFile: "vote.token" },
      source: { rpcUrls, chainId: 1, address, event: "Deposit()", startBlock: 1 },
      destination: { chainId: 2, consumer: address },
      watch: { rpcUrls, startBlock: 1, keyFile: "eur.secret" },
    };
    await writeFile(at("frida/observer.json"), JSON.stringify(observer));
    const found = checkForeignKeys(node);
    expect(found).toMatchObject([
      { level: "warn", detail: expect.stringContaining(files.join(", ")) },
    ]);
  });
});

describe("cluster create", () => {
  it("makes a cluster from cards, tells no key, and never writes over one", async () => {
    await create("anna");
    const made = await quorate(...ours("--json"));
    expect(JSON.parse(made.stdout)).toMatchObject({ clusterId: "quorate", threshold: 1 });
    const inside = async (path: string) => (await readdir(at("ours", path))).toSorted().join(" ");
    expect(await Promise.all([".", "anna", "submitter"].map(inside))).toEqual([
      ".gitignore anna charter.json submitter",
      "node.json submitter.token",
      "operate.token read.token submitter.json submitter.key tokens.json",
    ]);
    const key = await readFile(at("ours/submitter/submitter.key"), "utf8");
    expect(made.stdout + made.stderr).not.toContain(key.trim());
    expect(await quorate(...ours())).toEqual(failure(1, `${at("ours")} is not empty`));
    expect(await readFile(at("ours/submitter/submitter.key"), "utf8")).toBe(key);
  });

  it("makes a submitter.token that the node and the doctor miss by its name", async () => {
    await annasCluster();
    const node = readJson(at("ours/anna/node.json"));
    const made = nodeSchema.parse({ ...node, chain: { ...node.chain, rpcUrls: [RPC[1]] } });
    const submitter = { ...made.submitter, tokenFile: at("ours/anna/submitter.token") };
    expect(await checkSubmitterToken(submitter)).toMatchObject([{ level: "ok" }]);
    await rm(submitter.tokenFile);
    const detail = `token file ${submitter.tokenFile} does not exist`;
    expect(await checkSubmitterToken(submitter)).toMatchObject([{ level: "fail", detail }]);
    expect(() => composeNode({ ...made, submitter }, "0", "")).toThrow(detail);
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
  });
});
