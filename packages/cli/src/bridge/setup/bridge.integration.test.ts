import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname } from "node:path";
import { text } from "node:stream/consumers";
import {
  approvalGuardAbi,
  approvalPayoutAbi,
  approvalPayoutBytecode,
  DEPOSIT_EVENT,
  eventTopicOf,
  guardAbi,
  guardedPayoutAbi,
  guardedPayoutBytecode,
  payoutAbi,
  payoutBytecode,
} from "@quorate/bridge/chain";
import { startAnvil } from "@quorate/dev/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { done, failure, quorate, readJson, serve, useScratch } from "../../testing/fixtures.ts";
import { startKeyedProvider } from "../../testing/keyed-provider.ts";
import { startSigner } from "../../testing/web3signer.ts";

const scratch = useScratch();
// One chain plays both parts, and the recorder stands in for the source contract.
const chain = await startAnvil();
afterAll(() => chain.stop());
const { rpcUrl, chainId } = chain;
const headers = { "content-type": "application/json" };
const forward = async (body) => (await fetch(rpcUrl, { method: "POST", headers, body })).text();
const rpc = async (method, ...params) =>
  JSON.parse(await forward(JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }))).result;
const fund = (address) => rpc("anvil_setBalance", address, `0x${(10n ** 18n).toString(16)}`);
const save = (name, json) => {
  mkdirSync(dirname(scratch(name)), { recursive: true });
  writeFileSync(scratch(name), JSON.stringify(json, null, 2));
  return scratch(name);
};
const ENDPOINTS = ["--source-rpc", rpcUrl, "--rpc", rpcUrl];
/** The stand-in for the source takes no deposit. */
const UNPROVEN = ["--allow-mismatch", "checks.deposit"];
/** Most tests use a basic guard, as earlier releases have deployed it. */
const BASIC = [...UNPROVEN, "--allow-mismatch", "guard"];
const FEW_APPROVALS = ["--allow-mismatch", "arguments.approvalsRequired"];
const MULTISIG = `0x${"7".repeat(40)}`;

let written;
let guardian;
let keys = 0;

async function newPayer() {
  const file = scratch(`payer-${keys++}.key`);
  const address = await done("bridge", "key", file);
  await fund(address);
  const sent = async () => Number(await rpc("eth_getTransactionCount", address, "pending"));
  const deploy = (bridge, ...more) =>
    quorate(
      "bridge",
      "deploy",
      bridge,
      "--cluster",
      scratch("prod"),
      "--artifact",
      scratch("Guard.json"),
      "--pay-with",
      file,
      ...ENDPOINTS,
      ...BASIC,
      ...more,
    );
  return { file, address, sent, deploy };
}

/** Each file gets its own directory, because `deploy` refuses a guard that overlaps a neighbour. */
async function deployed(name, bridge, ...more) {
  const file = save(`of-${name}/${name}`, bridge);
  const { code, stderr } = await (await newPayer()).deploy(file, ...more);
  expect(code, stderr).toBe(0);
  return file;
}

const createCluster = (name, ...more) =>
  quorate(
    ..."cluster create --trustees 4 --threshold 3 --order trustees".split(" "),
    "--out",
    scratch(name),
    ...more,
  );

beforeAll(async () => {
  await createCluster(
    "prod",
    "--value-bits",
    "256",
    "--deadline-ms",
    "15m",
    "--rpc",
    `${rpcUrl}/?coordinator`,
  );
  const source = await done(
    "cluster",
    "deploy-contract",
    scratch("prod"),
    "--pay-with",
    (await newPayer()).file,
  );
  guardian = await done("bridge", "key", scratch("prod/trustee-1/guardian.key"));
  save("Guard.json", { abi: [...guardAbi, ...guardedPayoutAbi], bytecode: guardedPayoutBytecode });
  save("Payout.json", { abi: payoutAbi, bytecode: payoutBytecode });
  await rpc("anvil_setCode", MULTISIG, "0x00");
  const allowances = [{ asset: "native", capacity: "1.5 tokens", refill: "1d" }];
  written = {
    name: "ether",
    source: { chainId, address: source, event: DEPOSIT_EVENT, startBlock: 1 },
    destination: { chainId },
    guard: { owner: MULTISIG, delay: "24h", guardians: { anna: guardian }, allowances },
  };
});

