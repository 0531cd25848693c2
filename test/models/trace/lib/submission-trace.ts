import { type Fields, type Module, namer, numbered, type Trace } from "./model.ts";
import { type Call, callsOf, indexBy, knew, wasBefore } from "./recording.ts";
import { decisionOf, type SenderHistory, type Slot } from "./sender-history.ts";
import type { Commits } from "./tally-history.ts";

/** More of each mishap than any trace has. */
const BAD_LUCK = 99;
const LIVE = "slot[E.n].state \\in LiveStates";
const LEADS = [
  "Writes(E.p)",
  "a later leader's epoch stands: whoever led before writes nothing any more",
] as const;

export const SUBMISSION: Module = {
  name: "TraceSubmission",
  shown: ["row[Tx]", "slot", "nextNonce", "epoch", "ruling[Tx]", "sent", "chain", "final"],
  guards: {
    enqueue: [
      ["row[Tx] = NONE", "a result is queued once"],
      ['ruling[Tx] = "SUBMIT"', "only what etcd decided to submit is queued"],
    ],
    abort: [LEADS],
    certify: [LEADS, ["row[Tx] # NONE", "only what is queued is certified"]],
    uncertify: [LEADS],
    assign: [
      LEADS,
      [
        'row[Tx] = "CERTIFIED"',
        "a nonce is taken only for what is CERTIFIED: trustees have signed it, and it has no other live nonce",
      ],
      ['ruling[Tx] # "ABORT"', "nothing of an aborted transaction is signed"],
      ["~IsRecorded(Tx, Count)", "what the contract holds is not signed again"],
    ],
    attempt: [
      LEADS,
      ["E.n < nextNonce", "nothing is signed for a nonce that was not taken"],
      [`${LIVE} \\cup {NONE}`, "nothing is signed for a nonce that is final"],
    ],
    include: [
      LEADS,
      ["\\E b \\in sent : b.nonce = E.n", "what is in a block was sent"],
      [LIVE, "only a live nonce is included"],
    ],
    reorg: [LEADS, [LIVE, "only a live nonce leaves the chain"]],
    finalize: [
      LEADS,
      [LIVE, "a nonce ends once, and what is final stays as it is"],
      [
        "E.n <= final",
        "a nonce ends only by what endpoints agree on in a final block: nobody saw such a receipt or count",
      ],
      ["EndOf(E.n) = E.state", "a nonce ends as the chain says: `EndOf(E.n)`"],
      [
        'E.row = (IF IsRecorded(Tx, final) THEN "FINALIZED" ELSE "CERTIFIED")',
        "what the contract holds at a final block decides whether a result is final or goes again",
      ],
    ],
    send: [["E.kind \\in slot[E.n].attempts", "only what was committed is sent"]],
    confirm: [['row[Tx] = "FINALIZED"', "only what is FINALIZED is confirmed"]],
    mine: [["\\E b \\in sent : b.nonce = E.n /\\ b.kind = E.kind", "only what was sent is mined"]],
  },
};

/** Steps of the model that one call stands for. Their `p` is still a leader epoch. */
interface Entry {
  readonly call: Call;
  readonly steps: readonly (Fields & { do: string })[];
  /** The leader epoch that PostgreSQL compared. */
  readonly lease: number | undefined;
  /** It comes after these, unless clocks say that it can't have. */
  readonly restsOn: (Entry | undefined)[];
}

const entry = (call: Call, restsOn: Entry["restsOn"], ...steps: Entry["steps"]): Entry => ({
  call,
  steps,
  lease: "lease" in call ? call.lease : undefined,
  restsOn: [...restsOn],
});

