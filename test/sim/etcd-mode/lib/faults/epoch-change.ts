import { type Charter, makeCharter, parseEpoch, signingDigest, unwrap } from "@quorate/core";
import { type SeededRandom, signedCharter } from "@quorate/testkit";
import type { World } from "../world.ts";

/** Below it nothing can be taken out. */
const TRUSTEES_MIN = 3;

/** The trustees approve another charter, and the contract takes it: one trustee more or less, or another threshold. */
export async function changeEpoch(world: World, random: SeededRandom): Promise<void> {
  const { etcdServer, chain, witness } = world;
  const { set } = await etcdServer.readConfig();
  const next = nextCharter(world, set, random);
  // The change before is not in etcd yet.
  if (next === null || (await chain.charterAt(next.epoch, "latest")) !== null) return;
  // Two changes within a day end what is open or unpaid under the first charter: people wait for it.
  const open = [...witness.tally.transactions.values()].some(
    ({ epoch, status }) =>
      epoch < set.epoch && ["COLLECTING", "THRESHOLD_REACHED", "SUBMITTED"].includes(status ?? ""),
  );
  if (!open) await enact(world, next);
}

/** The trustees approve this charter, and the contract takes it. @param by default: all */
export async function enact(world: World, next: Charter, by?: readonly number[]): Promise<void> {
  const { etcdServer, chain, keys, witness, weather } = world;
  const { charter, signatures } = signedCharter(keys, next, chain.domain, by);
  const digest = signingDigest(charter.fingerprint, chain.domain);
  await etcdServer.propose(charter);
  for (const signature of signatures) {
    const signer = keys.recover(digest, signature);
    if (signer !== null) await etcdServer.approve(charter.fingerprint, signer, signature);
  }
  witness.epochBegins(charter);
  chain.putInForce(charter);
  weather.strike("epoch-change");
}

function nextCharter(world: World, set: Charter, random: SeededRandom): Charter | null {
  const all = world.keys.nodes.map(({ trustee }) => trustee);
  const out = all.filter(({ nodeId }) => !set.byNodeId.has(nodeId));
  const draw = random.next();
  let trustees = [...set.trustees];
  if (draw < 0.4 && out[0] !== undefined) trustees.push(out[0]);
  else if (draw < 0.7 && trustees.length > TRUSTEES_MIN)
    trustees = trustees.toSpliced(random.below(trustees.length), 1);
  // Who is Byzantine signs no result: what is claimed would wait for ever.
  const most = trustees.filter(({ peerId }) => !world.isByzantine(world.placeOf(peerId))).length;
  // Two values can never both reach it.
  const least = Math.floor(trustees.length / 2) + 1;
  if (most < least) return null;
  const threshold = Math.min(most, least + random.below(2));
  const changed = successorOf(set, { threshold, trustees });
  return changed.ok ? changed.value : null;
}

export function successorOf(set: Charter, changes: Partial<Charter>) {
  const next = { epoch: unwrap(parseEpoch(set.epoch + 1)), previous: set.fingerprint };
  return makeCharter({ ...set, ...changes, ...next, validUntilSeconds: 4_000_000_000 });
}
