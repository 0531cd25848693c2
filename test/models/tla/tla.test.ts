import { spawnSync } from "node:child_process";
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { checkInstance, moduleOf, type Verdict } from "./lib/check-instance.ts";
import { BREAKS, instanceFiles, mutants, problemOf } from "./lib/instances.ts";
import { loadModule, parseCfg, TLA_DIRECTORY } from "./lib/source.ts";

// All of them take minutes: npm run check -- tla. Here are the ones that take seconds.
const SMALL_INSTANCES = [
  "Certificates-half.cfg",
  "Certificates-trustee.cfg",
  "Charters-rivals.cfg",
  "Clocks-four.cfg",
  "Clocks-signed.cfg",
  "Consensus-five-lockstep.cfg",
  "Consensus-four-lockstep.cfg",
  "Handover-honest.cfg",
  "Handover-liar.cfg",
  "PreVotes-confirmations.cfg",
  "PreVotes-corrections.cfg",
  "PreVotes-crash.cfg",
  "PreVotes-dissent.cfg",
  "PreVotes-faulty.cfg",
  "PreVotes-holds.cfg",
  "PreVotes-retry.cfg",
  "Questions-four.cfg",
  "Questions-half.cfg",
  "Questions-newcomers.cfg",
  "Questions-seven.cfg",
  "Retirement-etcd.cfg",
  "Retirement-logs.cfg",
  "Retirement-outage.cfg",
  "Segments-restart.cfg",
  "Submission-crash.cfg",
  // The only one of these that has Liveness.
  "Voting-undecided.cfg",
];

// Each of these takes from ten seconds to a minute, so only `npm run check -- tla` plays them.
const SLOW_DEFECTS = new Set([
  "abort-after-claim",
  "announced-vote-spared",
  "clock-from-first-vote",
  "equivocator-counts",
  "foreign-at-head",
  "given-up-too-soon",
  "guard-dropped",
  "judged-once-only",
  "newcomer-signs",
  "old-vote-never-sent",
  "old-votes-count",
  "one-charter-aborts",
  "opinion-over-proof",
  "own-vote-ends-readiness",
  "places-are-fixed",
  "refused-unheeded",
  "settle-restarts",
  "threshold-left-standing",
  "zombie-not-fenced",
]);
const QUICK_MUTANTS = mutants().filter(({ defect }) => !SLOW_DEFECTS.has(defect));

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-tla-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

const cfgOf = (file: string) => parseCfg(readFileSync(join(TLA_DIRECTORY, file), "utf8"), file);

/** A copy of the model with one file changed. */
function changed(file: string, from: string, to: string): string {
  const directory = scratch();
  cpSync(TLA_DIRECTORY, directory, { recursive: true });
  const path = join(directory, file);
  const before = readFileSync(path, "utf8");
  const after = before.replace(from, () => to);
  expect(after).not.toBe(before);
  writeFileSync(path, after);
  return directory;
}

