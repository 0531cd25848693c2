/** What a test file has started, to be ended after its last test. */
export const undo: (() => Promise<unknown>)[] = [];

export async function undoAll(): Promise<void> {
  for (const step of undo.splice(0).toReversed()) await step();
}
