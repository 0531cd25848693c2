import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createNodeClient } from "@quorate/api";
import { expect, test } from "vitest";
import { run } from "../../program.ts";
import {
  done,
  failure,
  quorate,
  quorateProgram,
  runProcess,
  startWorld,
} from "../../testing/fixtures.ts";
import { recordingTerminal } from "../../testing/test-terminal.ts";

const { scratch, cluster, node } = await startWorld(() => ({
  trustees: 3,
  threshold: 2,
  valueBits: 256,
  rules: { deadlineMs: 600_000 },
}));
const at = (number) => ["--node", node(number).url];
const lookUp = (txId) => createNodeClient(node(3)).transaction(txId);
const pendingAt = async (number) =>
  JSON.parse(await done("pending", "--json", ...at(number))).pending;

function save(content) {
  const file = join(scratch, "input");
  writeFileSync(file, content);
  return file;
}

test("a bad last row keeps the first from being cast", async () => {
  const file = save("id,value\nfirst,1\nlast,2.5E+19\n");
  expect(await quorate("vote", "--file", file, "--all")).toEqual(failure(2, "line 3"));
  expect(await lookUp("first")).toBeNull();
});

test("one trustee's file is pending for the others, and confirms when all repeat it", async () => {
  const rows = Array.from({ length: 260 }, (_, i) => `pay-${i};${25n * 10n ** 18n + BigInt(i)}`);
  const file = save(["ID;Value", ...rows, ""].join("\r\n"));
  const piped = ["sh", "-c", 'cat "$0" | "$@"', file, ...quorateProgram()];
  expect(await runProcess([...piped, "vote", "--file", "-", ...at(1)])).toMatchObject({
    code: 0,
    stdout: "trustee-1: 260 recorded, 0 failed, 0 remaining\n",
  });
  await expect.poll(() => pendingAt(2), { timeout: 20_000 }).toHaveLength(260);
  expect(await done("pending", ...at(2))).toMatch(/pay-7 +COLLECTING +none yet +trustee-1/);

  const { nodes } = JSON.parse(await done("vote", "--file", file, "--all", "--wait", "--json"));
  expect(nodes.map(({ confirmed }) => confirmed)).toEqual([260, 260, 260]);
  expect(await lookUp("pay-7")).toMatchObject({ value: "25000000000000000007" });
  expect(await pendingAt(2)).toEqual([]);

  const edited = await quorate("vote", "--file", save("id,value\npay-7,1"), ...at(1));
  expect(edited).toMatchObject({ code: 1, stdout: expect.stringMatching(/line 2: .*double vote/) });
});

const stateAt = async (number, name) =>
  JSON.parse(await done("status", name, "--json", ...at(number))).state;

test("a question waits, is withdrawn and resumed, and a late trustee with another value is overruled", async () => {
  expect(await quorate("ask", "q", "42", "--timeout", "1s", ...at(1))).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(
      /^trustee-1: q is waiting: .*trustee-2 and trustee-3.* needs no command/,
    ),
    stderr: expect.stringContaining("The time is up"),
  });
  await expect.poll(() => pendingAt(2), { timeout: 20_000 }).toMatchObject([{ question: "q" }]);
  expect(await done("pending", ...at(2))).toMatch(/^q +question +none yet +trustee-1$/m);
  expect(await done("tx", "q", ...at(1))).toMatch(/question +q\n[^]*no votes on it/);
  expect(await quorate("status", "q", ...at(2))).toEqual(failure(1, "has not asked q"));
  expect(await quorate("ask", "q", "7", "--dry-run", ...at(2))).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("q would be disputed: 7 differs from the value of trustee-1"),
  });
  expect(await quorate("ask", "q", "7", ...at(1))).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("quorate ask q 7 --replace"),
  });

  await done("questions", "withdraw", "q", ...at(1));
  expect(await done("questions", "list", "--state", "withdrawn", ...at(1))).toMatch(
    /^q +withdrawn +42/m,
  );
  await done("ask", "q", "0x2a", "--no-wait", ...at(1));
  expect(await stateAt(1, "q")).toBe("waiting");

  expect(await done("ask", "q", "42", ...at(2))).toBe("trustee-2: q is answered: the result is 42");
  expect(await done("tx", "q", ...at(1))).toMatch(/question +q\n[^]*transaction +q:1\n/);
  expect(await quorate("tx", "q", ...at(3))).toEqual(failure(1, "there are votes on q:1"));
  await expect
    .poll(async () => (await quorate("ask", "q", "7", "--dry-run", ...at(3))).stdout, {
      timeout: 20_000,
    })
    .toContain("q would be overruled");
  expect(await quorate("ask", "q", "7", ...at(3))).toMatchObject({
    code: 1,
    stdout: expect.stringContaining("q is overruled: the result is 42"),
  });
  expect(await done("result", "q")).toMatch(/attempt +1\nvalue +42\n/);
  expect((await quorate("questions", "withdraw", "q", ...at(2))).code).toBe(1);
});