test("a key is private, and is never written over", async () => {
  const file = scratch("prod/trustee-1/guardian.key");
  expect(await done("bridge", "key", file)).toBe(guardian);
  expect(statSync(file).mode & 0o777).toBe(0o600);
});

test("a cluster of 64 bits is refused", async () => {
  await createCluster("narrow", "--value-bits", "64");
  const { deploy } = await newPayer();
  expect(await deploy(save("narrow.json", written), "--cluster", scratch("narrow"))).toMatchObject(
    failure(2, "64-bit"),
  );
});

describe("deploy", () => {
  test("advises the optimizer for a contract that is too large", async () => {
    const { deploy, sent } = await newPayer();
    // This constructor returns 25,000 bytes of code.
    const bytecode = `0x6161a86000f3${"00".repeat(25_000)}`;
    const artifact = save("Large.json", { abi: [...guardAbi, ...guardedPayoutAbi], bytecode });
    const { code, stderr } = await deploy(save("large.json", written), "--artifact", artifact);
    expect(stderr).toContain("compile it with the optimizer");
    expect([code, await sent()]).toEqual([1, 0]);
  });

  test("refuses what the chain or the artifact contradicts, and sends and writes nothing", async () => {
    const { deploy, sent } = await newPayer();
    const { source, guard } = written;
    const own = /0x\w{40}\b/.exec(readFileSync(scratch("prod/trustee-2/card.json"), "utf8"))[0];
    const token = [{ ...guard.allowances[0], asset: guardian }];
    for (const [change, key] of [
      [{ source: { ...source, chainId: 5 } }, "line 4, source.chainId"],
      [{ source: { ...source, address: guardian } }, "line 5, source.address"],
      [{ source: { ...source, event: "Deposit(address,uint128)" } }, "line 6, source.event"],
      [{ destination: { chainId: 5 } }, "line 10, destination.chainId"],
      [{ guard: { ...guard, guardians: { anna: own } } }, "line 16, guard.guardians.anna"],
      [{ guard: { ...guard, allowances: token } }, "line 21, guard.allowances.0.capacity"],
      [{ arguments: { token: 1 } }, "line 27, arguments.token"],
      [
        { source: { ...source, finality: 4 }, arguments: { confirmationsMax: 5 } },
        "line 8, source.finality",
      ],
      [{ arguments: { confirmationsMax: 512 } }, "--allow-mismatch source.finality"],
      [
        {
          source: { ...source, event: "Dispatch(address,uint32,bytes32,bytes)" },
          arguments: {
            origin: chainId,
            sender: source.address,
            destination: chainId,
            recipient: source.address,
          },
        },
        "source.where",
      ],
    ]) {
      const file = save("wrong.json", { ...written, ...change });
      expect(await deploy(file)).toMatchObject(failure(2, key));
      expect(readJson(file)).toEqual({ ...written, ...change });
    }
    expect(await sent()).toBe(0);
  });

  test("deploys once, where its dry run said, and names who lacks funds", async () => {
    const { deploy, sent, address } = await newPayer();
    const file = save("once.json", written);
    await rpc("anvil_setBalance", address, "0x1");
    expect(await deploy(file)).toMatchObject(failure(1, `${address} has`));
    const { stdout } = await deploy(file, "--dry-run");
    expect(readJson(file)).toEqual(written);
    await fund(address);
    const lacking = new RegExp(
      `fund the guard: ${stdout}[^]*fund guardian anna[^]*fund trustee trustee-4`,
    );
    const ending = { code: 0, stdout, stderr: expect.stringMatching(lacking) };
    expect(await deploy(file)).toEqual(ending);
    expect(await deploy(file)).toEqual(ending);
    expect(await (await newPayer()).deploy(file)).toEqual(ending);
    // A copy from before the deployment.
    expect(await deploy(save("once.json", written))).toMatchObject(failure(1, stdout));
    expect(await sent()).toBe(1);
  });

  /** Fails after the file is written: its endpoint refuses the transaction, and may pass it on all the same. */
  async function interrupted(payer, isPassedOn) {
    const proxy = await serve(async (request, response) => {
      const body = await text(request);
      const { id, method } = JSON.parse(body);
      if (method !== "eth_sendRawTransaction") return response.end(await forward(body));
      if (isPassedOn) await forward(body);
      const error = { code: -32_000, message: "insufficient funds for gas * price + value" };
      response.end(JSON.stringify({ jsonrpc: "2.0", id, error }));
    });
    const file = save("interrupted/bridge.json", written);
    expect(await payer.deploy(file, "--rpc", proxy)).toMatchObject(
      failure(1, "Repeat this command"),
    );
    return { file, address: readJson(file).deployment.address };
  }

  test("keeps the nonce of a transaction that waits in the pool", async () => {
    const payer = await newPayer();
    await rpc("evm_setAutomine", false);
    onTestFinished(() => rpc("evm_setAutomine", true));
    const { file, address } = await interrupted(payer, true);
    expect(await payer.sent()).toBe(1);
    expect(await (await newPayer()).deploy(file)).toMatchObject(failure(2, "deployment.payer"));
    // A copy from before the deployment.
    expect(await payer.deploy(save("older.json", written))).toMatchObject(failure(1, "not mined"));
    const proxy = await serve(async (request, response) => {
      const body = await text(request);
      const answer = await forward(body);
      if (body.includes("eth_sendRawTransaction")) await rpc("evm_mine");
      response.end(answer);
    });
    expect(await payer.deploy(file, "--rpc", proxy)).toMatchObject({ code: 0, stdout: address });
    expect(await payer.sent()).toBe(1);
  });

  test("takes a new nonce if another transaction has used the first", async () => {
    const payer = await newPayer();
    const { file, address } = await interrupted(payer, false);
    await rpc("anvil_setNonce", payer.address, "0x1");
    await rpc("evm_mine");
    expect((await payer.deploy(file)).code).toBe(0);
    expect(readJson(file).deployment).toMatchObject({
      nonce: 1,
      address: expect.not.stringMatching(address),
    });
  });
});

