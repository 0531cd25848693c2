import {
  type Charter,
  type EvidenceFile,
  type EvidenceFileInput,
  emptySnapshot,
  evidenceTxId,
  LIMITS,
  makeCharter,
  makeEvidenceFile,
  type NodeId,
  parseEvidenceId,
  parseNodeId,
  unwrap,
  utf8,
  type VerifiedVote,
  verifyEvidenceFile,
} from "@quorate/core";
import { onlySet, nodeAt, testCluster, txIdOf, vote, votes } from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  atEpoch,
  batched,
  cluster,
  EXPORTER,
  inputOf,
  INPUTS,
  judge,
  judged,
  lying,
  only,
  placesIn,
  refused,
  set,
  sign,
  silent,
  textOf,
  TYPES,
  verify,
} from "./evidence-cases.ts";
import { forAll } from "./budget.ts";

const setsOf = (...all: readonly Charter[]) => new Map(all.map((one) => [one.epoch, one]));

/** The file of the silence, with one more vote in the tally. */
function silenceWith(late: VerifiedVote): string {
  const votes = new Map(silent.snapshot.votes).set(late.vote.nodeId, late);
  return textOf(inputOf(only(silent.violations, "SILENT_FAILURE"), { ...silent.snapshot, votes }));
}

describe("an evidence file", () => {
  it.each([
    ["DOUBLE_VOTING", "PROOF", /^node-004 signed two votes for tx in epoch 1: 1 and 2\.$/],
    [
      "MINORITY_VOTE",
      "OPINION",
      /^node-004 voted 2 for tx in epoch 1, against 3 trustees who voted 1\.$/,
    ],
    [
      "INVALID_SIGNATURE",
      "PROOF",
      /^node-004 published a vote in the name of node-002 for tx whose signature is not node-002's\.$/,
    ],
    [
      "SILENT_FAILURE",
      "OPINION",
      /^node-004 had no vote for tx .* 3 of 4 trustees had: an absence leaves no signature, so this is no proof but what node-003 attests to have read at revision 4711\.$/,
    ],
  ] as const)("of %s says what is proven, with its grade %s", (type, grade, finding) => {
    const verdict = unwrap(judge(textOf(INPUTS[type])));
    const { nodeId, peerId } = nodeAt(cluster, 3);
    expect(verdict).toMatchObject({
      id: `tx/${peerId}/${type}`,
      clusterId: "test",
      accused: { nodeId, peerId },
      type,
      grade,
      exportedBy: { nodeId: "node-003", at: "2023-11-14T22:16:00.000Z" },
      sets: [{ epoch: 1, threshold: 3, trustees: 4, fingerprint: set.fingerprint }],
    });
    expect(verdict.finding).toMatch(finding);
  });

  it("is the same bytes each time, ASCII, indented by two, with one line end", () => {
    for (const type of TYPES) {
      const text = textOf(INPUTS[type]);
      expect(textOf(INPUTS[type])).toBe(text);
      expect(text).toMatch(/^\{\n {2}"format": "quorate-evidence\/2",\n[ -~\n]+\n\}\n$/);
      const keys = "format clusterId id accused type grade rule detectedAt charters evidence tally";
      expect(Object.keys(JSON.parse(text) as object).join(" ")).toBe(
        `${keys} finding exportedBy signature`,
      );
    }
  });

  it.each(TYPES)(
    "of %s is good no more with any one bit of it flipped",
    { tags: "slow", timeout: 120_000 },
    (type) => {
      const bytes = utf8(textOf(INPUTS[type]));
      const passed: string[] = [];
      for (let at = 0; at < bytes.length; at++) {
        // One bit of every byte, another one each time; all of them at some places.
        const bits = at % 16 === 0 ? [0, 1, 2, 3, 4, 5, 6, 7] : [at % 7];
        for (const bit of bits) {
          const changed = Uint8Array.from(bytes);
          changed[at] = (changed[at] ?? 0) ^ (1 << bit);
          if (verifyEvidenceFile(changed, verify).ok) passed.push(`byte ${at} bit ${bit}`);
        }
      }
      expect(passed).toEqual([]);
    },
  );

  it.each(TYPES)("of %s is good no more when cut, lengthened or reformatted", (type) => {
    const text = textOf(INPUTS[type]);
    const json: unknown = JSON.parse(text);
    for (const other of [
      text.slice(0, -1),
      `${text}\n`,
      ` ${text}`,
      `${JSON.stringify(json)}\n`,
      `${JSON.stringify(json, null, 4)}\n`,
      text.replaceAll("\n", "\r\n"),
      text.replace('"clusterId"', '"clusterId": "test",\n  "clusterId"'),
      text.replace('"epoch": 1,', '"epoch": 1.0,'),
      text.replace('"test"', String.raw`"\u0074est"`),
      text.replace("2023-11-14T22:16:00.000Z", "2023-11-14T22:16:00Z"),
    ])
      expect(judge(other).ok, other.slice(0, 80)).toBe(false);
  });

  it("gives any bytes an answer", async () => {
    const whole = textOf(INPUTS.MINORITY_VOTE);
    const pieces = fc.constantFrom(...'{ } [ ] : , null 1e999 "__proto__":{}'.split(" "), whole);
    await forAll(100, fc.oneof(fc.uint8Array({ maxLength: 2_000 }), fc.array(pieces)), (made) => {
      const bytes = made instanceof Uint8Array ? made : utf8(made.join(""));
      const result = verifyEvidenceFile(bytes, verify);
      expect(result.ok).toBe(Array.isArray(made) && made.join("") === whole);
    });
  });

  it("answers whatever stands in place of any of its values", () => {
    const file: unknown = JSON.parse(textOf(INPUTS.SILENT_FAILURE));
    const places = placesIn(file);
    expect(places.length).toBeGreaterThan(100);
    for (const { holder, key } of places) {
      const before = holder[key];
      for (const value of [null, true, -1, 1.5, 9e15, "", "x", [], {}, [[]], { type: 1 }]) {
        holder[key] = value;
        if (JSON.stringify(before) === JSON.stringify(value)) continue;
        expect(judge(`${JSON.stringify(file, null, 2)}\n`).ok, key).toBe(false);
        // Also signed: what of the record nobody but the exporter can vouch for may then pass, but nothing throws.
        judge(lying(JSON.stringify(file), (f) => f));
      }
      holder[key] = before;
    }
  }, 120_000);

  it("with a byte that is no ASCII is not even parsed", () => {
    expect(refused(textOf(INPUTS.DOUBLE_VOTING).replace("node-004", "nöde-004"))).toContain(
      "ASCII",
    );
  });

  it("larger than the limit is not even read", () => {
    expect(refused(" ".repeat(LIMITS.evidenceFileBytesMax + 1))).toContain("larger than");
  });
});

