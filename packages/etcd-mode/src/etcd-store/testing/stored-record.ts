/** The text of a record that has reached the value 7. */
export function storedRecord(chain: unknown = null): string {
  const times = { openedAtMs: 1, deadlineAtMs: 2, thresholdAtMs: 1 };
  const nobody = { excluded: [], offenders: [], absent: [] };
  return JSON.stringify({
    epoch: 1,
    value: "7",
    unanimous: true,
    reason: null,
    ...times,
    ...nobody,
    chain,
  });
}
