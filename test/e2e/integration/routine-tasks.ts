// Follows docs/bridge/tasks.md on the bridge that run-a-bridge.test.ts has set up. It types each of
// the page's commands, compares the output that the page shows, and does the steps without a command.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { askRpc } from "@quorate/dev/servers";
import { expect } from "vitest";

const POLLING = { timeout: 240_000, interval: 2_000 };
const RECIPIENT = `0x${"cd".repeat(20)}`;
const page = readFileSync(join(import.meta.dirname, "../../../docs/bridge/tasks.md"), "utf8");

const blockIn = (text, language) =>
  new RegExp(`\`\`\`${language}\\n([^]*?)\\n *\`\`\``).exec(text)?.[1];
const linesOf = (block = "") =>
  block
    .replaceAll(/\\\n\s*/g, "")
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");

const [introduction, ...sections] = page.split(/^## /m);
/** Each step by a name such as "Add a token 2". */
const STEPS = new Map(
  sections.flatMap((section) =>
    section
      .split(/^(?=\d\. )/m)
      .slice(1)
      .map((text) => [
        `${section.split("\n")[0]} ${text[0]}`,
        { commands: linesOf(blockIn(text, "sh")), output: linesOf(blockIn(text, "text")) },
      ]),
  ),
);

/** On the page, an ellipsis stands for any text. Blocks, times and the widths of columns vary. */
const patternOf = (line) =>
  new RegExp(
    line
      .replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&")
      .replaceAll(/0x\w*…|…/g, ".*")
      .replaceAll(/(?<=block |--after )[\d:a-f]+|\d{4}-\S+Z/g, "\\S+")
      .replaceAll(/ +/g, " +"),
  );

export async function followRoutineTasks(world) {
  const { type, at, send, save, source, destination, safe, coin, token, vault, guard } = world;
  const words = { ...world.addresses };
  const untyped = new Set(STEPS.keys().filter((name) => STEPS.get(name).commands.length > 0));
  const variables = {};
  let trustees = ["anna", "ben", "cleo", "dora"];

  async function typeLine(party, written) {
    variables[party] ??= linesOf(blockIn(introduction, "sh"));
    if (/^\w+=/.test(written)) return void variables[party].push(written);
    const line = written.replaceAll(/(?<![$\w])[A-Z]{3,}\b/g, (word) => words[word]);
    if (line.endsWith(" &")) return await type(party, line);
    return await type(party, `${variables[party].join("; ")}; { ${line}; } 2>&1`);
  }
  /** @param edit changes the step's commands as its text says */
  async function step(party, name, edit = (commands) => commands) {
    const { commands, output } = STEPS.get(name);
    untyped.delete(name);
    let said = "";
    for (const line of edit(commands)) said = await typeLine(party, line);
    for (const line of output) expect.soft(said, name).toMatch(patternOf(line));
    return said;
  }
  const each = (change) => (commands) => commands.map(change);
  /** Emil is a guardian without a node. */
  const forParty = (party, line) =>
    party === "emil"
      ? line
          .replace(/observer (\S+ )?--dir anna --out anna-observer/, "watch $1--dir emil")
          .replaceAll("anna-observer", "emil")
      : line;
  const isHealthy = (party) =>
    expect
      .poll(
        () =>
          step(
            party,
            "Change a provider 4",
            each((line) => forParty(party, line)),
          ),
        POLLING,
      )
      .toMatch(/watch approver +ok/);

  const editJson = (from, to, change) => {
    const json = JSON.parse(readFileSync(from, "utf8"));
    change(json);
    save(to, JSON.stringify(json, null, 2));
  };
  const draft = (file, change) =>
    editJson(at("coordinator", "bridge.json"), at("coordinator", file), change);
  const publish = (file) => {
    for (const party of [...trustees, "emil"]) send(at("coordinator", file), at(party, file));
  };
  const execute = (file) => safe.execute(at("coordinator", file));
  const skipDelay = async () => {
    await askRpc(destination.rpcUrl, "evm_increaseTime", [86_400]);
    await askRpc(destination.rpcUrl, "anvil_mine", [1]);
  };
  const deposit = async (asset, into, amount) => {
    await asset.write("approve", into.address, amount);
    return (await into.write("deposit", RECIPIENT, amount)).transactionHash;
  };
  const lookUp = (hash) =>
    typeLine("coordinator", `quorate deposit ${hash} --config relay.json || true`);

  async function makeGuardians(name) {
    const guardians = {};
    for (const party of [...trustees, "emil"]) {
      const edit = each((line) => forParty(party, line).replace("euros", name));
      guardians[party] = /0x\w{40}/.exec(await step(party, "Add a token 1", edit))[0];
    }
    return guardians;
  }
  /** Steps 3 to 5 of "Add a token". */
  async function serve(name, paidToken, makeDeposit) {
    const renamed = (line) => line.replaceAll("euros", name).replace("7902", "0");
    publish(`${name}.json`);
    for (const party of [...trustees, "emil"])
      await step(
        party,
        "Add a token 3",
        each((line) => renamed(forParty(party, line))),
      );
    await step("coordinator", "Add a token 4", each(renamed));
    await isHealthy("anna");
    const { deployment } = JSON.parse(readFileSync(at("coordinator", `${name}.json`), "utf8"));
    await paidToken.write("transfer", deployment.address, 10n ** 8n);
    words.TXHASH = await makeDeposit();
    expect(await step("coordinator", "Add a token 5", each(renamed))).toContain("paid in");
  }

  // Find a missing deposit. The guard has less than 1,000 tokens.
  await world.stop("coordinator", "relay.json");
  words.TXHASH = await deposit(coin, vault, 1_250_000_000n);
  await expect.poll(() => lookUp(words.TXHASH), POLLING).toContain("refused");
  await step(
    "coordinator",
    "Find a missing deposit 1",
    each((line) => `${line} || true`),
  );
  const stranded = await coin.write("transfer", vault.address, 700_000_000n);
  expect(await lookUp(stranded.transactionHash)).toMatch(/sent 700 OUSD .* without making a dep/);
  const approval = await coin.write("approve", vault.address, 5_000_000n);
  expect(await lookUp(approval.transactionHash)).toMatch(/only an approval.* take 5 OUSD/);

  words.DATE = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  words.CURSOR = /--after (\S+)/.exec(await step("coordinator", "Export payments 1"))[1];
  await token.write("transfer", guard, 200_000_000_000n);
  expect(await step("coordinator", "Find a missing deposit 3")).toContain("paid in transaction");
  expect(await step("coordinator", "Export payments 2")).toContain("paid: 1 deposit, 1,250 OUSD");

  await step("ben", "Change a provider 1");
  await step("ben", "Change a provider 2");
  editJson(at("ben", "ben/node.json"), at("ben", "ben/node.json"), ({ chain }) => {
    chain.rpcUrls = chain.rpcUrls.map((url) => url.replace("?z", "?w"));
  });
  await step("ben", "Change a provider 3");
  await isHealthy("ben");

  const { Dollar, TokenVault } = world.contracts;
  const [euro, paidEuro] = await Promise.all([source.deploy(Dollar), destination.deploy(Dollar)]);
  const euroVault = await source.deploy(TokenVault, source.accounts[0].address, euro.address);
  const euroGuardians = await makeGuardians("euros");
  draft("euros.json", (json) => {
    Object.assign(json, { name: "euros", deployment: undefined });
    Object.assign(json.arguments, { token: paidEuro.address, sourceDecimals: undefined });
    json.source.address = euroVault.address;
    json.guard.guardians = euroGuardians;
    json.guard.allowances[0].asset = paidEuro.address;
  });
  await step("coordinator", "Add a token 2");
  await serve("euros", paidEuro, () => deposit(euro, euroVault, 3_000_000n));
  expect(await paidEuro.read("balanceOf", RECIPIENT)).toBe(3_000_000n);

  await step("coordinator", "Raise an allowance 1");
  await execute("raise.announce.json");
  await step("anna", "Raise an allowance 2");
  await expect
    .poll(() => typeLine("anna", "quorate status --config anna/node.json || true"), POLLING)
    .toMatch(/DangerousGuardChange: .*setAllowance.*: 50,000 OUSD/);
  await skipDelay();
  await execute("raise.json");
  await typeLine("coordinator", `quorate relay ${world.heldHash}`);
  await type("coordinator", "quorate relay --config relay.json --follow &");
  draft("bridge.json", (json) => {
    json.guard.allowances[0].capacity = "50000 tokens";
  });
  expect(await step("coordinator", "Raise an allowance 4")).toMatch(/ok +50,000 OUSD in 1d/);

  send(at("anna", "anna/node.json"), at("frida", "other.json"));
  send(at("anna", "anna/charter.json"), at("frida", "charter.json"));
  const key = await step("frida", "Replace a trustee 1", (commands) => commands.slice(0, 2));
  words.FRIDA = /0x\w{40}/.exec(key)[0];
  await step("frida", "Replace a trustee 1", (commands) => commands.slice(2));
  send(at("frida", "frida/card.json"), at("anna", "frida.card.json"));
  expect(await step("coordinator", "Replace a trustee 2")).toContain(
    `removes ${words.DORA}; adds ${words.FRIDA}`.toLowerCase(),
  );
  await execute("guardians.announce.json");
  await skipDelay();
  words.HASH = /quorate approve (\w+)/.exec(await step("anna", "Replace a trustee 3"))[1];
  // The proposal reaches the other nodes through the log.
  await expect.poll(() => step("ben", "Replace a trustee 4"), POLLING).toContain("2 of 3");
  await expect.poll(() => step("cleo", "Replace a trustee 4"), POLLING).toContain("in force since");
  await execute("guardians.json");
  draft("bridge.json", ({ guard }) => {
    Object.assign(guard.guardians, { dora: undefined, frida: words.FRIDA });
  });
  trustees = ["anna", "ben", "cleo", "frida"];
  publish("bridge.json");
  await step("frida", "Replace a trustee 6", (commands) => commands.slice(0, -1));
  await isHealthy("frida");
  // The guard of the second token has not been changed.
  await expect.poll(() => step("dora", "Replace a trustee 7"), POLLING).toContain("set-guardians");
  await world.stop("dora", "observer.json");
  await world.stop("dora", "node.json");

  const sourceHead = async () =>
    Number((await askRpc(source.rpcUrl, "eth_blockNumber", [])).result);
  const endBlock = (await sourceHead()) + 900;
  draft("bridge.json", (json) => Object.assign(json.source, { endBlock }));
  publish("bridge.json");
  for (const party of [...trustees, "emil"])
    await step(
      party,
      "Replace a guard 1",
      each((line) => forParty(party, line)),
    );
  await typeLine(
    "coordinator",
    "quorate bridge configure relay --source-rpc $SOURCE_RPC --rpc $RPC",
  );
  await type("coordinator", "quorate relay --config relay.json --follow &");
  await expect
    .poll(
      () =>
        step(
          "anna",
          "Replace a guard 2",
          each((line) => `${line} || true`),
        ),
      POLLING,
    )
    .toMatch(new RegExp(`(ends at block ${endBlock}[^]*){${trustees.length}}`));
  const nextGuardians = await makeGuardians("next");
  draft("next.json", (json) => {
    Object.assign(json, { name: "next", deployment: undefined });
    json.source.endBlock = undefined;
    json.guard.guardians = nextGuardians;
  });
  await step("coordinator", "Replace a guard 3");
  await serve("next", token, async () => {
    await askRpc(source.rpcUrl, "anvil_mine", [Math.max(1, endBlock - (await sourceHead())), 0]);
    return await deposit(coin, vault, 7_000_000n);
  });
  expect(await lookUp(words.TXHASH)).toContain("excluded");
  await expect
    .poll(() => step("coordinator", "Replace a guard 5"), POLLING)
    .toMatch(/^total paid: 3 deposits, 101,262.5 OUSD\ndeposits: 3/m);
  words.AMOUNT = "99737.5";
  await step("coordinator", "Replace a guard 6");
  await execute("rest.announce.json");
  await skipDelay();
  await execute("rest.json");
  await step("coordinator", "Replace a guard 7");
  await execute("pause.json");
  expect(await token.read("balanceOf", guard)).toBe(0n);
  expect(await token.read("balanceOf", RECIPIENT)).toBe(1_257_000_000n);
  expect([...untyped]).toEqual([]);
}