describe("with a deployed guard", () => {
  let file;
  const home = (name = "") => scratch("prod/trustee-1", name);
  const configure = (bridge, ...more) =>
    quorate("bridge", "configure", "observer", bridge, "--dir", home(), ...ENDPOINTS, ...more);
  beforeAll(async () => {
    file = await deployed("bridge.json", written);
  });

  test("check names each key that differs, and a guardian without funds", async () => {
    const failed = async (bridge) => {
      const { code, stdout } = await quorate(
        "bridge",
        "check",
        bridge,
        ...ENDPOINTS,
        ...BASIC,
        "--json",
      );
      const names = JSON.parse(stdout).checks.filter(({ level }) => level === "fail");
      return [code, ...names.map(({ name }) => name)];
    };
    expect(await failed(file)).toEqual([1, "guardian anna"]);
    await fund(guardian);
    expect(await failed(file)).toEqual([0]);
    const { source, cluster, guard, ...rest } = readJson(file);
    const other = chain.accounts[0].address;
    const allowances = [{ asset: "native", capacity: "1500000000000000001 units", refill: "1d" }];
    await rpc("evm_mine");
    const changed = save("changed.json", {
      ...rest,
      deployment: { ...rest.deployment, block: rest.deployment.block + 2 },
      source: { ...source, event: "Other()", startBlock: 0 },
      cluster: { ...cluster, id: "prdo" },
      guard: { ...guard, owner: other, delay: "25h", guardians: { anna: other }, allowances },
    });
    const differing = `cluster.id source.event source.startBlock guard.owner guard.delay
      guard.guardians.anna guard.guardians guard.allowances.0 deployment.block`;
    expect(await failed(changed)).toEqual([1, ...differing.split(/\s+/)]);
    expect(
      await configure(
        save("slow.json", { ...readJson(file), guard: { ...guard, delay: "25h" } }),
        "--out",
        home(),
      ),
    ).toMatchObject(failure(2, "guard.delay"));
    expect(existsSync(home("observer.json"))).toBe(false);
  });

  test("check fails for a basic guard, and configure if the file promises approvals", async () => {
    expect(await quorate("bridge", "check", file, ...ENDPOINTS, ...UNPROVEN)).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/guard +fail +it is a basic guard/),
    });
    const promising = save("promising.json", {
      ...readJson(file),
      arguments: { approvalsRequired: 1 },
    });
    expect(await configure(promising, "--out", home())).toMatchObject(
      failure(2, "arguments.approvalsRequired: the contract is a basic guard"),
    );
  });

  test("a guardian's key in the node's directory is not taken unasked", async () => {
    expect(await configure(file)).toEqual(failure(2, `move it to ${home()}-observer`));
    expect(existsSync(`${home()}-observer`)).toBe(false);
  });

  test("a trustee gets a watch and its own endpoints, and a repeat never widens its route", async () => {
    const { deployment, source, ...rest } = readJson(file);
    const where = { to: guardian };
    const ended = save("ended.json", {
      ...rest,
      deployment,
      source: { ...source, endBlock: 90, where },
    });
    expect(await configure(ended, "--out", home())).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("fund trustee trustee-1"),
    });
    expect(readJson(home("node.json")).chain.rpcUrls).toEqual([rpcUrl]);
    const config = readJson(home("observer.json"));
    expect(config.routes).toEqual([
      {
        name: "ether",
        source: { ...source, endBlock: 90, where, rpcUrls: [rpcUrl] },
        destination: { chainId, consumer: deployment.address },
        watch: { rpcUrls: [rpcUrl], startBlock: deployment.block, keyFile: "guardian.key" },
      },
    ]);
    Object.assign(config.routes[0].source, { startBlock: 2, timeoutMs: 500 });
    const stricter = structuredClone(config);
    stricter.routes[0].source.finality = 64;
    save("prod/trustee-1/observer.json", stricter);
    expect((await configure(file)).stderr).toMatch(/startBlock stays 2[^]*endBlock stays 90/);
    delete config.routes[0].source.where;
    expect(readJson(home("observer.json"))).toEqual(config);
  });

  test("a consumer that is no guard becomes a second route, under another name only", async () => {
    const plain = {
      ...written,
      guard: undefined,
      destination: { chainId, function: "pay" },
      arguments: { vault: written.source.address },
    };
    const second = await deployed("plain.json", plain, "--artifact", scratch("Payout.json"));
    const before = readFileSync(home("observer.json"), "utf8");
    expect(await configure(second)).toMatchObject(failure(2, "another name"));
    expect(readFileSync(home("observer.json"), "utf8")).toBe(before);
    expect((await configure(save("plain.json", { ...readJson(second), name: "plain" }))).code).toBe(
      0,
    );
    const { routes } = readJson(home("observer.json"));
    expect(routes.map(({ name, watch }) => [name, watch?.keyFile])).toEqual([
      ["ether", "guardian.key"],
      ["plain", undefined],
    ]);
  });

  test("an observer gets its own directory with a token, but not while its routes are in the node's", async () => {
    const own = (name = "") => scratch("prod/trustee-2-observer", name);
    expect(await configure(file, "--out", own())).toMatchObject(failure(2, "First move"));
    expect((await configure(file)).stderr).toContain("guardian.key is in a node's directory");
    const node = scratch("prod/trustee-2");
    const before = readdirSync(node);
    mkdirSync(own());
    copyFileSync(home("guardian.key"), own("guardian.key"));
    const { code, stderr } = await configure(file, "--dir", node);
    expect([code, stderr]).toEqual([0, expect.not.stringContaining("in a node's directory")]);
    expect(readdirSync(node)).toEqual(before);
    expect(readJson(own("observer.json")).routes[0].watch.keyFile).toBe("guardian.key");
    expect(readFileSync(own("vote.token"))).toEqual(readFileSync(`${node}/vote.token`));
    expect(statSync(own("vote.token")).mode & 0o777).toBe(0o600);

    writeFileSync(`${node}/outcomes.journal`, "");
    const moved = await configure(file, "--dir", node, "--out", own(), "--rpc", `${rpcUrl}/?new`);
    expect(moved.stderr).toContain("node.json still has the old endpoints");
  });

  test("a relay gets a configuration that doctor accepts, but not with a guardian's key", async () => {
    mkdirSync(scratch("relay"));
    const words = ["bridge", "configure", "relay", file, "--dir", scratch("relay"), ...ENDPOINTS];
    expect(await quorate(...words, "--key", home("guardian.key"))).toMatchObject(
      failure(2, "guardian's key"),
    );
    await fund(await done("bridge", "key", scratch("relay/relay.key")));
    const { checks } = JSON.parse(
      (await quorate("doctor", "--config", await done(...words, "--api-port", "0"), "--json"))
        .stdout,
    );
    expect(checks.filter(({ name }) => ["consumer", "payer"].includes(name))).toMatchObject([
      { level: "ok" },
      { level: "ok" },
    ]);
  });

  test("an observer and its new node get a copy of the RPC headers, which a repeat uses", async () => {
    const provider = await startKeyedProvider(() => rpcUrl, "first-key");
    onTestFinished(provider.stop);
    const [node, own] = [scratch("prod/trustee-3"), scratch("prod/trustee-3-observer")];
    const endpoints = ["--source-rpc", provider.url, "--rpc", provider.url];
    const words = ["--dir", node, "--out", own, "--without-watch", ...endpoints];
    const headers = scratch("headers.txt");
    writeFileSync(headers, provider.headersText(), { mode: 0o600 });
    const first = await configure(file, ...words, "--rpc-headers-file", headers);
    expect(first.code, first.stderr).toBe(0);
    for (const config of [`${node}/node.json`, `${own}/observer.json`]) {
      const copy = `${dirname(config)}/${readJson(config).rpcHeadersFile}`;
      expect(readFileSync(copy, "utf8")).toBe(provider.headersText());
      expect(statSync(copy).mode & 0o777).toBe(0o600);
    }

    provider.key = "second-key";
    writeFileSync(`${own}/rpc-headers.txt`, provider.headersText());
    expect((await configure(file, ...words)).stderr).toContain("observer.json is unchanged");
  });

  test("doctor has a theft ruled out before an empty guard is funded", async () => {
    const config = scratch("relay/relay.json");
    const { consumer } = readJson(config).destination;
    await rpc("anvil_setBalance", consumer, "0x0");
    const { checks } = JSON.parse((await quorate("doctor", "--config", config, "--json")).stdout);
    const balance = checks.find(({ name }) => name === "guard balance");
    expect(balance.level).toBe("warn");
    expect(JSON.stringify(balance)).toMatch(/rule out a theft .*, and fund/);
  });
});

