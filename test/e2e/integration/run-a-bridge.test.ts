// Plays docs/bridge/bridge.md with the installed package. Four trustees and a coordinator each have
// a folder, and type the page's lines with their own names, addresses and endpoints. The test sends
// their public files around, and does what people do with a wallet. Then they follow
// docs/bridge/tasks.md.

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  globSync,
  mkdirSync,
  openSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { askRpc, freePort, startAnvil } from "@quorate/dev/servers";
import { createWalletClient, http, publicActions } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { bundleRelease } from "../../../scripts/lib/bundler.mjs";
import { deploySafe } from "../../kit/safe.ts";
import { followRoutineTasks } from "./routine-tasks.ts";
import { newDirectory, started } from "./world.ts";

const ROOT = join(import.meta.dirname, "../../..");
const NAMES = ["anna", "ben", "cleo", "dora"];
const RECIPIENT = `0x${"ab".repeat(20)}`;
const CONTRACTS = `import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";
  import "contracts/examples/ApprovalTokenPayout.sol";
  import "contracts/examples/TokenVault.sol";
  contract Dollar is ERC20("Our Dollar", "OUSD") {
    constructor() { _mint(msg.sender, 1e15); }
    function decimals() public pure override returns (uint8) { return 6; }
  }`;
const POLLING = { timeout: 180_000, interval: 2_000 };
const run = promisify(execFile);

const page = readFileSync(join(ROOT, "docs/bridge/bridge.md"), "utf8");
const commandsIn = (section) =>
  [...section.matchAll(/^```sh\n([^]*?)\n```/gm)].flatMap(([, block]) =>
    block.replaceAll(/\\\n\s*/g, "").split("\n"),
  );