test("a file of questions is checked whole, and a refused row does not stop the others", async () => {
  const long = save(`id,value\nfirst,1\n${"n".repeat(126)},1\n`);
  expect(await quorate("ask", "--file", long, ...at(1))).toEqual(
    failure(2, "line 3: a question's name"),
  );
  expect(await createNodeClient(node(1)).question("first")).toBeNull();

  const rows = Array.from({ length: 260 }, (_, i) => `row-${i},1`);
  const file = save(["id,value", "q,1", ...rows].join("\n"));
  const asked = await quorate("ask", "--file", file, "--all", "--timeout", "1m");
  expect(asked.code).toBe(1);
  expect(asked.stdout).toMatch(
    /^trustee-1: 260 answered, 0 waiting, 1 failed, 0 remaining\nline 2: .* has given 42 for q/,
  );
});

test("one corrected file ends a dispute, and the others' commands wait through it", async () => {
  const hashes = ["0a", "0b"].map((byte) => `0x${byte.repeat(32)}`);
  await done(
    "ask",
    "--file",
    save(`id,value\nfix-1,${hashes[1]}\nfix-2,2\n`),
    "--no-wait",
    ...at(2),
  );
  await expect
    .poll(() => pendingAt(1), { timeout: 20_000 })
    .toContainEqual(expect.objectContaining({ question: "fix-2" }));
  const file = save(`id,value\nfix-1,${hashes[0]}\nfix-2,1\n`);
  const waiting = quorate("ask", "--file", file, "-t", "1m", ...at(1));
  await expect.poll(() => stateAt(2, "fix-1"), { timeout: 20_000 }).toBe("disputed");
  const shown = await done("status", "fix-1", ...at(2));
  expect(shown).toMatch(RegExp(`${hashes[1]}: trustee-2 .*\n +${hashes[0]}: trustee-1`));
  expect(shown).toMatch(/^next .* ask fix-1 VALUE --replace$/m);

  const refused = await quorate("ask", "--file", file, ...at(2));
  expect(refused).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(`has given ${hashes[1]} for fix-1`),
  });
  await done("ask", "--file", file, "--replace", "--dry-run", ...at(2));
  expect(await done("ask", "--file", file, "--replace", "-t", "1m", ...at(2))).toContain(
    "2 answered",
  );
  expect(await waiting).toMatchObject({ code: 0 });
});

