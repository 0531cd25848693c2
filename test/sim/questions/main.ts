import { Command, Option } from "commander";
import {
  listCounts,
  printReport,
  runCommandLine,
  say,
  wholeNumberFrom,
} from "../../kit/command-line.ts";
import { runFairWeather } from "./lib/fair-weather.ts";
import { MODES, type ModeName } from "./lib/modes.ts";
import { runScene, SCENES } from "./lib/scenes.ts";
import { runStorm } from "./lib/storm.ts";
import type { Run } from "./lib/world.ts";

/** One seed in five runs a scene, and one runs in fair weather. The others run a storm. */
const SCENE_EVERY = 5;
/** The first seed and every hundredth after it run twice, and must give the same trace. */
const REPEAT_EVERY = 100;

interface Options {
  readonly seeds: number;
  readonly firstSeed: number;
  readonly mode?: ModeName;
  readonly scene?: string;
  readonly trace?: boolean;
  readonly json?: boolean;
}

function runSeed(seed: number, mode: ModeName, { scene, trace }: Partial<Options>): Promise<Run> {
  const options = { seed, mode, say: trace ? say : undefined };
  if (scene === undefined && seed % SCENE_EVERY === 1) return runFairWeather(options);
  if (scene === undefined && seed % SCENE_EVERY !== 0) return runStorm(options);
  const scenes = Object.keys(SCENES[mode]);
  return runScene(scene ?? scenes[(seed / SCENE_EVERY) % scenes.length]!, options);
}

async function simulate(options: Options): Promise<void> {
  const { seeds, firstSeed, scene } = options;
  const modes = (Object.keys(MODES) as ModeName[]).filter(
    (mode) => mode === (options.mode ?? mode) && (scene === undefined || scene in SCENES[mode]),
  );
  const counts: Record<string, number> = {};
  const failed: { seed: number; mode: ModeName; broken: string[] }[] = [];
  for (let done = 0; done < seeds; done++) {
    const seed = firstSeed + done;
    for (const mode of modes) {
      const { broken, digest, ...run } = await runSeed(seed, mode, options);
      if (done % REPEAT_EVERY === 0 && (await runSeed(seed, mode, { scene })).digest !== digest)
        broken.push("a second run of this seed differs");
      for (const [what, n] of Object.entries(run.counts)) counts[what] = (counts[what] ?? 0) + n;
      if (broken.length === 0) continue;
      failed.push({ seed, mode, broken });
      say(`seed ${seed} in ${mode} mode: ${broken[0]}`);
    }
    if ((done + 1) % 50 === 0) say(`${done + 1} of ${seeds}`);
  }
  const { user, system } = process.cpuUsage();
  const cpuSeconds = Math.round((user + system) / 1e6);
  const runs = seeds * modes.length;
  const traceOf = ({ seed, mode }: (typeof failed)[number]): string =>
    `To see one, add: --first-seed ${seed} --seeds 1 --mode ${mode} --trace`;
  printReport(options, { runs, cpuSeconds, counts, failed }, [
    listCounts(counts),
    `${runs - failed.length} of ${runs} runs are clean, in ${cpuSeconds} s of CPU`,
    ...failed.slice(0, 1).map(traceOf),
  ]);
  process.exitCode = runs > 0 && failed.length === 0 ? 0 : 1;
}

await runCommandLine(
  new Command("npm run sim -- questions")
    .description("Runs whole clusters whose backends ask questions, in both ordering modes.")
    .option("--seeds <n>", "how many seeds", wholeNumberFrom(1), 200)
    .option("--first-seed <n>", "the first seed", wholeNumberFrom(0), 1)
    .addOption(new Option("--mode <mode>", "only this ordering mode").choices(Object.keys(MODES)))
    .addOption(new Option("--scene <name>", "only this scene").choices(Object.keys(SCENES.etcd)))
    .option("--trace", "print all that happens")
    .option("--json", "print one JSON document")
    .action(simulate),
);