const sections = page.split(/^##+ /m);
const steps = sections
  .filter((section) => /^\d\. /.test(section))
  .map((section) => ({
    isTrustees: /^\d\. Each trustee/.test(section),
    lines: commandsIn(section),
  }));
const spareGuardian = sections.find((section) => section.startsWith("A guardian without a node"));

test("a trustee sets up with six commands", () => {
  expect(steps.filter(({ isTrustees }) => isTrustees).flatMap(({ lines }) => lines)).toHaveLength(
    6,
  );
});

async function install(project) {
  const dist = await bundleRelease(join(ROOT, ".cache", "packed-bridge"));
  mkdirSync(project);
  writeFileSync(join(project, "package.json"), "{}");
  await run("sh", ["-c", 'npm install --no-audit "./$(npm pack --silent "$0")"', dist], {
    cwd: project,
  });
  return join(project, "node_modules/.bin");
}

async function startChain(chainId) {
  // The source finalizes a block after two more, so that the page's finality needs no long wait.
  const epochBlocks = chainId === 1 ? 1 : 32;
  const chain = await started(startAnvil({ chainId, blockTimeSeconds: 1, epochBlocks }));
  const account = privateKeyToAccount(chain.accounts[0].privateKey);
  const wallet = createWalletClient({
    account,
    transport: http(chain.rpcUrl),
    pollingInterval: 200,
  }).extend(publicActions);
  const mined = async (sending) => wallet.waitForTransactionReceipt({ hash: await sending });
  const deploy = async (contract, ...args) => {
    const { contractAddress: address } = await mined(wallet.deployContract({ ...contract, args }));
    const call = (functionName, args) => ({ ...contract, address, functionName, args });
    return {
      address,
      read: (name, ...args) => wallet.readContract(call(name, args)),
      write: (name, ...args) => mined(wallet.writeContract(call(name, args))),
    };
  };
  return { ...chain, deploy };
}

test("four organisations that share only public files get a deposit paid, and do the routine tasks", {
  tags: "slow",
  timeout: 1_500_000,
}, async () => {
  // The compiler takes seconds to load, which a run without slow tests must not pay.
  const { compileWithKit } = await import(
    "../../../packages/bridge/src/chain/testing/compile-kit.ts"
  );
  const { Dollar, TokenVault, ApprovalTokenPayout } = compileWithKit(CONTRACTS);
  const scratch = await newDirectory();
  const bin = await install(join(scratch, "installed"));
  const [source, destination] = await Promise.all([1, 31_337].map(startChain));
  const [coin, token] = await Promise.all([source.deploy(Dollar), destination.deploy(Dollar)]);
  const vault = await source.deploy(TokenVault, source.accounts[0].address, coin.address);
  const safe = await deploySafe({ rpcUrl: destination.rpcUrl, ...destination.accounts[1] });

  const at = (party, ...path) => join(scratch, party, ...path);
  const save = (path, text) => {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  };
  const sent = [];
  const send = (from, to) => {
    cpSync(from, to, { recursive: true });
    const files = statSync(to).isFile() ? [to] : globSync(join(to, "**"));
    sent.push(
      ...files.filter((file) => statSync(file).isFile()).map((file) => readFileSync(file, "utf8")),
    );
  };
  const ports = {};
  for (const party of [...NAMES, "emil", "frida", "coordinator", "owner"]) {
    mkdirSync(at(party));
    ports[party] = { gossip: await freePort(), api: await freePort(), observer: await freePort() };
  }

  const running = new Map();
  /** Stops a party's process, which is named by the end of its configuration's path. */
  async function stop(party, config) {
    const key = [...running.keys()].find((one) => one.startsWith(party) && one.endsWith(config));
    await running.get(key)?.();
    running.delete(key);
  }

  /** Types a line of the page. Each account that a new key has is funded, as the page says. */
  async function type(party, written) {
    const gossip = `/ip4/127.0.0.1/tcp/${ports[party].gossip}`;
    const line = written
      .replace(/\/dns4\/\w+\.example\/tcp\/4001/, gossip)
      .replaceAll(
        /https:\/\/([a-z])\.example/g,
        (_, host) => `${host < "w" ? source.rpcUrl : destination.rpcUrl}/?${host}`,
      )
      .replaceAll(/\banna\b/g, party);
    // One machine plays five, so the usual ports would collide.
    const isAboutNode = /\/node\.json| trustee join | configure observer /.test(line);
    const otherPort = / observe | doctor /.test(line) ? ports[party].observer : 0;
    const env = {
      PATH: [bin, dirname(process.execPath), "/usr/bin", "/bin"].join(delimiter),
      HOME: at(party),
      QUORATE_API_PORT: String(isAboutNode ? ports[party].api : otherPort),
      QUORATE_NETWORK_LISTEN: gossip,
    };
    if (line.endsWith(" &")) {
      const config = ` ${/--config (\S+)/.exec(line)[1]}`;
      await stop(party, config);
      const file = at(party, `${config.trim()}.log`);
      const log = openSync(file, "w");
      const child = spawn("sh", ["-c", `exec ${line.slice(0, -2)}`], {
        cwd: at(party),
        env,
        stdio: ["ignore", log, log],
      });
      const ended = once(child, "exit");
      const end = async () => {
        child.kill();
        await ended;
      };
      running.set(party + config, end);
      onTestFinished(async ({ task }) => {
        await end();
        if (task.result?.state === "fail")
          console.log(file, readFileSync(file, "utf8").slice(-1_500));
      });
      return "";
    }
    const { stdout } = await run("sh", ["-c", line], {
      cwd: at(party),
      env,
      timeout: 400_000,
    }).catch((error) => expect.fail(`${error.message}\n${error.stdout}`));
    if (/ bridge key | trustee create /.test(line))
      await askRpc(destination.rpcUrl, "anvil_setBalance", [
        /0x\w{40}\b/.exec(stdout)[0],
        "0xde0b6b3a7640000",
      ]);
    return stdout.trim();
  }
  async function play(party, lines) {
    let last = "";
    for (const line of lines) last = await type(party, line);
    return last;
  }
  const [keys, cluster, deploy, start, check, relay] = steps.map(({ lines }) => lines);

  const addresses = { VAULT: vault.address, SAFE: safe.address, TOKEN: token.address };
  for (const name of NAMES) {
    addresses[name.toUpperCase()] = await play(name, keys);
    send(at(name, name, "card.json"), at("coordinator", "cards", `${name}.json`));
  }
  addresses.EMIL = await type("emil", /`(quorate bridge key .*?)`/.exec(spareGuardian)[1]);
  const [, fingerprint] = /^fingerprint: (\w+)/m.exec(await play("coordinator", cluster));

  const bridge = /```json\n([^]*?)```/
    .exec(page)[1]
    .replace('"DORA"', '"DORA", "emil": "EMIL"')
    .replaceAll(/\b[A-Z]{3,}\b/g, (word) => addresses[word])
    .replace("21000000", "1")
    .replace('"chainId": 100', `"chainId": ${destination.chainId}`);
  save(at("coordinator", "bridge.json"), bridge);
  const artifact = {
    abi: ApprovalTokenPayout.abi,
    bytecode: { object: ApprovalTokenPayout.bytecode },
  };
  save(at("coordinator", /--artifact (\S+)/.exec(deploy[0])[1]), JSON.stringify(artifact));
  const guard = await play("coordinator", deploy);

  for (const name of NAMES) {
    send(at("coordinator", "bridge.json"), at(name, "bridge.json"));
    send(at("coordinator", "prod", "cluster.json"), at(name, "cluster.json"));
    await play(
      name,
      start.map((line) => line.replace("FINGERPRINT", fingerprint)),
    );
  }
  send(at("coordinator", "bridge.json"), at("emil", "bridge.json"));
  await play("emil", commandsIn(spareGuardian));

  const [checkContract, checkWatch] = check;
  for (const name of [...NAMES, "emil"])
    await expect
      .poll(
        () => type(name, checkWatch.replace("anna-observer", name === "emil" ? name : "$&")),
        POLLING,
      )
      .toMatch(/^(?=[^]*watch counts +ok)[^]*watch approver +ok/);
  for (const file of ["bridge.json", /--artifact (\S+)/.exec(checkContract)[1]])
    send(at("coordinator", file), at("owner", file));
  send(at("coordinator", "prod", "cluster.json"), at("owner", "cluster.json"));
  const checked = await type("owner", checkContract);
  expect(checked).toMatch(/arguments.approvalsRequired +ok +4/);
  expect(checked).toMatch(/guard.allowances.0 +ok +30,000 OUSD in 1d/);
  expect(checked).toMatch(new RegExp(`guard.owner +ok +${safe.address}`));
  expect(checked).toMatch(/arguments.token +ok/);
  expect(checked).toMatch(/deployment.code +ok/);
  expect(checked).toMatch(/trustee anna +ok/);
  await token.write("transfer", guard, 1_000_000_000n);

  await play("coordinator", relay.slice(0, -1));
  await coin.write("approve", vault.address, 12_500_000n);
  const { transactionHash } = await vault.write("deposit", RECIPIENT, 12_500_000n);
  expect(await type("coordinator", relay.at(-1).replace("TXHASH", transactionHash))).toContain(
    "paid in",
  );
  expect(await token.read("balanceOf", RECIPIENT)).toBe(12_500_000n);

  // The watches approve a deposit beyond the allowance.
  await coin.write("approve", vault.address, 10n ** 11n);
  const large = await vault.write("deposit", RECIPIENT, 10n ** 11n);
  await expect
    .poll(() => type("coordinator", `quorate deposit ${large.transactionHash} || true`), POLLING)
    .toMatch(/approved +by 5 of 4 required/);

  // A change of the charter names the guard that would still trust the leaver.
  await type("anna", "quorate trustee create frida --out frida");
  const replacement = await type(
    "anna",
    "quorate trustee replace dora frida/card.json --dry-run --config anna/node.json 2>&1",
  );
  const kept = ["ANNA", "BEN", "CLEO", "EMIL"].map((name) => addresses[name]);
  expect(replacement.toLowerCase()).toContain(
    `guard set-guardians ${kept.join(" ")} NEW_GUARDIAN --guard ${guard}`.toLowerCase(),
  );

  // Any trustee's watch can pause, with the configuration as it was written and a container's variables.
  const { environment } = parse(readFileSync(join(ROOT, "deploy/trustee/compose.yml"), "utf8"))
    .services.observer;
  const variables = Object.entries({
    ...environment,
    QUORATE_CONFIG: "dora-observer/observer.json",
  })
    .map((entry) => entry.join("="))
    .join(" ");
  expect(await type("dora", `${variables} quorate guard pause`)).toContain("paused in transaction");
  expect(await type("ben", "quorate guard pause --config ben-observer/observer.json")).toContain(
    "paused already",
  );
  const secrets = globSync(at("*", "**", "*.{key,token}")).filter(
    (file) => !file.includes("/installed/"),
  );
  expect(secrets).toHaveLength(NAMES.length * 6 + 4 + 3);
  expect(globSync(at("anna", "anna", "**", "guardian*"))).toEqual([]);
  for (const file of secrets)
    expect(sent.join()).not.toContain(readFileSync(file, "utf8").trim().replace(/^0x/, ""));

  for (const call of ["rearm", "resume"]) {
    await type("coordinator", `quorate guard ${call} --safe ${call}.json`);
    await safe.execute(at("coordinator", `${call}.json`));
  }
  await followRoutineTasks({
    type,
    stop,
    at,
    send,
    save,
    addresses,
    source,
    destination,
    safe,
    coin,
    token,
    vault,
    guard,
    contracts: { Dollar, TokenVault },
    heldHash: large.transactionHash,
  });
});
