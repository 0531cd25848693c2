import { readFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { bareName } from "@quorate/bridge/chain";
import { askRpc } from "@quorate/dev/servers";
import { beforeAll, describe, expect, test } from "vitest";
import { readJson, serve } from "../../../../packages/cli/src/testing/fixtures.ts";
import { privateConstantOf } from "../../../upgrade/lib/private-constant.ts";
import { CURRENT } from "../../../upgrade/lib/releases.ts";
import {
  CONFIRMED,
  CORRECT,
  EDITED,
  MISMATCHED,
  REFUSED,
  type Row,
  UNPROVEN,
  UNSENT,
  WARNED,
} from "./mistakes.ts";
import {
  bridgedGateway,
  built,
  dvn,
  from,
  ism,
  ownPayout,
  payout,
  prepare,
  proxyOf,
  scaling,
  to,
  unguarded,
  vault6,
  vault18,
  withKey,
} from "./stage.ts";

const MISTAKES = [...REFUSED, ...MISMATCHED, ...WARNED, ...CONFIRMED, ...EDITED, ...UNSENT];

/** One case for each consumer of each row. */
const casesOf = (rows: readonly Row[]) =>
  rows.flatMap((row) =>
    (row.contracts ?? [undefined]).map((contract, index) => {
      const { field, key = field, words, what, setUp = () => payout() } = row;
      const keys = "value" in row ? { [field]: row.value } : {};
      const start = (...refused) => prepare(setUp, { contract, keys, refused });
      const title = `${field}: ${what}${contract ? `, in ${contract}` : ""}`;
      return [title, { ...row, key, message: `${key}:? .*${words}`, start, isFirst: index === 0 }];
    }),
  );

describe("the table has a row", () => {
  /** A list stands for its first element. */
  function keysOf(schema, prefix = ""): string[] {
    const inner = schema.def.type === "optional" ? schema.unwrap() : schema;
    if (inner.element?.shape) return keysOf(inner.element, `${prefix}0.`);
    if (!inner.shape) return [prefix.slice(0, -1)];
    return Object.entries(inner.shape).flatMap(([key, one]) => keysOf(one, `${prefix}${key}.`));
  }

  test("for each key of the bridge file", async () => {
    const keys = keysOf(
      await privateConstantOf(CURRENT, "platform/src/settings/bridge/schema.ts", "bridgeSchema"),
    );
    expect(keys).toContain("guard.allowances.0.refill");
    const hasRow = (key) => MISTAKES.some(({ field }) => `${field}.`.startsWith(`${key}.`));
    expect(keys.filter((key) => !hasRow(key))).toEqual([]);
  });

  /** `deploy` fills these parameters from the file's keys, for every consumer alike. */
  const FILLED = {
    recorder: "cluster.recorder",
    clusterId: "cluster.id",
    sourceChainId: "source.chainId",
    source: "source.address",
    firstSourceBlock: "source.startBlock",
    owner: "guard.owner",
    guardians: "guard.guardians",
    delaySeconds: "guard.delay",
    allowances: "guard.allowances.0.asset",
  };
  const parametersOf = ({ name, type, components }) =>
    type === "tuple"
      ? components
          .flatMap(parametersOf)
          .map((one) => (bareName(name) === "path" ? `path.${one}` : one))
      : [bareName(name)];

  test("for each constructor argument of each shipped consumer", () => {
    const consumers = Object.entries(built).filter(
      ([name, { abi, bytecode }]) =>
        !name.startsWith("Own") &&
        bytecode !== "0x" &&
        abi.some((item) => item.name === "sourceChainId"),
    );
    expect(consumers.length).toBeGreaterThanOrEqual(10);
    const lacking = consumers.flatMap(([contract, { abi }]) => {
      const covers = (name) => (row: Row) =>
        row.field === FILLED[name] ||
        (row.field === `arguments.${name}` && row.contracts?.includes(contract));
      const names = abi.find(({ type }) => type === "constructor").inputs.flatMap(parametersOf);
      return names
        .filter((name) => !MISTAKES.some(covers(name)))
        .map((name) => `${contract}: ${name}`);
    });
    expect(lacking).toEqual([]);
  });
});

const MUST_PROVE = { refused: ["checks.deposit"] };
const refusalWith = (message) => ({ code: 2, stdout: "", stderr: expect.stringMatching(message) });
const checked = (code, message) => ({ code, lines: expect.stringMatching(message) });

test.each(casesOf(REFUSED))("deploy refuses %s", async (_, { start, message }) => {
  const { deploy, expectUntouched } = await start();
  expect(await deploy()).toEqual(refusalWith(message));
  await expectUntouched();
});

test.each(casesOf(MISMATCHED))(
  "deploy and check refuse %s",
  async (_, { start, key, message, isFirst }) => {
    const { deploy, check, expectUntouched } = await start(key);
    const refusal = `${message}.* --allow-mismatch ${key}`;
    expect(await deploy("--allow-mismatch", "name")).toEqual(refusalWith(refusal));
    await expectUntouched();
    if (!isFirst) return;
    const forced = await deploy("--allow-mismatch", key);
    expect(forced.code, forced.stderr).toBe(0);
    expect(await check()).toEqual(checked(1, `fail ${refusal}`));
  },
);

/** @param inDeploy and inCheck match what stands before the key */
const passesWith =
  (inDeploy: string, inCheck: string) =>
  async (_, { start, message }) => {
    const { deploy, check } = await start();
    expect(await deploy()).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(inDeploy + message),
    });
    expect(await check()).toEqual(checked(0, inCheck + message));
  };
