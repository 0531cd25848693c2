import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { envNameOf } from "../environment.ts";
import { IGNORED_SETTINGS } from "./old-settings.ts";
import { nodeSchema, submitterSchema } from "../schemas.ts";
import { fileOf, KEYLESS, NODE, runWith } from "../testing/fixtures.ts";

const SUBMITTER = { ...KEYLESS, keyFile: "submitter.key" };

function start(file, argv = [], env = {}) {
  const config = fileOf(file, scratchFile("config.json"));
  return runWith(
    "nodeId" in file ? nodeSchema : submitterSchema,
    ["--config", config, ...argv],
    env,
  );
}

test.each(Object.keys(IGNORED_SETTINGS))(
  "%s is accepted from any source, with a warning",
  (path) => {
    const [group, key] = path.split(".");
    for (const file of group === "network" ? [NODE] : [NODE, SUBMITTER])
      for (const { line, printed } of [
        start({ ...file, [group]: { ...file[group], [key]: 0 } }),
        start(file, ["--set", `${path}=7`]),
        start(file, [], { [envNameOf(path)]: "7" }),
      ]) {
        expect(line.kind, printed).toBe("run");
        expect(line.settings[group]?.[key]).toBeUndefined();
        expect(printed).toContain(`warning: ${path} is ignored`);
      }
  },
);

test("a node warns of --bootstrap, and of nothing that is not given", () => {
  const { line, printed } = start(NODE, ["--bootstrap", "/ip4/127.0.0.1/tcp/1"]);
  expect([line.kind, printed]).toEqual(["run", expect.stringContaining("(from --bootstrap)")]);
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
