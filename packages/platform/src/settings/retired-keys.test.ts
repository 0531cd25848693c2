import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { envNameOf } from "./environment.ts";
import { RETIRED_KEYS } from "./retired-keys.ts";
import { nodeSchema, submitterSchema } from "./schemas.ts";
import { fileOf, KEYLESS, NODE, runWith } from "./testing/fixtures.ts";

const SUBMITTER = { ...KEYLESS, keyFile: "submitter.key" };

function start(file, argv = [], env = {}) {
  const config = fileOf(file, scratchFile("config.json"));
  return runWith(
    "nodeId" in file ? nodeSchema : submitterSchema,
    ["--config", config, ...argv],
    env,
  );
}

test.each(Object.keys(RETIRED_KEYS))("a file with %s opens, with a warning", (path) => {
  const [group, key] = path.split(".");
  for (const file of group === "network" ? [NODE] : [NODE, SUBMITTER]) {
    const retired = key === undefined ? false : { ...file[group], [key]: 0 };
    const { line, printed } = start({ ...file, [group]: retired });
    expect(line.kind, printed).toBe("run");
    expect(line.settings).not.toHaveProperty(path);
    expect(printed).toContain(`warning: ${path} is ignored`);
  }
});

test.each(Object.keys(RETIRED_KEYS))("%s is refused outside the file", (path) => {
  const variable = envNameOf(path);
  const refused = (name) => ({ line: { code: 2 }, printed: expect.stringContaining(name) });
  expect(start(NODE, ["--set", `${path}=7`])).toMatchObject(refused("is not a setting"));
  expect(start(NODE, [], { [variable]: "7" })).toMatchObject(refused(variable));
});

test("empty groups of retired keys draw no warning", () => {
  expect(start({ ...NODE, protocol: {}, steps: {} }).printed).toBe("");
});

const withFinality = (finality) => start({ ...SUBMITTER, chain: { ...SUBMITTER.chain, finality } });

test.each([{ kind: "safe" }, { kind: "finalized" }, { kind: "confirmations", blocks: 0 }])(
  "the finality %j keeps its meaning",
  (finality) => {
    expect(withFinality(finality).line.settings.chain.finality).toEqual(finality);
  },
);

test.each([
  {},
  { kind: "confirmations" },
  { kind: "safe", blocks: 1 },
  { kind: "3" },
  { kind: "safe", depth: 1 },
])("the finality %j is refused", (finality) => {
  expect(withFinality(finality).printed).toContain("chain.finality: must be");
});

test("the low mark must lie below the high one, also where one is the default", () => {
  for (const retention of [{ lowMark: 0.9 }, { highMark: 0.1 }])
    expect(start({ ...SUBMITTER, retention }).printed).toContain(
      "must be below retention.highMark",
    );
});
