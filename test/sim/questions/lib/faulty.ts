import { attemptId, encodeFrame, LIMITS, type QuestionName, type Value } from "@quorate/core";
import { signedFrame } from "@quorate/testkit";
import type { Seat } from "./seat.ts";
import type { World } from "./world.ts";

export const ALL_ATTEMPTS = Array.from({ length: LIMITS.questionAttemptsMax }, (_, i) => i + 1);

/** Publishes votes with a faulty trustee's key, past its node's rules and journal. */
export function forgeVotes(
  world: World,
  seat: Seat,
  names: readonly QuestionName[],
  value: Value,
  attempts: readonly number[],
): void {
  if (seat.service === null) return;
  world.note(
    "forged frames",
    `${seat.name} forges ${value} on ${attempts.length} attempts of ${names.join()}`,
  );
  const issuedAtMs = Math.floor(world.clock.nowMs());
  const votes = names.flatMap((name) =>
    attempts.map((attempt) => ({ txId: attemptId(name, attempt), value, issuedAtMs })),
  );
  const keys = { ...world.keys, set: world.charter };
  const frame = encodeFrame(signedFrame(keys, world.seats.indexOf(seat), votes));
  world.laws.onFrame(seat, frame);
  void seat.gossip.publish(frame);
}
