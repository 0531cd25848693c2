import { hostname, userInfo } from "node:os";
import { ApiError, type SubmissionPage, type SubmitterClient } from "@quorate/api";
import { LIMITS, PENDING_STATES, SUBMISSION_MOVES, type SubmissionState } from "@quorate/core";
import { InvalidArgumentError } from "commander";
import { submitterClientFrom } from "../../shell/clients.ts";
import { command, flag, flagOr, group, required, toggle } from "../../shell/command.ts";
import { CliError, exitCodeIf, messageOf, usageError } from "../../shell/failure.ts";
import { SUBMITTER, TX, wholeNumber } from "../../shell/options.ts";
import {
  describeReopened,
  renderSender,
  renderSubmission,
  renderSubmissions,
} from "./render-submission.ts";
import { healthLine, healthOf, unknownHealth } from "../../shell/submitter-health.ts";
import { differencesOf } from "../../doctor/postgres/differences.ts";

const STATES = Object.keys(SUBMISSION_MOVES).join(", ");
/** The API's maximum page size. */
const LIST_LIMIT_MAX = 500;

const filled = (problem: string) => (text: string) => {
  if (text.trim() === "") throw usageError(problem);
  return text;
};

/** The flags of an operator's intervention. The submitter records who made it, and why. */
const DECISION = {
  submitter: SUBMITTER,
  reason: required(
    "-r, --reason <text>",
    `the reason, up to ${LIMITS.reasonCharsMax} characters; it is recorded`,
    filled("--reason must not be empty"),
  ),
  operator: flagOr(
    operatorDefault(),
    "--operator <name>",
    "who decides; recorded",
    filled("--operator must not be empty"),
  ),
};

const list = command({
  about: "list submissions that are not archived: unfinished first, then by age",
  inputs: {
    submitter: SUBMITTER,
    states: flag(
      "--state <states>",
      `only these states, separated by commas: ${STATES}`,
      statesFrom,
    ),
    limit: flagOr(50, "--limit <n>", "maximum number of rows", wholeNumber(1, LIST_LIMIT_MAX)),
    after: flag("--after <next>", "continue after the previous page"),
  },
  examples: [
    "quorate submissions list",
    "quorate submissions list --state QUARANTINED --json | jq -r '.submissions[].txId'",
  ],
  run: async ({ submitter, states, limit, after }, out) => {
    const client = submitterClientFrom(submitter);
    const wholeList = states === undefined && after === undefined && !out.json;
    const page = wholeList
      ? await unfinishedFirst(client, limit)
      : await client.list({ ...(states && { states }), after, limit });
    const none = `${wholeList ? "nothing was queued yet" : "no such submission"} (${client.url})`;
    const { submissions, next } = page;
    out.answer(page, submissions.length > 0 ? renderSubmissions(submissions, out.dataStyle) : none);
    if (next !== null) out.note(`there are more: --after ${next}`);
    // The list only shows PostgreSQL's rows, so also check that the submitter is processing them.
    const health = await client.status().then(
      ({ checks }) => healthOf(checks),
      (error: unknown) => unknownHealth(messageOf(error)),
    );
    if (health.state !== "ready") out.note(out.style.bad(`the submitter: ${healthLine(health)}`));
  },
});

const show = command({
  about: "show one submission: its nonces, signed transactions and changes of state",
  inputs: { txId: TX, submitter: SUBMITTER },
  examples: [
    "quorate submissions show tx-1",
    "quorate submissions show tx-1 --json | jq '.slots[].attempts'",
  ],
  run: async ({ txId, submitter }, out) => {
    const found = await submitterClientFrom(submitter).submission(txId);
    out.answer(found, renderSubmission(found, out.dataStyle));
  },
});

const retry = command({
  about: "put a quarantined submission back into the queue",
  inputs: { txId: TX, ...DECISION },
  examples: ['quorate submissions retry tx-1 --reason "the account has money again"'],
  notes: "Only a quarantined submission can be retried.",
  run: async ({ txId, submitter, ...request }, out) => {
    const client = submitterClientFrom(submitter);
    const done = await client.retry(txId, request).catch(refusedAs("nothing was retried"));
    out.answer(
      done,
      `${done.txId} is QUEUED again; recorded: by ${done.by}, because: ${done.reason}`,
    );
  },
});

const freeze = command({
  about: "stop signing new transactions; those already signed continue until they are final",
  inputs: DECISION,
  examples: ['quorate submissions freeze --reason "the key may be known to others"'],
  run: async ({ submitter, ...request }, out) => {
    const client = submitterClientFrom(submitter);
    const sender = await client.freeze(request).catch(refusedAs("nothing was frozen"));
    out.answer(sender, renderSender(sender, out.dataStyle));
    if (!out.json)
      out.note(
        "no new nonce is used; transactions already signed continue until they are final. To resume: quorate submissions unfreeze --reason TEXT",
      );
  },
});