/** A trace for each result that was queued, and for each nonce that was filled with nothing. */
export function submissionTraces(history: SenderHistory, commits: Commits): readonly Trace[] {
  const { calls, leads, slots, byBytes, receipts } = history;
  const done = calls.filter(({ outcome }) => outcome === "done");
  const enqueues = Map.groupBy(callsOf(calls, "enqueue"), ({ txId }): string => txId);
  const slotsOf = indexBy([...slots.values()], ({ txIds }) => txIds);
  const abortsOf = indexBy(callsOf(done, "abort"), ({ txIds }): readonly string[] => txIds ?? []);
  const confirmsOf = indexBy(callsOf(calls, "markConfirmed"), (c): readonly string[] => c.txIds);
  const batchesOf = indexBy(callsOf(calls, "certify"), ({ items }) => items.map((i) => i.txId));
  const withdrawalsOf = indexBy(callsOf(done, "uncertify"), ({ batch }) => [batch]);
  const attemptsOf = indexBy(history.attempts, ({ nonce }) => [nonce]);
  const sendsOf = indexBy(callsOf(calls, "send"), ({ bytes }) => [byBytes.get(bytes)?.nonce]);
  const movesOf = indexBy(callsOf(done, "markIncluded", "markReorged"), ({ nonce }) => [nonce]);
  const endsOf = indexBy(callsOf(calls, "markFinalized"), ({ nonce }) => [nonce]);
  const counts = callsOf(calls, "transactionCount");

  /** By its reply, or because a later leader stood by then. */
  const wasOverBefore = (write: Call<"certify">, call: Call): boolean =>
    wasBefore(write, call) || history.deposer(call, write.lease) !== undefined;

  function resultEntries(txId: string, own: readonly Slot[]): readonly Entry[] {
    const decision = decisionOf(commits, txId);
    const word = decision?.claims === null ? "ABORT" : "SUBMIT";
    const rule = decision && entry(decision, [], { do: "rule", word });
    // The call that says that it queued the result, or else the earliest without a reply.
    const tries = (enqueues.get(txId) ?? []).toSorted((a, b) => a.beganAt - b.beganAt);
    const queueing = tries.find(({ as }) => as === "queued") ?? tries.find(({ as }) => !as);
    const queued = queueing && entry(queueing, [rule], { do: "enqueue" });
    const write = (what: string) => (call: Call & { lease: number }) =>
      entry(call, [queued, rule], { do: what, p: call.lease });
    const certified = batchesOf(txId)
      .filter(({ items }) => items.some((i) => i.txId === txId && i.value === tries[0]?.value))
      // A new leader may store a certificate before the result is queued. That changes no row.
      .filter((call) => queueing === undefined || !wasOverBefore(call, queueing))
      // Without a reply it counts if a nonce was taken for it.
      .filter(({ outcome, batch }) =>
        outcome === "unknown" ? own.some(({ call }) => call.batch === batch) : outcome === "done",
      )
      .map(write("certify"));
    const batches = new Set(batchesOf(txId).map(({ batch }) => batch));
    const confirmed = commits.get(txId)?.find(({ status }) => status === "CONFIRMED");
    const confirms = [...(confirmed ? [confirmed] : []), ...confirmsOf(txId)];
    const entries = [
      ...[rule, queued].filter((one) => one !== undefined),
      ...abortsOf(txId).map(write("abort")),
      ...certified,
      ...[...batches].flatMap(withdrawalsOf).map(write("uncertify")),
    ];
    const ends = (): Entry[] => entries.filter(({ call }) => call.op === "markFinalized");
    for (const [i, { call, nonce }] of own.entries()) {
      const after = ends().at(-1) ?? certified[0] ?? queued;
      const taken = entry(call, [after], { do: "assign", p: call.lease, n: i + 1 });
      const isFollowed = confirms.length > 0 || i + 1 < own.length;
      entries.push(taken, ...nonceEntries(nonce, i + 1, { txId, taken, isFollowed }));
    }
    return [...entries, ...confirms.map((call) => entry(call, ends(), { do: "confirm" }))];
  }

  /** All that was done with one nonce, which the trace calls `n`. */
  function nonceEntries(
    nonce: number,
    n: number,
    result?: { readonly txId: string; readonly taken: Entry; readonly isFollowed: boolean },
  ): readonly Entry[] {
    const skipped = result === undefined ? [{ do: "skipped", n }] : [];
    let taken = result?.taken;
    const replacements: Entry[] = [];
    const stored = new Map<string, Entry | undefined>();
    for (const { call, kind, bytes } of attemptsOf(nonce)) {
      if (kind !== "ORIGINAL")
        replacements.push(
          entry(call, [taken], ...skipped, { do: "attempt", p: call.lease, n, kind }),
        );
      stored.set(bytes, kind === "ORIGINAL" ? taken : replacements.at(-1));
      taken ??= replacements[0];
    }
    const sends = sendsOf(nonce).flatMap((call) => {
      const p = leads.findLast((lead) => knew(lead, call))?.lease;
      const { kind } = byBytes.get(call.bytes)!;
      return p === undefined
        ? []
        : entry(call, [stored.get(call.bytes)], { do: "send", p, n, kind });
    });
    const causes = [taken, ...sends];
    // An inclusion or a reorg without a reply makes no difference to what may follow.
    const moves = movesOf(nonce).map((call) =>
      entry(call, causes, {
        do: call.op === "markIncluded" ? "include" : "reorg",
        p: call.lease,
        n,
      }),
    );
    // An end without a reply counts if no other is known, and something follows from it.
    const known = endsOf(nonce).filter(({ outcome }) => outcome === "done");
    const lost = endsOf(nonce).filter(({ outcome }) => outcome === "unknown" && result?.isFollowed);
    const ends = (known.length > 0 ? known : lost).map((call) => {
      const end = call.items.find(({ txId }) => txId === result?.txId)?.outcome;
      const row = end === "finalized" ? "FINALIZED" : end === "again" ? "CERTIFIED" : null;
      const finalize = { do: "finalize", p: call.lease, n, state: call.state, row };
      const mined = seenMined(call, n);
      return entry(call, causes, ...(mined ? [mined, { do: "finality", n }] : []), finalize);
    });
    return [...replacements, ...sends, ...moves, ...ends];
  }

  /** What the chain did with a nonce, if the process that ended it had seen so at a final block. */
  function seenMined(end: Call<"markFinalized">, n: number): Entry["steps"][number] | undefined {
    if (end.state === "FINALIZED_FOREIGN")
      return counts.some((seen) => knew(seen, end) && seen.count > end.nonce)
        ? { do: "mine foreign", n }
        : undefined;
    const status = end.state === "FINALIZED_REVERTED" ? "reverted" : "success";
    const mined = attemptsOf(end.nonce).find(({ hash }) =>
      receipts(hash).some((seen) => knew(seen, end) && seen.agreed && seen.status === status),
    );
    return mined && { do: "mine", n, kind: mined.kind, ok: status === "success" };
  }

  const ids = new Set([...enqueues.keys(), ...[...slots.values()].flatMap(({ txIds }) => txIds)]);
  const fillers = new Set(history.attempts.map(({ nonce }) => nonce).filter((n) => !slots.has(n)));
  return [
    ...[...ids.difference(history.beyond)].map((txId) => {
      const own = slotsOf(txId).toSorted((a, b) => a.nonce - b.nonce);
      return traceOf(txId, resultEntries(txId, own), own.length, history);
    }),
    ...[...fillers].map((nonce) => traceOf(`nonce ${nonce}`, nonceEntries(nonce, 1), 1, history)),
  ];
}

