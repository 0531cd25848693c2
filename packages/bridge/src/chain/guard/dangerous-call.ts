/**
 * Whether a timelocked call that the guard's owner has announced could drain the guard if the
 * owner's keys are stolen. That is true of every such call except `settle`, which pays nothing.
 * @param description the text from `describeGuardCall`
 */
export function isDangerousCall(description: string): boolean {
  return !description.startsWith("settle(");
}