describe("the charters in a file", () => {
  it("are all those that the evidence needs, whatever others are known: two votes of two epochs", () => {
    const later = { ...cluster, set: atEpoch(set, 2) };
    const first = batched(3, 1);
    const second = batched(3, 2, later);
    const { violations } = judged([first, second]);
    const sets = setsOf(...[1, 2, 3].map((n) => atEpoch(set, n)));
    const text = textOf({ ...inputOf(only(violations, "DOUBLE_VOTING")), sets });
    const verdict = unwrap(judge(text));
    expect(verdict.sets.map((s) => s.epoch)).toEqual([1, 2]);
    expect(verdict.finding).toContain("in epochs 1 and 2");
  });

  it("include one more when the exporting node was no trustee then, and none that does not know it", () => {
    const stranger = testCluster({ trustees: 1, threshold: 1, seed: 9 });
    const added = { ...nodeAt(stranger, 0).trustee, nodeId: "node-009" as NodeId };
    const grown = unwrap(makeCharter({ ...atEpoch(set, 3), trustees: [...set.trustees, added] }));
    const epoch2 = atEpoch(set, 2);
    const input: EvidenceFileInput = {
      ...INPUTS.DOUBLE_VOTING,
      sets: setsOf(set, epoch2, grown, atEpoch(grown, 4)),
      exporter: added.peerId,
    };
    const signAsStranger = (message: Uint8Array) => nodeAt(stranger, 0).signer.sign(message);
    const text = unwrap(makeEvidenceFile(input, signAsStranger, verify));
    expect(unwrap(judge(text)).sets.map((s) => s.epoch)).toEqual([1, 4]);
    const unknown = makeEvidenceFile({ ...input, sets: onlySet(set) }, signAsStranger, verify);
    expect(unknown).toMatchObject({
      ok: false,
      error: expect.stringContaining("not a trustee in any known epoch"),
    });
  });

  it("give the exporter the name of the newest of them, for a name may change with an epoch", () => {
    const { peerId } = nodeAt(cluster, EXPORTER);
    const trustees = set.trustees.map((t) =>
      t.peerId === peerId ? { ...t, nodeId: "renamed" as NodeId } : t,
    );
    const later = { ...cluster, set: unwrap(makeCharter({ ...atEpoch(set, 2), trustees })) };
    const { violations } = judged([batched(3, 1), batched(3, 2, later)]);
    const sets = setsOf(set, later.set);
    const text = textOf({ ...inputOf(only(violations, "DOUBLE_VOTING")), sets });
    expect(unwrap(judge(text)).exportedBy).toMatchObject({ nodeId: "renamed", peerId });
    expect(textOf(INPUTS.DOUBLE_VOTING)).toContain('"nodeId": "node-003",\n    "peerId"');
  });
});