const TO_CONFIRM = "confirm each one:[^]*\\n";
test.each(casesOf([...WARNED, ...UNPROVEN]))(
  "deploy and check warn of %s",
  passesWith("warning: line \\d+, ", "warn "),
);
test.each(casesOf(CONFIRMED))("a person must confirm %s", passesWith(TO_CONFIRM, TO_CONFIRM));
test.each(casesOf(CORRECT))("deploy and check accept %s", passesWith("\\n", "ok "));

describe("the simulated deposit and the approvals", () => {
  test.each([
    ["a token's guard", () => scaling()],
    ["a consumer without a guard", () => unguarded()],
    ["a linked gateway", bridgedGateway],
    ["an adapter for messages", () => ism()],
  ])("deploy accepts %s", async (_, setUp) => {
    const { deploy } = await prepare(setUp, MUST_PROVE);
    const { code, stderr } = await deploy("--dry-run");
    expect(code, stderr).toBe(0);
  });

  test.each(casesOf(UNPROVEN))("deploy and check refuse %s", async (_, { start, words }) => {
    const { deploy, check, expectUntouched } = await start("checks.deposit");
    const refusal = `checks.deposit: .*${words}.* --allow-mismatch checks.deposit`;
    expect(await deploy("--allow-mismatch", "arguments.token")).toEqual(refusalWith(refusal));
    await expectUntouched();
    expect((await deploy("--allow-mismatch", "checks.deposit")).code).toBe(0);
    expect(await check()).toEqual(checked(1, `fail ${refusal}`));
  });

  test("deploy does not take sourceDecimals from a source that is a token itself", async () => {
    const vault = await from.deploy("ReceiptVault");
    const { deploy } = await prepare(() => scaling({ vault }), MUST_PROVE);
    expect(await deploy()).toEqual(refusalWith("arguments.sourceDecimals: is missing"));
  });

  test("too few approvals fail both commands, also after the deployment", async () => {
    const { deploy, check } = await prepare(() => scaling({ approvalsRequired: 1 }));
    const override = ["--allow-mismatch", "arguments.approvalsRequired"];
    expect((await deploy(...override)).code).toBe(0);
    expect(await deploy()).toEqual(refusalWith("k = 1 .* t = 1"));
    expect(await check()).toEqual(checked(1, "fail arguments.approvalsRequired: k = 1"));
    expect(await check(...override)).toEqual(checked(0, "warn arguments.approvalsRequired"));
  });
});

