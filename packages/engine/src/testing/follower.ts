import type { FinalityMode } from "@quorate/core/ports";
import type { SpentKeys } from "@quorate/etcd-mode/ordering/testing";
import { type FollowerDependencies, RecordFollower } from "../trustee/records/record-follower.ts";

/** A follower that fills only the index of recorded ids, which is created after it. */
export function followerOf(
  keys: () => Pick<SpentKeys, "sink" | "onPoll">,
  finality: FinalityMode,
  dependencies: Omit<FollowerDependencies, "sinks">,
): RecordFollower {
  return new RecordFollower(finality, {
    ...dependencies,
    sinks: () => [keys().sink],
    onPoll: (outcome) => keys().onPoll(outcome),
  });
}