describe("a second guard for one source", () => {
  const home = (name = "") => scratch("prod/trustee-3", name);
  const places = () => ["--dir", home(), "--out", home()];
  const configure = (bridge, ...more) =>
    quorate("bridge", "configure", "observer", bridge, ...places(), ...ENDPOINTS, ...more);
  const withSource = (bridge, source) => ({ ...bridge, source: { ...bridge.source, ...source } });
  const TWICE = /source.startBlock: .* from 1, .* from 1 .*paid twice.*source.sharedWith/;
  const refused = { code: 2, stderr: expect.stringMatching(TWICE) };
  const key = () => scratch("prod/trustee-1/guardian.key");
  let payer;
  let old;
  beforeAll(async () => {
    payer = await newPayer();
    old = save("two/old.json", written);
    await payer.deploy(old);
    await configure(old, "--key", key());
  });

  test("is refused until it is declared, also after the first route is removed", async () => {
    const { deploy, sent } = await newPayer();
    const copy = save("two/new.json", { ...written, name: "copy" });
    expect(await deploy(copy)).toMatchObject(refused);
    expect(await sent()).toBe(0);
    expect((await deploy(copy, "--another")).code).toBe(0);
    const config = readJson(home("observer.json"));
    expect(await configure(copy, "--without-watch")).toMatchObject(refused);
    expect(readJson(home("observer.json"))).toEqual(config);
    save("prod/trustee-3/observer.json", { ...config, routes: [] });
    expect(await configure(copy, "--without-watch")).toMatchObject(refused);
    save("prod/trustee-3/observer.json", config);
    const sharedWith = [readJson(old).deployment.address];
    save("two/new.json", withSource(readJson(copy), { sharedWith, endBlock: 50 }));
    expect((await configure(copy, "--without-watch")).code).toBe(0);
  });

  test("succeeds the first at the block after its end", async () => {
    const succeed = (source) => {
      const file = save("two/next.json", withSource({ ...written, name: "next" }, source));
      return payer.deploy(file, "--succeeds", old);
    };
    expect(await succeed({})).toMatchObject(failure(2, "source.endBlock: is missing"));
    save("two/old.json", withSource(readJson(old), { endBlock: 50 }));
    expect(await succeed({ startBlock: 52 })).toMatchObject(failure(2, "never be paid"));
    expect(await succeed({ endBlock: 50 })).toMatchObject(failure(2, "would pay nothing"));
    expect(await succeed({ address: guardian })).toMatchObject(failure(2, "another source"));
    expect(await payer.sent()).toBe(1);
    expect(await succeed({})).toMatchObject({ code: 0 });
    const next = scratch("two/next.json");
    expect(readJson(next).source.startBlock).toBe(51);
    expect(await configure(next, "--without-watch")).toMatchObject(failure(2, "paid twice"));
    expect((await configure(old)).stderr).toContain("routes.ether.source.endBlock: set to 50");
    expect(await configure(next, "--without-watch")).toMatchObject({ code: 0 });
  });

  test("a repeated configure keeps the key, and names old endpoints and a removed watch", async () => {
    writeFileSync(home("outcomes.journal"), "");
    const url = `${rpcUrl}/?secret`;
    const { stderr } = await configure(old, "--rpc", url, "--source-rpc", url);
    expect(stderr).toContain("node.json still has the old endpoints in chain.rpcUrls");
    expect(stderr).toContain("observer.json still has the old endpoints in routes.next.source");
    expect(stderr).not.toContain("secret");
    expect(readJson(home("observer.json")).routes[0].watch.keyFile).toBe(key());
    expect((await configure(old, "--without-watch")).stderr).toContain("watch of ether is removed");
  });
});

