import {
  charterToJson,
  doubleVotingEvidence,
  encodeFrame,
  fieldsOfPart,
  framePartsOf,
  signFrame,
  utf8,
} from "@quorate/core";
import { kindOf, simVerify } from "@quorate/testkit";
import { after } from "./laws.ts";

export const partsOf = (votes) => framePartsOf(votes, simVerify).map(fieldsOfPart);

const ODD_VALUES = [null, -1, 0, 0.5, 2 ** 53, "", "0", "__proto__", [], {}, true];

/** A copy with one field, at any depth, replaced. */
function spoil(json, pick) {
  const keys = typeof json === "object" && json !== null ? Object.keys(json) : [];
  if (keys.length === 0) return pick(ODD_VALUES);
  const key = pick(keys);
  return Object.assign(structuredClone(json), { [key]: spoil(json[key], pick) });
}

/** What a lying proposer changes in the payload that its node has made. Some of it is valid. */
export const LIES = {
  hurry: ({ tally: { head } }) => ({
    parts: [],
    marks: { settle: head.height, deadline: head.height, day: head.height },
  }),
  hold: () => ({ parts: [], confirmed: [], marks: { settle: 0, deadline: 0, day: 0 } }),
  confirm: ({ tally, seat, txIds }) => ({
    confirmed: txIds.filter((txId) => tally.awaitsWordOf(seat.peerId, txId)),
  }),
  charter: ({ world }) => ({ charter: world.approved ? charterToJson(world.approved) : null }),
  time: ({ own, pick }) => ({ timeMs: own.timeMs + pick([-23, 23, 25]) * 3_600_000 }),
  /** Among them are the votes of expired lone ids. */
  replay: ({ tally, heard }) => ({
    parts: partsOf([...heard.values()].filter((vote) => tally.standingOf(vote) === "NEW")),
  }),
  repeat: ({ own }) => ({ parts: [...own.parts, ...own.parts] }),
  forge: ({ own }) => ({
    parts: own.parts.map((part) => ({ ...part, values: part.values.map(() => "9") })),
  }),
  "double vote": ({ own, pair }) => ({ parts: [...own.parts, ...partsOf(pair())] }),
  evidence: ({ pair }) => ({ evidence: [doubleVotingEvidence(...pair())] }),
  spoil: ({ own, pick }) => spoil(own, pick),
};

/** The seat's node lies in its blocks, and holds no vote when it is polled. @returns ends the lies */
export function makeLiar(world, seat, lies) {
  const pick = (items) => items[world.random.below(items.length)];
  const heard = new Map();
  let isLying = true;
  seat.isHonest = false;

  function lie(text) {
    const { tally } = seat;
    const own = JSON.parse(text);
    const txIds = [...world.laws.txIds];
    const pair = () => {
      const txId = pick([...txIds, "unheard"]);
      const sets = tally.head.charters.filter(({ charter }) => charter.byPeerId.has(seat.peerId));
      return [7, 9].map((value) => world.voteOf(seat, txId, value, pick(sets).charter));
    };
    const name = pick(lies);
    world.note(`${seat.name} lies: ${name}`);
    world.count("lies");
    const known = { world, seat, tally, own, txIds, heard, pair, pick };
    return JSON.stringify({ ...own, ...LIES[name](known) });
  }

  seat.onBuild.push(({ link, onWire }) => {
    const { send } = link;
    link.send = (peer, data) => {
      if (!isLying || kindOf(data) !== "waiting") return send(peer, data);
      const json = Buffer.from(data).toString();
      send(peer, utf8(JSON.stringify({ ...JSON.parse(json), parts: [] })));
    };
    onWire.push((mempool) => {
      after(mempool, "offer", (_, one) => heard.set(`${one.vote.txId} ${one.peerId}`, one));
      const payload = mempool.payload.bind(mempool);
      const plainPayload = mempool.plainPayload.bind(mempool);
      let told = null;
      mempool.payload = () => (told = isLying ? lie(payload()) : payload());
      // An honest leader falls back to this if its block is invalid.
      mempool.plainPayload = () => (isLying && told) || plainPayload();
    });
  });
  return () => (isLying = false);
}

/** The seat publishes a vote in another trustee's name. */
export function publishForgery(world, { now, name }) {
  const { vote } = world.voteOf(world.members[0], "id-1", 9);
  world.note(`${name} publishes a vote with a false signature`);
  world.count("false signatures");
  void now?.gossip.publish(encodeFrame(signFrame([vote], () => world.random.bytes(64))));
}

/** A second process with the seat's key. Each other trustee reaches one of the two. @returns ends it */
export function addTwin(world, seat) {
  const twin = world.addSeat(seat.identity, { isTwin: true });
  const others = world.random.shuffled(world.seats.filter(({ peerId }) => peerId !== seat.peerId));
  const twinSide = new Set(others.slice(0, 1 + world.random.below(others.length - 1)));
  seat.isHonest = false;
  twin.isHonest = false;
  world.count("twins");
  const heal = world.network.cut((one, other) => one === (twinSide.has(other) ? seat : twin));
  return () => {
    twin.crash();
    heal();
  };
}