describe("after a correct deployment", () => {
  let bridge;
  let written;
  const saveWith = (keys) => {
    const tree = Object.entries(keys).reduce(
      (all, [key, value]) => withKey(all, key, value),
      written,
    );
    bridge.save("bridge.json", JSON.stringify(tree));
  };
  beforeAll(async () => {
    bridge = await prepare(() => payout());
    expect((await bridge.deploy()).code).toBe(0);
    written = readJson(bridge.file);
  });

  test.each(casesOf(EDITED))("check fails for %s", async (_, { field, value, message }) => {
    saveWith({ [field]: value });
    expect(await bridge.check()).toEqual(checked(1, `fail ${message}`));
  });

  describe("the code", () => {
    const withArtifact = (name) => bridge.check("--artifact", bridge.artifactOf(name));
    beforeAll(() => saveWith({}));

    test("is not checked without an artifact", async () => {
      expect(await bridge.check()).toEqual(
        checked(0, "warn deployment.code: not checked.*--artifact"),
      );
    });

    test("matches its artifact, though the block of the deployment has passed", async () => {
      await to.rpc("anvil_mine", "0x5");
      expect(await withArtifact("GuardedTokenPayout")).toEqual(checked(0, "ok deployment.code"));
    });

    test("fails if the artifact takes other arguments", async () => {
      expect(await withArtifact("GuardedPayout")).toEqual(
        checked(1, "fail deployment.code: .*arguments.token"),
      );
    });

    test("fails if one instruction differs, although all views agree", async () => {
      const { address } = written.deployment;
      const code = await to.rpc("eth_getCode", address, "latest");
      await to.rpc("anvil_setCode", address, `${code.slice(0, -2)}00`);
      const result = await withArtifact("GuardedTokenPayout");
      await to.rpc("anvil_setCode", address, code);
      expect(result).toEqual(
        checked(1, "fail deployment.code: .*anything.*--allow-mismatch deployment.code"),
      );
    });

    test("shows an immutable value that no view shows", async () => {
      const own = await prepare(() => ownPayout(1e12));
      await own.deploy();
      own.save("bridge.json", JSON.stringify(withKey(readJson(own.file), "arguments.divisor", 7)));
      expect(await own.check("--artifact", own.artifactOf("OwnPayout"))).toEqual(
        checked(0, "warn deployment.code: .* 1000000000000 in place of 7"),
      );
    });
  });

  describe("a second guard for the same deposits", () => {
    let second;
    const TWICE = "fail source.startBlock: .*from 0, .*from 0 .*paid twice.*source.sharedWith";
    beforeAll(async () => {
      second = await prepare(() => payout());
      await second.deploy();
    });

    test("fails check if an observer has the other route", async () => {
      const { source, destination, deployment } = written;
      const config = {
        source: { ...source, rpcUrls: [from.rpcUrl] },
        destination: { ...destination, consumer: deployment.address },
      };
      const flags = ["--observer", second.save("observer.json", JSON.stringify(config))];
      expect(await second.check()).toEqual(
        checked(0, "ok source.startBlock: no undeclared overlap"),
      );
      expect(await second.check(...flags)).toEqual(checked(1, TWICE));
    });

    test("fails check beside the other bridge file, unless either declares it", async () => {
      second.save("old.json", JSON.stringify(written));
      expect(await second.check()).toEqual(checked(1, TWICE));
      const sharedWith = [readJson(second.file).deployment.address];
      second.save("old.json", JSON.stringify(withKey(written, "source.sharedWith", sharedWith)));
      expect((await second.check()).code).toBe(0);
    });

    test("gets a warning from check if the same key has deployed both", async () => {
      const again = await prepare(() => payout());
      const undeployed = readFileSync(again.file, "utf8");
      const { stdout: first } = await again.deploy();
      again.save("bridge.json", undeployed);
      expect((await again.deploy("--another")).code).toBe(0);
      expect(await again.check()).toEqual(
        checked(0, `warn source.startBlock: .*${first}.*paid twice`),
      );
    });
  });
});

test.each(casesOf(UNSENT))(
  "deploy refuses to continue with %s",
  async (_, { field, value, message }) => {
    const { file, save, deploy } = await prepare(() => payout());
    const { address, payer, nonce } = JSON.parse((await deploy("--dry-run", "--json")).stdout);
    const begun = { ...readJson(file), deployment: { address, block: 1, payer, nonce } };
    save("bridge.json", JSON.stringify(withKey(begun, field, value)));
    expect(await deploy()).toEqual(refusalWith(message));
    save("bridge.json", JSON.stringify(begun));
    expect((await deploy()).code).toBe(0);
  },
);