describe("a key in a remote signer", () => {
  const guardianKey = () => readFileSync(scratch("prod/trustee-1/guardian.key"), "utf8").trim();
  const configure = (role, file, ...more) =>
    quorate("bridge", "configure", role, file, ...ENDPOINTS, ...more);
  const levelOf = async (config, name) => {
    const { checks } = JSON.parse((await quorate("doctor", "--config", config, "--json")).stdout);
    return checks.find((one) => one.name.endsWith(name)).level;
  };

  test("becomes the guardian's once it signs rightly, and a repeat keeps it", async () => {
    const file = await deployed("signed.json", written);
    await fund(guardian);
    const { url, address, flags, state } = await startSigner(chainId, guardianKey());
    const config = scratch("signed/observer.json");
    const observer = (bridge, ...more) =>
      configure(
        "observer",
        bridge,
        "--dir",
        scratch("prod/trustee-4"),
        "--out",
        dirname(config),
        "--api-port",
        "0",
        ...more,
      );
    const stranger = await startSigner(chainId);
    expect(await observer(file, ...stranger.flags)).toMatchObject(
      failure(2, "guard.guardians: lacks"),
    );
    expect(await observer(file, ...flags, "--key", "x")).toMatchObject(failure(2, "leave one out"));
    state.chainId = 5;
    expect(await observer(file, ...flags)).toMatchObject(failure(1, `--chain-id ${chainId}`));
    expect(existsSync(dirname(config))).toBe(false);

    state.chainId = chainId;
    expect((await observer(file, ...flags)).code).toBe(0);
    const watch = () => readJson(config).routes[0].watch;
    expect([watch().signer, watch().keyFile]).toEqual([
      { kind: "remote", url, address },
      undefined,
    ]);
    expect(await levelOf(config, "watch guardian")).toBe("ok");
    expect((await observer(file)).stderr).toContain("is unchanged");
    const second = await deployed("twin.json", { ...written, name: "twin" });
    expect(await observer(second, ...flags)).toMatchObject(failure(2, "each needs its own key"));

    const node = readJson(scratch("prod/trustee-4/node.json"));
    save("prod/trustee-4/node.json", {
      ...node,
      evmSigner: { kind: "remote", url, address: stranger.address },
    });
    const { stderr } = await observer(file, ...flags, "--signer", `${url}/?secret`);
    expect(stderr).toContain("Give the guardian a separate signer");
    expect(stderr).not.toContain("secret");
    await observer(file, "--key", scratch("prod/trustee-1/guardian.key"));
    expect(watch()).not.toHaveProperty("signer");
  });

  test("pays for a relay, unless it is a guardian's", async () => {
    const file = await deployed("relayed.json", written);
    const config = scratch("signed-relay/relay.json");
    const relay = (...more) =>
      configure("relay", file, "--dir", dirname(config), "--api-port", "0", ...more);
    const guardians = await startSigner(chainId, guardianKey());
    expect(await relay(...guardians.flags)).toMatchObject(failure(2, "guardian's key"));
    const { url, address, flags } = await startSigner(chainId);
    await fund(address);
    expect((await relay(...flags)).code).toBe(0);
    expect(readJson(config).payerSigner).toEqual({ kind: "remote", url, address });
    expect(await levelOf(config, "payer")).toBe("ok");
    expect((await relay()).stderr).toContain("is unchanged");
  });
});