describe("what is exported", () => {
  it("fits the limit when it is as large as it can be: all trustees there may be, the longest ids and paths", () => {
    const large = testCluster({
      trustees: LIMITS.trusteesMax,
      threshold: LIMITS.trusteesMax - 1,
      clusterId: "c".repeat(LIMITS.clusterIdCharsMax),
    });
    const named = large.nodes.map((node, i) => ({
      ...node,
      nodeId: unwrap(parseNodeId(`${i + 100}${"n".repeat(LIMITS.nodeIdCharsMax - 3)}`)),
    }));
    const trustees = named.map(({ trustee, nodeId }) => ({ ...trustee, nodeId }));
    const of = { ...large, nodes: named, set: unwrap(makeCharter({ ...large.set, trustees })) };
    const tx = "t".repeat(LIMITS.txIdCharsMax);
    // As many as one frame holds of such votes: eight levels of path, as the most votes have.
    const others = Array.from({ length: 199 }, (_, i) => ({ txId: `other-${i}`, value: 0 }));
    const voteOf = (node: number): VerifiedVote =>
      votes(of, node, [
        { txId: tx, value: LIMITS.valueMax - (node === 0 ? 1n : 0n) },
        ...others,
      ])[0]!;
    const arriving = named.map((_, node) => voteOf(node));
    const { snapshot, violations } = judged(arriving, { of, txId: tx });
    const { signer, peerId } = of.nodes[1]!;
    const input = {
      ...inputOf(only(violations, "MINORITY_VOTE"), snapshot),
      clusterId: of.set.clusterId,
      sets: setsOf(of.set),
      exporter: peerId,
    };
    const text = unwrap(makeEvidenceFile(input, (message) => signer.sign(message), verify));
    expect(text.length).toBeGreaterThan(250_000);
    // Room for a second charter of the same size.
    expect(text.length + JSON.stringify(JSON.parse(text).charters, null, 2).length).toBeLessThan(
      450_000,
    );
  }, 120_000);

  it("leaves out votes that somebody put into the store without the trustee's signature", () => {
    const foreign = vote(testCluster({ trustees: 4, threshold: 3, seed: 5 }), 3, "tx", 7);
    const file = JSON.parse(silenceWith(foreign)) as EvidenceFile;
    expect(file.tally?.votes.map((v) => v.nodeId)).toEqual(["node-001", "node-002", "node-003"]);
  });

  it("says that a silent trustee's vote came later, when it did", () => {
    const text = silenceWith(batched(3, 1));
    expect(unwrap(judge(text)).finding).toContain("signed at 2023-11-14T22:13:20.000Z, came later");
  });

  it("is nothing when what is recorded is not supported", () => {
    const make = (input: EvidenceFileInput): string => {
      const made = makeEvidenceFile(input, sign, verify);
      expect(made.ok).toBe(false);
      return made.ok ? "" : made.error;
    };
    const input = INPUTS.DOUBLE_VOTING;
    const { peerId } = nodeAt(cluster, 0);
    expect(make({ ...input, violation: { ...input.violation, peerId } })).toContain(
      "evidence is of",
    );
    expect(make({ ...input, sets: new Map() })).toContain("epoch 1 is not there");
    const empty = { snapshot: emptySnapshot(txIdOf("tx")), revision: 1n };
    expect(make({ ...INPUTS.SILENT_FAILURE, tally: empty })).toContain("nothing of tx any more");
    const tally = { ...empty, snapshot: { ...silent.snapshot, votes: new Map() } };
    expect(make({ ...INPUTS.SILENT_FAILURE, tally })).toContain("is listed as a voter");
  });
});

describe("evidence ids", () => {
  it("can be told from the evidence, but for an absence", () => {
    for (const type of TYPES)
      expect(evidenceTxId(INPUTS[type].violation.evidence), type).toBe(
        type === "SILENT_FAILURE" ? null : "tx",
      );
  });

  it("are read back as what they name, and nothing else is one", () => {
    const { peerId } = nodeAt(cluster, 0);
    expect(unwrap(parseEvidenceId(`tx:1/${peerId}/DOUBLE_VOTING`))).toEqual({
      txId: "tx:1",
      peerId,
      type: "DOUBLE_VOTING",
    });
    const good = `tx/${peerId}/DOUBLE_VOTING`;
    const short = ["", "tx", `tx/${peerId}`, "tx/x/DOUBLE_VOTING"];
    for (const text of [...short, `tx/${peerId}/LOW_REPUTATION`, `${good}/`, `a/${good}`])
      expect(parseEvidenceId(text).ok, text).toBe(false);
  });
});
