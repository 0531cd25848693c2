import { quorumSizeOf } from "@quorate/bft-mode/consensus";
import { LogFiles, readSurvey } from "@quorate/bft-mode/ordering";
import { BLOCKS } from "./seat.ts";

// What a node tells its operator and its clients, held against what the simulator knows.

/** At any moment. @returns what is untrue, or null */
export function untrueStatus(world, { now, peerId }) {
  const { log, link } = now;
  const { committee, head } = log.store.tally;
  const { height, connected } = log.status();
  const reached = committee.filter((peer) => peer === peerId || link.isConnected(peer)).length;
  if (height !== head.height || connected > reached)
    return `block ${height} and ${connected} connected, not ${head.height} and ${reached}`;
  if (!log.checks()[0].ok) return null;
  if (!log.mayVote) return "ready, and it may not vote";
  return reached < quorumSizeOf(committee.length) ? `ready with ${reached} trustees` : null;
}

/** On a calm network: whom the members show as online, and at which height. @returns what is untrue, or null */
export function untruePresence({ members }) {
  for (const { name, now, blocks } of members.filter((seat) => seat.now?.isUp))
    for (const other of members) {
      if (other.now?.isUp && !now.link.isConnected(other.peerId)) continue;
      const isOnline = now.log.store.isOnline(other.peerId);
      const { nodeId } = other.identity;
      if (isOnline !== (other.now?.isUp === true))
        return `${name} shows ${nodeId} as ${isOnline ? "online" : "offline"}`;
      const shown = readSurvey(blocks)?.nodes.get(other.peerId);
      if (isOnline && !(shown?.isCurrent && shown.hasJournal && !shown.isHalted))
        return `${name} shows ${nodeId} as ${JSON.stringify(shown)}`;
    }
  return null;
}

async function allPages(list, limit = 7) {
  const all = [];
  let after = null;
  do {
    const page = await list({ after, limit });
    all.push(...page.transactions);
    after = page.next;
  } while (after !== null);
  return all;
}

const textOf = (listed) =>
  listed
    .map(({ txId, status }) => `${txId} ${status}`)
    .sort()
    .join();

/** At rest: the node's lists, and those that a command beside it reads. @returns what is untrue, or null */
export async function untrueLists(world, seat) {
  const { store } = seat.now.log;
  const txs = Array.from(world.laws.txIds, (txId) => seat.tally.tx(txId));
  const live = txs.filter(
    ({ clocks, snapshot }) => clocks.day !== null && snapshot.record !== null,
  );
  const isOpen = ({ clocks, snapshot }) =>
    snapshot.status === "COLLECTING" || clocks.deadline !== null;
  const lists = [
    ["stored ids", store.listStored, live],
    ["open ids", store.listOpen, live.filter(isOpen)],
  ];
  for (const [what, list, expected] of lists) {
    const listed = textOf(await allPages(list));
    if (listed !== textOf(expected.map(({ snapshot }) => snapshot))) return `${what}: ${listed}`;
  }
  const beside = new LogFiles(seat.disk.path(BLOCKS));
  try {
    const [revision, online] = [await beside.revision(), await beside.readPresence()];
    if (revision > seat.tally.head.height) return `block ${revision} in its files`;
    const stranger = online.find(({ peerId }) => world.seatOf(peerId) === undefined);
    return stranger ? `${stranger.nodeId} as online` : null;
  } finally {
    beside.close();
  }
}

/** A client asks for an id's certificate. @returns what is wrong with the answer, or null */
export async function wrongCertificate(world, { now, tally }, txId) {
  const { decision, record, votes } = tally.tx(txId).snapshot;
  let certificate;
  now.process.enter(async () => {
    certificate = await now.log.deliverer.certificateOf(txId, new AbortController());
  });
  await world.until(() => (certificate === undefined ? `no certificate of ${txId} comes` : null));
  if (!certificate) {
    const isFresh = votes.size > 0 && record.epoch === world.charter.epoch;
    const isOwed =
      decision?.kind === "SUBMIT" && isFresh && world.members.length === world.seats.length;
    return isOwed ? `no certificate of ${txId}` : null;
  }
  world.count("certificates");
  const { kind, items } = certificate.batch;
  const isTrue =
    decision.kind === "ABORT" ? kind === "aborts" : items?.[0].value === decision.value;
  return isTrue ? null : `a certificate of ${kind} for ${txId}`;
}