describe("an approval guard", () => {
  let artifact;
  let emil;
  /** The cluster's threshold is 3. */
  function withGuardians(count, more = {}) {
    const others = chain.accounts.slice(1, count).map(({ address }, n) => [`other-${n}`, address]);
    const guardians = { emil, ...Object.fromEntries(others) };
    return { ...written, guard: { ...written.guard, guardians }, ...more };
  }
  const requiring = (approvalsRequired) => withGuardians(4, { arguments: { approvalsRequired } });
  const check = (file, ...more) =>
    quorate("bridge", "check", file, ...ENDPOINTS, ...UNPROVEN, ...more);
  beforeAll(async () => {
    const abi = [...guardAbi, ...approvalGuardAbi, ...approvalPayoutAbi];
    artifact = ["--artifact", save("Approval.json", { abi, bytecode: approvalPayoutBytecode })];
    emil = await done("bridge", "key", scratch("emil/guardian.key"));
  });

  test("is refused before any transaction if k is unsafe or impossible", async () => {
    const { deploy, sent } = await newPayer();
    const { guard } = withGuardians(4);
    for (const [bridge, words, ...flags] of [
      [
        requiring(3),
        /arguments.approvalsRequired: k = 3 .* t = 3.* all funds.* --allow-mismatch arguments.approvalsRequired/,
      ],
      [withGuardians(4, { arguments: { approvalsRequired_: "2" } }), /k = 2 .* t = 3/],
      [requiring(3), /the charter in force has 3/, "--threshold", "2"],
      [requiring(0), /at least 1/, ...FEW_APPROVALS],
      [requiring("four"), /whole number/],
      [withGuardians(3), /k = 4 needs as many guardians, but guard.guardians has 3/],
      [{ ...written, guard: { ...guard, owner: emil } }, /guard.owner: is also a guardian/],
      [{ ...written, guard: { ...guard, approvals: 4 } }, /as arguments.approvalsRequired/],
    ]) {
      const file = save("unsafe.json", bridge);
      expect(await deploy(file, ...artifact, ...flags)).toMatchObject({
        code: 2,
        stderr: expect.stringMatching(words),
      });
      expect(readJson(file)).toEqual(bridge);
    }
    expect(await sent()).toBe(0);
  });

  test("needs --threshold once the first charter is no longer in force", async () => {
    const { deploy } = await newPayer();
    const inForce = eventTopicOf("inForce()").value.slice(0, 10);
    const advanced = await serve(async (request, response) => {
      const body = await text(request);
      const answer = JSON.parse(await forward(body));
      if (body.includes(`"${inForce}"`)) answer.result = `0x${"02".repeat(96)}`;
      response.end(JSON.stringify(answer));
    });
    const plan = (bridge, ...more) =>
      deploy(
        save("later/bridge.json", bridge),
        ...artifact,
        "--rpc",
        advanced,
        "--dry-run",
        ...more,
      );
    for (const bridge of [withGuardians(5), requiring(4)])
      expect(await plan(bridge)).toMatchObject(failure(2, "Give --threshold"));
    expect((await plan(withGuardians(5), "--threshold", "4")).stderr).toMatch(
      /approvalsRequired +5/,
    );
  });

  test("gets k = t + 1, which check compares with the file", async () => {
    const file = save("default/bridge.json", withGuardians(4));
    const { stderr } = await (await newPayer()).deploy(file, ...artifact);
    expect(stderr).toMatch(/Add one more guardian[^]*fund guardian emil: .* an approval/);
    expect(readJson(file).arguments).toEqual({ approvalsRequired: 4 });
    await fund(emil);
    expect(await check(file, "--threshold", "3")).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/approvalsRequired +ok +4[^]*not checked/),
    });
    for (const changed of [{ approvalsRequired: 5 }, {}])
      expect(
        await check(save("other-k.json", { ...readJson(file), arguments: changed })),
      ).toMatchObject({ code: 1, stdout: expect.stringContaining("the contract has 4") });
  });

  test("takes a low k with the override, and check fails for it", async () => {
    const file = await deployed("low.json", requiring(3), ...artifact, ...FEW_APPROVALS);
    const { stdout } = await check(file, "--threshold", "3");
    expect(stdout).toMatch(/fail +k = 3 is not above[^]*set-approvals 4/);
    expect(stdout).not.toContain("one more guardian");
  });

  test("a guard needs a known threshold, and an owner that is not a trustee", async () => {
    const owner = /0x\w{40}\b/.exec(readFileSync(scratch("prod/trustee-2/card.json"), "utf8"))[0];
    const usual = withGuardians(5);
    const owned = { ...usual, guard: { ...usual.guard, owner } };
    const OWNER = "guard.owner:? .*account of the trustee trustee-2";
    const { deploy, sent } = await newPayer();
    const refused = await deploy(save("refused/owned.json", owned), ...artifact);
    expect([refused.code, refused.stderr, await sent()]).toEqual([
      2,
      expect.stringMatching(OWNER),
      0,
    ]);

    const file = await deployed(
      "owned.json",
      owned,
      ...artifact,
      "--allow-mismatch",
      "guard.owner",
    );
    const linesOf = async (...flags) => (await check(file, ...flags)).stdout;
    expect(await linesOf("--cluster", scratch("prod"))).toMatch(
      /guard.owner +fail +is the account/,
    );
    expect(await linesOf()).toMatch(/approvalsRequired +fail .*Give --threshold/);
    const configuring = ["bridge", "configure", "watch", file, ...ENDPOINTS];
    const key = ["--key", scratch("emil/guardian.key")];
    expect(await quorate(...configuring, "--dir", scratch("owned"), ...key)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining("A single key can take all funds"),
    });
  });

  test("gives a guardian a watch without a node, but not in a trustee's directory", async () => {
    const file = await deployed("spare.json", withGuardians(5), ...artifact);
    const words = ["bridge", "configure", "watch", file, ...ENDPOINTS, "--dir"];
    const config = readJson(await done(...words, scratch("emil")));
    expect(config).not.toHaveProperty("node");
    expect(config.routes).toMatchObject([{ watch: { standalone: true, keyFile: "guardian.key" } }]);
    expect(await quorate(...words, scratch("prod/trustee-1"))).toMatchObject(
      failure(2, "would not vote"),
    );
  });
});