describe("the model", () => {
  it.each(SMALL_INSTANCES)("holds: %s", (file) => {
    const report = checkInstance(file);
    expect(report.verdict).toEqual({ kind: "holds" });
    expect(report.states).toBeGreaterThan(file.startsWith("Handover") ? 10 : 40);
  });

  // Agreement would also hold in an instance where no block becomes final.
  for (const [file, property] of [
    ["Consensus-five.cfg", "NeverFinalAtOnce"],
    ...["four", "four-lockstep", "five-lockstep"].flatMap((name) =>
      ["NeverFinalAgain", "NeverReplaced"].map((never) => [`Consensus-${name}.cfg`, never]),
    ),
  ])
    it(`lets a block become final: ${file} breaks ${property}`, {
      tags: file === "Consensus-four.cfg" ? ["slow"] : [],
    }, () => {
      const directory = changed(file, "INVARIANTS\n", `INVARIANTS\n  ${property}\n`);
      expect(checkInstance(file, directory).verdict).toMatchObject({ kind: "broken", property });
    });

  // OneResult would also hold in an instance where no retry gets a result.
  it.each(globSync("Questions-*.cfg", { cwd: TLA_DIRECTORY }))(
    "lets a question's last attempt get the result: %s",
    (file) => {
      const property = "NeverAnsweredLast";
      const directory = changed(file, "INVARIANTS\n", `INVARIANTS\n  ${property}\n`);
      expect(checkInstance(file, directory).verdict).toMatchObject({ kind: "broken", property });
    },
  );

  it("has a mutant for every planted defect that its modules know, and no other", () => {
    const names = mutants().map(({ file }) => file.replace(/^broken\/|\.cfg$/g, ""));
    expect(names).toEqual(Object.keys(BREAKS).sort());
    const modules = [
      "Voting",
      "Submission",
      "Quorate",
      "Charters",
      "Certificates",
      "Clocks",
      "Consensus",
      "Retirement",
      "Segments",
      "Handover",
      "Questions",
      "PreVotes",
    ].map((module) => readFileSync(join(TLA_DIRECTORY, `${module}.tla`), "utf8"));
    const planted = [...modules.join("").matchAll(/Flawed\("([\w-]+)"\)/g)].map(([, name]) => name);
    expect(new Set(planted)).toEqual(new Set(mutants().map(({ defect }) => defect)));
    const instances = new Set(instanceFiles());
    expect(mutants().filter(({ base }) => !instances.has(base))).toEqual([]);
  });

  it.each(QUICK_MUTANTS)("notices a planted defect: $file breaks $breaks", ({ file, breaks }) => {
    const { verdict } = checkInstance(file);
    expect(problemOf(file, verdict, breaks)).toBeNull();
    const steps = verdict.kind === "broken" ? verdict.counterexample.steps : [];
    expect(steps.length).toBeGreaterThan(0);
    expect(steps.filter((one) => !/^\w+$/.test(one.action) || !one.changes.length)).toEqual([]);
  });

  it.each(globSync("large/*.cfg", { cwd: TLA_DIRECTORY }))(
    "has constants and properties that its module knows: %s",
    (file) => {
      const cfg = cfgOf(file);
      const source = loadModule(moduleOf(file));
      const constants = [...source.matchAll(/^CONSTANTS\s((?:[ \t]*\w+,?[ \t]*\n)+)/gm)].flatMap(
        ([, names = ""]) => names.match(/\w+/g) ?? [],
      );
      const given = cfg.constants.map((line) => line.split(" = ")[0]);
      expect(new Set(given)).toEqual(new Set(constants));
      const named = [cfg.specification, ...cfg.invariants, ...cfg.properties];
      expect(named.filter((name) => !source.includes(`\n${name} ==`))).toEqual([]);
      expect(cfg.about).toMatch(/^For TLC: /);
      const others = globSync("*.cfg", { cwd: TLA_DIRECTORY }).map((one) => cfgOf(one).about);
      expect(others).not.toContain(cfg.about.replace("For TLC: hours, not minutes. ", ""));
    },
  );

  it("has the main properties and the invariants in its instances", () => {
    const checked = instanceFiles()
      .map(cfgOf)
      .flatMap(({ invariants, properties }) => [...invariants, ...properties]);
    const mainProperties = [
      "TypeInvariant",
      "SafetyInvariant",
      "DecisionsStay",
      "NoDuplicateOnChain",
      "ByzantineDetection",
      "MinorityIsCaught",
      "ClaimsAreUniform",
      "Liveness",
      "EveryClaimIsFinalized",
    ];
    expect(mainProperties.filter((name) => !checked.includes(name))).toEqual([]);
  });
});