test("two confirmations overrule a dissenter, whose own command ends at once", async () => {
  const file = save("id,value\nheld-1,1\nheld-2,1\nheld-3,1\n");
  await done("ask", "--file", file, "--no-wait", ...at(1));
  for (const number of [2, 3])
    await expect
      .poll(() => pendingAt(number), { timeout: 20_000 })
      .toContainEqual(expect.objectContaining({ question: "held-3" }));
  save("id,value\nheld-1,2\nheld-2,2\nheld-3,2\n");
  await done("ask", "--file", file, "--no-wait", ...at(2));
  await expect.poll(() => stateAt(1, "held-3"), { timeout: 20_000 }).toBe("disputed");
  await done("ask", "--file", file, "--no-wait", ...at(3));
  await expect
    .poll(() => done("status", "held-3", ...at(2)), { timeout: 20_000 })
    .toMatch(/ questions confirm held-3$/);
  await expect
    .poll(() => quorate("ask", "held-3", "1", "-t", "5s", ...at(1)), { timeout: 20_000 })
    .toMatchObject({
      code: 1,
      stdout: expect.stringContaining("trustee-2 and trustee-3 agree on another value"),
    });

  expect(await done("questions", "confirm", "--held-by", "trustee-1", ...at(2))).toBe(
    "3 confirmed, 0 failed",
  );
  await done("questions", "confirm", "--file", file, ...at(3));
  expect(await done("ask", "--file", file, "-t", "1m", ...at(3))).toContain("3 answered");
  await expect.poll(() => stateAt(1, "held-3"), { timeout: 20_000 }).toBe("overruled");
});

test("with the ledger off, audit says so, and export reads the node's submitter", async () => {
  await done("vote", "exported", "9", "--all");
  const exported = (...flags) => quorate("export", "--json", ...at(1), ...flags);
  await expect
    .poll(async () => (await exported()).stdout, { timeout: 20_000 })
    .toContain("exported");
  const { stdout, stderr } = await exported();
  expect(stderr).toContain("the ledger is off on this node");
  expect((await exported(`--after=${JSON.parse(stdout).cursor}`)).code).toBe(0);
  expect(await exported("--after=2027-1-1")).toEqual(failure(1, "the ledger is off"));
  // No configuration names this URL, so no submitter is known to belong to it.
  const unknown = node(1).url.replace("127.0.0.1", "localhost");
  expect(await exported("--node", unknown)).toEqual(failure(1, "add --submitter URL"));
  for (const { url } of [node(1), cluster.submitter]) {
    const audit = await quorate("audit", url);
    expect(audit.code).toBe(2);
    expect(audit.stdout + audit.stderr).toContain("the ledger is off there. To turn it on");
  }
});

test("a terminal asks before a vote against the others' hash, and a yes does get it banned", async () => {
  const hash = `0x${createHash("sha256").update("a report").digest("hex")}`;
  expect(await done("vote", "report", "--hash", save("a report"), ...at(1))).toContain(hash);
  await done("vote", "report", hash, "--wait", ...at(2));
  await expect
    .poll(() => pendingAt(3), { timeout: 20_000 })
    .toContainEqual(
      expect.objectContaining({ txId: "report", voters: ["trustee-1", "trustee-2"] }),
    );

  const answering = async (answer, ...words) => {
    const terminal = { ...recordingTerminal(), isInteractive: true, confirm: async () => answer };
    const code = await run(["vote", ...words, ...at(3)], terminal);
    return `${code} ${terminal.stderr()} ${terminal.stdout()}`;
  };
  const file = save("id,value\nreport,0");
  const declined = /^1 .*Voting 0 gets trustee-3 banned\n.*no vote was cast/s;
  expect(await answering(false, "report", "0")).toMatch(declined);
  expect(await answering(false, "--file", file)).toMatch(declined);
  const dryRun = await answering(true, "--file", file, "--dry-run");
  expect(dryRun).toMatch(declined);
  expect(dryRun).toContain("line 2: report = 0\n");
  expect((await lookUp("report")).votes).toHaveLength(2);
  expect(await answering(false, "undisputed", "0")).toMatch(/^0 .*RECORDED/s);

  await answering(true, "report", "0");
  await expect
    .poll(() => answering(true, "--file", file), { timeout: 20_000 })
    .toMatch(/^1 .*is banned/s);
});