test("a file of 0.6.0 that says it is strict is accepted", async () => {
  const { deploy } = await prepare(() => scaling(), { keys: { checks: "strict" } });
  expect((await deploy("--dry-run")).code).toBe(0);
});

test.each([
  ["an approval guard", () => scaling()],
  ["a Hyperlane module", () => ism()],
  ["a DVN", () => dvn()],
])("%s needs no override for its guard", async (_, setUp) => {
  const { deploy } = await prepare(setUp, { refused: ["guard", "checks.deposit"] });
  const { code, stderr } = await deploy("--dry-run");
  expect(code, stderr).toBe(0);
});

test("the right to mint is not checked before the bridge is linked", async () => {
  const { deploy, check } = await prepare((at) => bridgedGateway(at, { isLinked: false }));
  expect((await deploy()).code).toBe(0);
  expect(await check("--allow-mismatch", "installation.required")).toEqual(
    checked(0, "warn arguments.token: not checked: .*must be linked"),
  );
});

test("a guard that really mints gets no warning of its balance", async () => {
  const keys = { "guard.mints": true };
  const { deploy, check } = await prepare(() => payout(), { contract: "OwnMinter", keys });
  expect((await deploy()).code).toBe(0);
  const { lines } = await check();
  expect(lines).toMatch("ok arguments.token");
  expect(lines).not.toMatch("warn guard.mints");
});

test("blocks between two neighbouring files get a warning, unless a third pays them", async () => {
  const routeOf = (startBlock, endBlock) =>
    prepare(() => payout(), {
      keys: { "source.startBlock": startBlock, "source.endBlock": endBlock },
    });
  const copy = (route, beside, name) => beside.save(name, readFileSync(route.file, "utf8"));
  const [old, middle, next] = [await routeOf(0, 3), await routeOf(4, 7), await routeOf(8)];
  const GAP = "blocks 4 to 7 would never be paid";
  await old.deploy();
  copy(old, next, "old.json");
  expect(await next.deploy()).toMatchObject({ code: 0, stderr: expect.stringMatching(GAP) });
  expect(await next.check()).toEqual(checked(0, `warn source.startBlock: .*${GAP}`));
  copy(next, old, "next.json");
  expect(await old.check()).toEqual(checked(0, `warn source.endBlock: .*${GAP}`));
  await middle.deploy();
  copy(middle, next, "middle.json");
  expect(await next.check()).toEqual(checked(0, "ok source.startBlock: no undeclared"));
});

test("an override lasts for one command, and leaves a warning", async () => {
  const { deploy, check } = await prepare(() => payout({ vault: vault18 }));
  const override = ["--allow-mismatch", "name,arguments.token"];
  expect((await deploy(...override)).code).toBe(0);
  expect((await deploy()).code).toBe(2);
  expect(await check(...override)).toEqual(checked(0, "warn arguments.token"));
});

test.each([
  ["eth_getStorageAt", "source.address: not checked", 0],
  ["eth_simulateV1", "arguments.token: not checked: .*eth_simulateV1.*Confirm", 2],
])("a value is not checked if the endpoint lacks %s", async (lacking, message, strictCode) => {
  const sourceRpc = await serve(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    const answer =
      method === lacking
        ? { error: { code: -32_601, message: "method not found" } }
        : await askRpc(from.rpcUrl, method, params);
    response.end(JSON.stringify({ ...answer, jsonrpc: "2.0", id }));
  });
  const vault = await proxyOf(vault6, "token()");
  const { deploy } = await prepare(() => payout({ vault }), { sourceRpc });
  expect(await deploy("--dry-run")).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(message),
  });
  const strict = await prepare(() => payout({ vault }), { sourceRpc, ...MUST_PROVE });
  expect((await strict.deploy("--dry-run")).code).toBe(strictCode);
});

test("deploy advises funding the guard only after the check", async () => {
  const { deploy } = await prepare(() => payout());
  expect((await deploy()).stderr).toMatch(/bridge check[^]*only after .* fund the guard/);
});
