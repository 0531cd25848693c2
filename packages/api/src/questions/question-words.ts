// Describes a question in plain words, for the command line, the client's errors and the web page.

import type { QuestionTrustee, QuestionView, QuestionWait } from "./question.ts";
import { valueInFull } from "./value-text.ts";

/** Formats a time of the API for the reader. */
type TimeText = (time: string) => string;

const LOSSES = {
  checking:
    "the chain may have gone back, and the node is checking whether it still has the result",
  missing:
    "the chain has lost its result, which must be delivered again. Do not ask it under a new name",
  dropped: "the chain has lost its result, and an operator has given it up. Settle it by hand",
} as const;

const NAMES = new Intl.ListFormat("en-GB");

/** Says what a question waits for, or how it has ended. The text continues "NAME is STATE: ". */
export function describeQuestion(question: QuestionView, timeText: TimeText = String): string {
  const { state, value, result, lost, waitsFor, awaited } = question;
  if (lost !== undefined) return LOSSES[lost];
  switch (state) {
    case "waiting":
    case "disputed":
      if (waitsFor) return describeWait(waitsFor, question, timeText);
      if (state === "disputed") return "the trustees' values differ";
      return `it waits for ${NAMES.format(awaited) || "its final outcome"}`;
    case "answered": {
      const dissenters = namesOf(dissentersOf(question));
      const but = dissenters === "" ? "" : `. The value of ${dissenters} differs`;
      return `the result is ${valueInFull(value)}${but}`;
    }
    case "overruled":
      return `the result is ${valueInFull(result?.value ?? value)}, and not this trustee's ${valueInFull(value)}. Do not act on that value, and find out why they differ`;
    case "withdrawn":
    case "expired":
      return "the node casts no further vote, but a result can still come";
    case "exhausted":
      return "every attempt was aborted, so it gets no result";
  }
}

function describeWait(
  { kind, trustees, until }: QuestionWait,
  { attempt }: QuestionView,
  timeText: TimeText,
): string {
  const names = NAMES.format(trustees);
  const time = (before: string): string => (until === null ? "" : `${before} ${timeText(until)}`);
  const have = trustees.length === 1 ? "has" : "have";
  switch (kind) {
    case "values":
      return `it waits for more values. ${names} ${have} given none, or no longer ${have} one`;
    case "hold":
      return `${names} ${have} another value, so this node does not vote`;
    case "agreement":
      return `too few trustees agree, so it waits for a correction. ${names} ${have} another value`;
    case "correction":
      return `${names} agree on another value, and are enough for a result`;
    case "connection":
      return `it waits for a connection to ${names}, which this node can't reach`;
    case "ban":
      return `it waits for the end of the ban of ${names}`;
    case "oldRelease":
      return `it waits for ${names}, where release 0.7.0 needs the value again, with --attempt ${attempt}`;
    case "settling":
      return `enough trustees agree, and the node waits for any dissent${time(" until")}`;
    case "pause":
      return `a round of votes was aborted. The next begins${time(" at")}, or when a missing trustee returns`;
    case "readiness":
      return `enough trustees agree, and it waits for ${names} to be ready to vote`;
    case "ownNode":
      return "it waits for this node's vote, which it can't sign or get recorded now";
    case "charter":
      return names === ""
        ? "a round of votes was opened under a charter that has ended, and it waits up to a day for that round to be dropped"
        : `a round of votes was open during the ban of ${names}, whose votes do not count in it. It waits for more values, or up to a day for that round to be dropped`;
    case "votes":
      return `it waits for the votes of ${names || "the other trustees"}${time(", until")}`;
    case "timeout":
      return `${names} voted for an earlier value, so it waits for that round of votes to time out${time(" at")}`;
    case "abort":
      return `a round of votes was aborted, and it waits for that to be final${time(", at the earliest at")}`;
    case "chain":
      return "enough trustees have voted, and it waits for the chain";
  }
}

/** What this trustee can do about a question. */
export interface NextStep {
  /** Whole sentences. If there is a command, the last one leads up to it, and has no full stop. */
  readonly advice: string;
  /** Null if this trustee needs none. VALUE stands for a value that it must work out. */
  readonly command: string | null;
}

/**
 * The one command that this trustee needs.
 * @param program how the reader starts the command line
 * @param input the words that give a value, such as `--list FILE`
 * @param showsDiff the reader already sees how the files differ
 */
