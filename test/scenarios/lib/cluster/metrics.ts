/** One line of an app's `/metrics`. */
export interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

type HasUrl = { readonly url: string; readonly timeoutMs?: number };

const TIMEOUT_MS = 10_000;

/** All that an app's `/metrics` shows; nothing when it does not answer. */
export async function samplesOf({
  url,
  timeoutMs = TIMEOUT_MS,
}: HasUrl): Promise<readonly Sample[]> {
  const text = await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(timeoutMs) })
    .then((response) => response.text())
    .catch(() => "");
  return text.split("\n").flatMap((line) => {
    const [, name, labels = "", value] = /^([a-zA-Z_:]+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? [];
    if (name === undefined) return [];
    const pairs = [...labels.matchAll(/([a-zA-Z_]+)="([^"]*)"/g)].map((m) => [m[1], m[2]]);
    return [{ name, labels: Object.fromEntries(pairs), value: Number(value) }];
  });
}

/** The sum of a metric's series whose labels have these values, over some apps. */
export async function metricOf(
  apps: HasUrl | readonly HasUrl[],
  name: string,
  labels: Readonly<Record<string, string>> = {},
): Promise<number> {
  const samples = (await Promise.all([apps].flat().map(samplesOf))).flat();
  return samples
    .filter((one) => one.name === name)
    .filter((one) => Object.entries(labels).every(([label, value]) => one.labels[label] === value))
    .reduce((sum, { value }) => sum + value, 0);
}