const unfreeze = command({
  about: "show what differs between the database and the chain, then resume",
  inputs: {
    ...DECISION,
    accept: toggle("--accept-differences", "resume although something differs"),
  },
  examples: ['quorate submissions unfreeze --reason "the new key is in use"'],
  run: async ({ submitter, accept, ...request }, out) => {
    const client = submitterClientFrom(submitter);
    const before = await client.sender();
    if (before.frozen === null)
      return out.answer(
        { outcome: "not-frozen", differences: [], sender: before },
        `the sender ${before.address} is not frozen`,
      );
    const differences = differencesOf(before);
    out.note(`frozen since ${before.frozen.since}: ${before.frozen.reason}`);
    const lost = describeReopened(before);
    if (lost !== null) out.note(`lost by the chain, and sent again once unfrozen: ${lost}`);
    for (const difference of differences) out.note(`${out.style.warn("differs:")} ${difference}`);
    if (differences.length === 0)
      out.note("beyond that, nothing differs between the database and the chain");
    else if (!accept)
      throw new CliError(
        "the sender stays frozen; investigate the differences, and repeat with --accept-differences to resume anyway",
      );
    const sender = await client.unfreeze(request).catch(refusedAs("the sender stays frozen"));
    out.answer({ outcome: "unfrozen", differences, sender }, renderSender(sender, out.dataStyle));
    // The leading submitter freezes the sender again if it finds that finality is broken.
    if (sender.frozen !== null && !out.json) out.note(`frozen again: ${sender.frozen.reason}`);
    return exitCodeIf(sender.frozen === null);
  },
});

const lowerNonce = command({
  about: "lower the next nonce, after an endpoint has reported one that is too high",
  inputs: DECISION,
  examples: [
    'quorate submissions lower-nonce --reason "rpc.example.org named nonce 9007199254740990"',
  ],
  notes: `Refused unless the sender is frozen and chain endpoints agree on the nonces that were used.
The leading submitter stops, and the next leader starts at the chain's next nonce.`,
  run: async ({ submitter, ...request }, out) => {
    const client = submitterClientFrom(submitter);
    const sender = await client.lowerNonce(request).catch(refusedAs("the next nonce is unchanged"));
    out.answer(sender, renderSender(sender, out.dataStyle));
  },
});

export const COMMANDS = {
  submissions: group({ list, show, retry, freeze, unfreeze, "lower-nonce": lowerNonce }),
};

/**
 * Lists quarantined and pending submissions first, since operators look for those. Finished ones
 * fill the rest of the page.
 */
async function unfinishedFirst(client: SubmitterClient, limit: number): Promise<SubmissionPage> {
  const pageOf = async (states: readonly SubmissionState[], left: number) => {
    const { submissions, next } = await client.list({ states, limit: left });
    return { submissions, next: next === null ? null : `${next} --state ${states.join(",")}` };
  };
  const open = await pageOf(["QUARANTINED", ...PENDING_STATES], limit);
  const left = limit - open.submissions.length;
  if (open.next !== null || left === 0) return open;
  const done = await pageOf(["FINALIZED", "ABORTED"], left);
  return { submissions: [...open.submissions, ...done.submissions], next: done.next };
}

/**
 * An error handler that prefixes the API's refusal with what did not happen, such as "nothing was
 * frozen".
 */
function refusedAs(what: string) {
  return (cause: unknown): never => {
    if (!(cause instanceof ApiError)) throw cause;
    // Add no prefix without a submitter's answer: the request may have taken effect even though the
    // response was lost.
    if (cause.code === "UNREACHABLE" || cause.code === "NOT_A_SUBMITTER") throw cause;
    throw new CliError(`${what} (${cause.code}): ${cause.message}`, { cause });
  };
}

function statesFrom(text: string): readonly SubmissionState[] {
  const isState = (word: string): word is SubmissionState => Object.hasOwn(SUBMISSION_MOVES, word);
  const words = text.split(",").map((word) => word.trim().toUpperCase());
  if (words.every(isState)) return words;
  throw new InvalidArgumentError(`It must be one or more of ${STATES}.`);
}

/** The default for `--operator`: `user@host`. */
function operatorDefault(): string {
  try {
    return `${userInfo().username}@${hostname()}`;
  } catch {
    // A container may run under a uid that has no user name.
    return `uid-${process.getuid?.() ?? "unknown"}@${hostname()}`;
  }
}