function traceOf(
  about: string,
  entries: readonly Entry[],
  nonces: number,
  { leads, deposer }: SenderHistory,
): Trace {
  // The leads under which something was done, and those known to have ended such a lead before.
  const used = new Set([
    ...entries.flatMap(({ steps }) => steps.map(({ p }) => p)),
    ...entries.map(({ call, lease }) => lease !== undefined && deposer(call, lease)?.lease),
  ]);
  const taking = leads
    .filter(({ lease }) => used.has(lease))
    .map((call) => entry(call, [], { do: "lead", p: call.lease }));
  for (const { lease, restsOn } of entries) restsOn.push(taking.find((one) => one.lease === lease));
  const leader = namer("p");
  const told = new Set<string>();
  // The chain does each thing once, however many calls tell of it.
  const isNew = ({ do: what, n }: Entry["steps"][number]): boolean => {
    const once = /^(mine|finality|skipped)/.exec(what)?.[0];
    return once === undefined || told.size < told.add(`${once} ${Number(n)}`).size;
  };
  const steps = inOrder([...entries, ...taking]).flatMap(({ call, steps: some }) =>
    some.filter(isNew).map((fields) => ({
      call,
      fields: "p" in fields ? { ...fields, p: leader(fields["p"]) } : fields,
    })),
  );
  const epochs = Math.max(1, leader.count());
  const mishaps = ["Replaced", "Foreign", "Reverts", "Reorgs", "Delivered", "Resigned"];
  const constants = {
    Submitters: numbered("p", epochs),
    MaxNonce: Math.max(1, nonces),
    MaxEpoch: epochs,
    ...Object.fromEntries(mishaps.map((name) => [`Max${name}`, BAD_LUCK])),
  };
  return { about, constants, steps };
}

/**
 * An order that clocks, epochs and causes allow, in this rank. A higher epoch is given only when the
 * lower one's transactions are over. A call that began after a higher epoch was given stays behind
 * it, where the model refuses it.
 */
function inOrder(entries: readonly Entry[]): readonly Entry[] {
  const precedes = (a: Entry, b: Entry): boolean => {
    if (a === b || wasBefore(b.call, a.call)) return false;
    if (wasBefore(a.call, b.call)) return true;
    if (a.lease !== undefined && b.lease !== undefined && a.lease !== b.lease)
      return a.lease < b.lease;
    return b.restsOn.includes(a);
  };
  const left = entries.toSorted((a, b) => a.call.beganAt - b.call.beganAt);
  return entries.map(() => {
    const free = left.findIndex((b) => !left.some((a) => precedes(a, b)));
    // Where causes and epochs contradict each other, clocks alone decide.
    return left.splice(Math.max(0, free), 1)[0]!;
  });
}