export function nextStepOf(
  question: QuestionView,
  program = "quorate",
  { input = "VALUE", showsDiff = false } = {},
): NextStep {
  const { name, state, value, lost, waitsFor } = question;
  const step = (advice: string, words: string): NextStep => ({
    advice,
    command: `${program} ${words}`,
  });
  const mayBeFile = !showsDiff && valueInFull(value).startsWith("0x");
  const compare = mayBeFile
    ? ` For a document or a list, "${program} diff ${name}" shows what differs.`
    : "";
  const how = mayBeFile ? ", with any --hash, --document or --list FILE in place of VALUE" : "";
  const correct = step(
    `Check this trustee's value, and do not just copy another.${compare} If it is wrong, give the right one${how}`,
    `ask ${name} ${input} --replace`,
  );
  if (lost === "missing") return step("An operator must act. See", "status");
  if (lost !== undefined) return none();
  if (state === "overruled") return correct;
  if (state === "withdrawn" || state === "expired")
    return step("To resume it", `ask ${name} ${valueInFull(value)}`);
  if (state === "exhausted")
    return { advice: "Agree on another name with the other trustees.", command: null };

  const names = NAMES.format(waitsFor?.trustees ?? []);
  switch (waitsFor?.kind) {
    case "hold":
      if (!hasMostSupport(question)) return correct;
      return step(
        `A correction by ${names} ends this without a command here.${compare} If this trustee's value is right, and none comes, overrule the dissent`,
        `questions confirm ${name}`,
      );
    case "agreement":
    case "correction":
      return correct;
    case "ban":
      return step("See why, and how a ban ends", "bans");
    case "ownNode":
      return step("If this lasts, see", "status");
    case "charter":
      return step("A new charter ends this wait. To propose one", "trustee renew");
    case "readiness": {
      const isHeld = ({ stance, heldBy }: QuestionTrustee): boolean =>
        stance === "equal" && heldBy !== undefined;
      const held = namesOf((question.trustees ?? []).filter(isHeld));
      return none(held && ` A dissent holds the question at ${held}, until it is confirmed there.`);
    }
    case "values":
    case "connection":
    case "oldRelease":
    case "settling":
    case "pause":
    case "votes":
    case "timeout":
    case "abort":
    case "chain":
      return none();
    case undefined:
      return state === "disputed" ? correct : none();
  }
}

function none(more = ""): NextStep {
  return { advice: `This trustee needs no command.${more}`, command: null };
}

/** A next step as one line. */
export function describeStep({ advice, command }: NextStep): string {
  return command === null ? advice : `${advice}: ${command}`;
}

/** Says that a correction or a withdrawal has come after this trustee's vote. Null if it has not. */
export function describeStandingVote({ standingVote }: QuestionView): string | null {
  if (standingVote === undefined) return null;
  return `This trustee has already voted for ${valueInFull(standingVote)}. That vote stands, so it can still become the result.`;
}

/** The trustees that have one value, or that have none for the same reason. */
export interface ValueGroup {
  readonly stance: QuestionTrustee["stance"];
  /** In decimal. Null if there is none, or the node does not show it. */
  readonly value: string | null;
  /** The value in full, or the words that take its place. */
  readonly label: string;
  readonly trustees: readonly QuestionTrustee[];
}

const STANCES = ["equal", "differs", "withdrawn", "none"] as const;
const WITHOUT_VALUE = {
  equal: "the same value",
  differs: "another value",
  withdrawn: "withdrawn",
  none: "no value",
} as const;

/** Groups the trustees by value: this trustee's first, and then the others by their support. */
export function groupByValue({ trustees = [] }: QuestionView): readonly ValueGroup[] {
  return STANCES.flatMap((stance) => {
    const alike = trustees.filter((one) => one.stance === stance);
    return [...new Set(alike.map(({ value }) => value))]
      .map((value) => ({
        stance,
        value,
        label: value === null ? WITHOUT_VALUE[stance] : valueInFull(value),
        trustees: alike.filter((one) => one.value === value),
      }))
      .toSorted((a, b) => b.trustees.length - a.trustees.length);
  });
}

/** A few words for each thing that is notable about a trustee. */
export function remarksOn(trustee: QuestionTrustee, { nodeId }: QuestionView): readonly string[] {
  const { value, vote, heldBy } = trustee;
  const isOwnOrDissenter = trustee.nodeId === nodeId || trustee.stance === "differs";
  const voted = vote === value ? "voted" : `voted for ${valueInFull(vote ?? "")}`;
  return [
    trustee.nodeId === nodeId && "this trustee",
    trustee.holds && "holds the question",
    trustee.corrected && "corrected",
    trustee.confirmed && "confirmed",
    vote === undefined ? trustee.ready && "ready" : voted,
    // A dissenter is always held by those that it holds.
    heldBy && !isOwnOrDissenter && `held by ${NAMES.format(heldBy)}`,
    trustee.offline && "not reachable",
    trustee.oldRelease && "runs 0.7.0",
  ].filter((remark) => typeof remark === "string");
}

/** The trustees whose last known value differs from this trustee's. */
export function dissentersOf({ trustees = [] }: QuestionView): readonly QuestionTrustee[] {
  return trustees.filter(({ stance }) => stance === "differs");
}

function hasMostSupport(question: QuestionView): boolean {
  const [own, rival] = groupByValue(question).filter(
    ({ stance }) => stance === "equal" || stance === "differs",
  );
  return own?.stance === "equal" && own.trustees.length > (rival?.trustees.length ?? 0);
}

function namesOf(trustees: readonly QuestionTrustee[]): string {
  return NAMES.format(trustees.map(({ nodeId }) => nodeId));
}