describe("the check", () => {
  const CRASH = "Submission-crash.cfg";
  const MODULE = "Submission.tla";
  const broken = (property: string, more = {}) =>
    ({ kind: "broken", property, ...more }) as Verdict;
  const failed = (message: RegExp) => ({ kind: "failed", message: expect.stringMatching(message) });
  const endless = broken("EveryClaimIsFinalized", { counterexample: { cycle: expect.any(Array) } });
  const FINAL = "FinalizedIsFinal";

  it.each<[string, file: string, from: string, to: string, verdict: object]>([
    [
      "a false invariant",
      MODULE,
      `${FINAL} ==\n`,
      `${FINAL} ==\n  /\\ epoch < 2\n  /\\\n`,
      broken(FINAL),
    ],
    ["a promise that is never kept", MODULE, "  /\\ WF_submissionVars(Finalize)\n", "", endless],
    ["a model that stands still", CRASH, "MaxEpoch = 2", "MaxEpoch = 0", broken("no deadlock")],
    ["a module with a mistake", MODULE, "final' = final + 1", "final' = nowhere", failed(/./)],
    // TLC calls it a tautology.
    [
      "a promise about nothing",
      CRASH,
      "TxIds = {tx1}",
      "TxIds = {}",
      failed(/Finalized can't fail/),
    ],
  ])("does not pass %s, and says what is wrong", (_, file, from, to, verdict) => {
    expect(checkInstance(CRASH, changed(file, from, to)).verdict).toMatchObject(verdict);
  });

  it("does not pass a promise that is made for a while only, for then the checker would not see it", () => {
    for (const left of ["met[tx] /\\ ~due[tx]", 'tally[tx].status = "COLLECTING"']) {
      const directory = changed("Voting.tla", "    met[tx] ~>\n", `    (${left}) ~>\n`);
      const { verdict } = checkInstance("Voting-undecided.cfg", directory);
      expect(verdict).toEqual(failed(/left of ~> in Liveness/));
    }
  });

  it("does not pass a property whose form it does not know", () => {
    const left = 'ruling[tx] = "SUBMIT"';
    const directory = changed(MODULE, `${left} ~> row`, `<>(${left}) => <>row`);
    expect(() => checkInstance(CRASH, directory)).toThrow("must be [][A]_vars");
  });

  it("does not take a mutant for caught that breaks another property than its own", () => {
    expect(problemOf("x", broken("A"), "A")).toBeNull();
    expect(problemOf("x", broken("B"), "A")).toBe("x breaks B, and should break A");
    expect(problemOf("x", { kind: "holds" }, "A")).toMatch(/not noticed/);
  });

  it.each([["--nonsense"], ["--only", "no-such-instance"], ["--only"]])(
    "takes what it does not know for wrong usage, not for a finding: %s %s",
    (...args) => {
      const main = join(import.meta.dirname, "main.ts");
      const flags = ["--conditions=@quorate/source", main];
      expect(spawnSync(process.execPath, [...flags, ...args]).status).toBe(2);
    },
  );

  it.skipIf(process.platform === "win32")(
    "with TLC: an instance must hold, and a mutant must have a counterexample",
    () => {
      const directory = scratch();
      writeFileSync(join(directory, "java"), '#!/bin/sh\nexit "$TLC_CODE"\n', { mode: 0o755 });
      const run = (file: string, code: number): number | null =>
        spawnSync(join(TLA_DIRECTORY, "check.sh"), [file], {
          env: {
            PATH: `${directory}${delimiter}${process.env["PATH"] ?? ""}`,
            TLA2TOOLS_JAR: "none",
            TLC_CODE: `${code}`,
          },
        }).status;
      // TLC: 11 a deadlock, 12 a broken invariant, 13 broken liveness, 150 it could not read the module.
      const codes = [0, 11, 12, 13, 150];
      expect(codes.map((code) => run("Voting-strict.cfg", code))).toEqual([0, 1, 1, 1, 1]);
      const mutant = "broken/Voting-slow--guard-dropped.cfg";
      expect(codes.map((code) => run(mutant, code))).toEqual([1, 0, 0, 0, 1]);
    },
  );

  it("refuses a mutant that differs from its instance in more than the defect", () => {
    const mutant = "broken/Submission-crash--final-at-inclusion.cfg";
    expect(() => mutants(changed(mutant, "MaxNonce = 2", "MaxNonce = 3"))).toThrow(
      `must be ${CRASH}`,
    );
  });

  it("says where a .cfg is wrong", () => {
    expect(() => parseCfg("INVARIANTS\n  A\n", "x.cfg")).toThrow("x.cfg names no SPECIFICATION");
    expect(() => parseCfg("SPECIFICATION S\n", "x.cfg")).toThrow(/CHECK_DEADLOCK TRUE/);
    expect(() => parseCfg("SYMMETRY Q\n", "x.cfg")).toThrow(/belongs to no section/);
  });
});
