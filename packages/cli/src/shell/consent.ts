import { CliError } from "./failure.ts";
import type { Terminal } from "./terminal.ts";

/** A danger that a command has found, and that its command line does not mention. */
export interface Danger {
  /** What can go wrong. It is shown before the question, and in the refusal. */
  readonly risk: string;
  /** Such as "Halt this node anyway?". */
  readonly question: string;
  /** What a refusal leaves undone, such as "nothing is halted". */
  readonly undone: string;
  /** The flag that accepts the danger. */
  readonly flag: string;
}

/**
 * Goes on only if a person accepts the danger. Without a terminal there is nobody to ask, so the
 * command is refused. The caller skips this if the danger's flag was given.
 * @throws CliError
 */
export async function requireConsent(danger: Danger, terminal: Terminal): Promise<void> {
  const { risk, question, undone, flag } = danger;
  if (terminal.isInteractive !== true)
    throw new CliError(`${undone}: ${risk}\nTo go on anyway, give ${flag}, or use a terminal`);
  terminal.note(terminal.style.warn(risk));
  if (!(await terminal.confirm(question))) throw new CliError(undone);
}

/**
 * Gives a person at a terminal a last chance to cancel. Use it only for an action that the command
 * line itself spells out, such as signing the proposal with a given hash: a script is not asked.
 * Anything that the command finds out by itself needs `requireConsent`.
 * @param undone what cancelling leaves undone, such as "nothing is signed"
 * @throws CliError
 */
export async function offerToCancel(
  question: string,
  undone: string,
  terminal: Terminal,
): Promise<void> {
  if (terminal.isInteractive !== true) return;
  if (!(await terminal.confirm(question))) throw new CliError(undone);
}
