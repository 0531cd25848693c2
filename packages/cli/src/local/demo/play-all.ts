import type { LocalCluster } from "@quorate/dev/cluster";
import { play, type ScenarioResult, type Theatre } from "./play.ts";
import type { Scenario } from "./scenarios.ts";

/**
 * Maximum number of clusters that start concurrently. Starts overlap well, because they wait for
 * blocks and peers, but more would delay the first scenario.
 */
const STARTS_AT_ONCE = 3;
/** Interval, in ms, at which a scenario prints what it is waiting for, if that has changed. */
const WAIT_TOLD_MS = 500;

/** A scenario's output, which is buffered until all earlier scenarios have been printed. */
class Story {
  waitsFor = "its turn, because other clusters start first";
  #held: string[] = [];
  #out: Theatre["say"] | null = null;

  readonly say = (text: string): void => void (this.#out ? this.#out(text) : this.#held.push(text));

  tell(out: Theatre["say"]): void {
    for (const line of this.#held.splice(0)) out(line);
    this.#out = out;
  }
}

/** Runs the scenarios concurrently, and prints their output in order. Rejects only on abort. */
export async function playAll(
  scenarios: readonly Scenario[],
  build: (scenario: Scenario) => Promise<LocalCluster>,
  theatre: Omit<Theatre, "waitsFor" | "paidBefore">,
): Promise<readonly ScenarioResult[]> {
  const starts: Promise<unknown>[] = [];
  const playOnOneCluster = (together: readonly Scenario[], first: Scenario) => {
    const stories = together.map((scenario) => ({ scenario, story: new Story() }));
    const cluster = Promise.allSettled([starts.at(-STARTS_AT_ONCE)]).then(() => {
      theatre.signal.throwIfAborted();
      for (const { story } of stories) story.waitsFor = "its cluster to start";
      return build(first);
    });
    starts.push(cluster);
    let before: Promise<unknown> = Promise.allSettled([cluster]);
    const played = stories.map(({ scenario, story }, i) => {
      const waitsFor = (what: string): void => void (story.waitsFor = what);
      const result = before.then(() => {
        for (const later of stories.slice(i + 1))
          later.story.waitsFor = `scenario ${scenario.name}, which uses the same cluster first`;
        const paid = together.slice(0, i).filter(({ expected }) => expected.onChain !== null);
        const own = { say: story.say, waitsFor, paidBefore: paid.length };
        return play(scenario, cluster, { ...theatre, ...own });
      });
      before = Promise.allSettled([result]);
      return { scenario, story, result };
    });
    // Stop the cluster after its last scenario. The final teardown awaits the stop, and reports a
    // failure.
    before.then(async () => await (await cluster).stop()).catch(() => {});
    return played;
  };
  const firsts = scenarios.map((own) => scenarios.find(({ name }) => name === own.after) ?? own);
  const plays = [...new Set(firsts)]
    .flatMap((first) =>
      playOnOneCluster([first, ...scenarios.filter(({ after }) => after === first.name)], first),
    )
    .toSorted((a, b) => scenarios.indexOf(a.scenario) - scenarios.indexOf(b.scenario));
  const results: ScenarioResult[] = [];
  for (const [i, { scenario, story, result }] of plays.entries()) {
    theatre.say(`\n${theatre.style.bold(`${i + 1}. ${scenario.name}: ${scenario.title}`)}`);
    results.push(await tell(scenario, story, result, theatre));
  }
  return results;
}

async function tell(
  { expected }: Scenario,
  story: Story,
  playing: Promise<ScenarioResult>,
  { say, style }: Pick<Theatre, "say" | "style">,
): Promise<ScenarioResult> {
  story.tell(say);
  let told = "";
  const timer = setInterval(() => {
    if (story.waitsFor !== told) say(style.dim(`           waiting for ${story.waitsFor}`));
    told = story.waitsFor;
  }, WAIT_TOLD_MS);
  const result = await playing.finally(() => clearInterval(timer));
  const verdict = result.ok ? `${style.good("✔")} as expected` : `${style.bad("✘")} expected`;
  say(`  ${verdict}: ${expected.words}`);
  for (const deviation of result.deviations) say(`    ${style.bad(deviation)}`);
  return result;
}
