import { join } from "node:path";
import type { Rules } from "@quorate/core";
import { preloading, TWO_MAY_FAIL } from "../cluster/cluster.ts";
import { onStage } from "../on-stage.ts";
import type { Scenario } from "../scenario.ts";
import type { Joined, Stage } from "./stage.ts";

/** Five trustees, t = 4, of whom one is the attacker's. No deadline passes unless an attack is about deadlines. */
export const underAttack = (protocol: Partial<Rules> = {}) => ({
  threshold: 4,
  evil: ["trustee-5"],
  protocol: { deadlineMs: 600_000, settleMs: 500, ...protocol },
});

interface Attack<Given extends unknown[]> extends Pick<Scenario, "name" | "summary"> {
  readonly short?: boolean;
  /** What differs from the protocol's defaults. */
  readonly protocol?: Partial<Rules>;
  /** Where nobody is banned by design: the refusals of which one must be counted, or the attack never arrived. */
  readonly refusedBy?: readonly string[];
  /** It measures throughput: no step is recorded, for that is work for the nodes too. */
  readonly measures?: boolean;
  /** Its nodes report on SIGUSR2 how much heap they keep. */
  readonly collects?: boolean;
  /** A second trustee's node is stopped while votes must be recorded. */
  readonly twoFail?: boolean;
  readonly act: (stage: Stage, ...given: Given) => Promise<void>;
}

const COLLECTING = preloading(join(import.meta.dirname, "preload-collect.ts"), {});

/**
 * A rehearsed attack, after which honest votes must still be decided. `stage.caught` names who is to be banned; any other
 * ban or accusation is a failure.
 */
export const attack = ({
  protocol,
  refusedBy,
  measures,
  collects,
  twoFail,
  act,
  ...own
}: Attack<[]>): Scenario => ({
  short: false,
  ...own,
  play: async (context) => {
    await context.servers({ etcdMembers: 1 });
    const options = {
      ...underAttack(protocol),
      ...(twoFail && TWO_MAY_FAIL),
      ...(measures && { stepsDirectory: null }),
      ...(collects && { placeOf: () => ({ env: COLLECTING }) }),
    };
    return await onStage(context, options, async (stage) => {
      await act(stage);
      await stage.round();
      if (refusedBy) await stage.turnedAway(1, ...refusedBy);
      stage.figures["refused"] = await stage.refusals();
    });
  },
});

/** An attack that begins on a cluster that has decided something, with the bad trustee on its network. */
export const insider = ({ act, ...own }: Attack<[evil: Joined]>): Scenario =>
  attack({
    ...own,
    act: async (stage) => {
      await stage.round();
      await act(stage, await stage.join());
    },
  });
