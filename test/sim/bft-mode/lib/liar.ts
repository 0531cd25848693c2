import {
  doubleVotingEvidence,
  encodeFrame,
  fieldsOfPart,
  framePartsOf,
  signFrame,
  unwrap,
  utf8,
} from "@quorate/core";
import { kindOf, simVerify } from "@quorate/testkit";
import {
  formatPayload,
  parsePayload,
} from "../../../../packages/bft-mode/src/ordering/replicated/payload.ts";
import { NO_REPORTS } from "../../../../packages/bft-mode/src/ordering/replicated/signed-reports.ts";
import { after } from "./laws.ts";
import { confirmationBy, newIn, timerReportBy } from "./signed-reports.ts";

export const partsOf = (votes) => framePartsOf(votes, simVerify).map(fieldsOfPart);

const ODD_VALUES = [null, -1, 0, 0.5, 2 ** 53, "", "0", "__proto__", [], {}, true];

/** A copy with one field, at any depth, replaced. */
function spoil(json, pick) {
  const keys = typeof json === "object" && json !== null ? Object.keys(json) : [];
  if (keys.length === 0) return pick(ODD_VALUES);
  const key = pick(keys);
  return Object.assign(structuredClone(json), { [key]: spoil(json[key], pick) });
}

const entriesOf = (votes) => framePartsOf(votes, simVerify).map((part) => ({ part }));
const marksAt = (height) => ({ settle: height, deadline: height, day: height });

/**
 * What a lying proposer changes in the payload that its node has made. Some of it is valid. Under
 * rules version 3 it signs `marks` and `confirmed`, and adds them to the other trustees' reports.
 */
export const LIES = {
  hurry: ({ tally }) => ({ parts: [], marks: marksAt(tally.head.height) }),
  hold: ({ own }) => ({
    parts: [],
    confirmed: [],
    marks: marksAt(0),
    signed: own.signed && NO_REPORTS,
  }),
  confirm: ({ unconfirmed }) => ({ confirmed: unconfirmed }),
  charter: ({ world }) => ({ charter: world.approved ?? null }),
  time: ({ own, pick }) => ({ timeMs: own.timeMs + pick([-23, 23, 25]) * 3_600_000 }),
  /** Among them are the votes of expired lone ids. */
  replay: ({ tally, heard }) => ({
    parts: entriesOf([...heard.values()].filter((vote) => tally.standingOf(vote) === "NEW")),
  }),
  /** Among them are those of earlier charters and segments. */
  "replay reports": ({ own, tally, reports }) => ({
    parts: [],
    signed: own.signed && newIn(tally, { ...NO_REPORTS, timers: [...reports.values()] }),
  }),
  "forge reports": ({ own, tally, seat }) => {
    const report = timerReportBy(seat.identity, tally, marksAt(tally.head.height));
    const timers = tally.committee.map((signer) => ({ ...report, signer }));
    return { parts: [], signed: own.signed && newIn(tally, { ...NO_REPORTS, timers }) };
  },
  repeat: ({ own }) => ({ parts: [...own.parts, ...own.parts] }),
  forge: ({ own }) => ({
    parts: own.parts.map(({ part }) => ({
      part: { ...part, votes: part.votes.map((vote) => ({ ...vote, value: 9n })) },
    })),
  }),
  "double vote": ({ own, pair }) => ({ parts: [...own.parts, ...entriesOf(pair())] }),
  evidence: ({ pair }) => ({ evidence: [doubleVotingEvidence(...pair())] }),
  /** It changes the payload's JSON. */
  spoil: () => ({}),
};

/** Replaces the seat's own signed reports with those that the payload's plain fields describe. */
function withOwnReports({ identity, tally, peerId }, payload) {
  const { signed, marks, confirmed } = payload;
  if (signed === undefined) return payload;
  const own = newIn(tally, {
    timers: [timerReportBy(identity, tally, marks)],
    confirmations: [confirmationBy(identity, tally, confirmed)],
  });
  const merged = (kind) => [
    ...signed[kind].filter(({ signer }) => signer !== peerId),
    ...own[kind],
  ];
  return {
    ...payload,
    signed: { timers: merged("timers"), confirmations: merged("confirmations") },
  };
}

/**
 * The seat's node lies in its blocks, and holds no vote when it is polled. After each block it sends
 * false reports to all, or it sends none at all.
 * @returns ends the lies
 */
export function makeLiar(world, seat, lies) {
  const pick = (items) => items[world.random.below(items.length)];
  const heard = new Map();
  /** The newest report of timers that each trustee has sent. */
  const reports = new Map();
  let isLying = true;
  seat.isHonest = false;
  const unconfirmed = () =>
    [...world.laws.txIds].filter((txId) => seat.tally.awaitsWordOf(seat.peerId, txId));

  function lie(text) {
    const { tally } = seat;
    const own = unwrap(parsePayload(text, tally.charter.rules.version));
    const pair = () => {
      const txId = pick([...world.laws.txIds, "unheard"]);
      const sets = tally.head.charters.filter(({ charter }) => charter.byPeerId.has(seat.peerId));
      return [7, 9].map((value) => world.voteOf(seat, txId, value, pick(sets).charter));
    };
    const name = pick(lies);
    world.note(`${seat.name} lies: ${name}`);
    world.count("lies");
    const known = {
      world,
      seat,
      tally,
      own,
      heard,
      reports,
      pair,
      pick,
      unconfirmed: unconfirmed(),
    };
    const told = formatPayload(withOwnReports(seat, { ...own, ...LIES[name](known) }));
    return name === "spoil" ? JSON.stringify(spoil(JSON.parse(told), pick)) : told;
  }

  function falseReports() {
    const { identity, tally } = seat;
    world.count("false reports");
    return {
      kind: "reports",
      timers: timerReportBy(identity, tally, marksAt(tally.head.height)),
      confirmation: confirmationBy(identity, tally, unconfirmed()),
    };
  }

  seat.onBuild.push(({ link, log, onWire }) => {
    const { send } = link;
    link.send = (peer, data) => {
      const kind = isLying ? kindOf(data) : null;
      if (kind === "reports") return;
      if (kind !== "waiting") return send(peer, data);
      const json = Buffer.from(data).toString();
      send(peer, utf8(JSON.stringify({ ...JSON.parse(json), parts: [] })));
    };
    after(log.store.tally, "execute", () => {
      const { charter, committee } = log.store.tally;
      if (!isLying || lies.includes("hold") || charter.rules.version < 3) return;
      const data = utf8(JSON.stringify(falseReports()));
      for (const peer of committee) if (peer !== seat.peerId) send(peer, data);
    });
    onWire.push((mempool) => {
      after(mempool, "offer", (_, one) => heard.set(`${one.vote.txId} ${one.peerId}`, one));
      after(mempool, "addReports", (_, { timers = [] }) => {
        for (const one of timers) reports.set(one.signer, one);
      });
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
  if (!now?.isUp) return;
  const { vote } = world.voteOf(world.members[0], "id-1", 9);
  world.note(`${name} publishes a vote with a false signature`);
  world.count("false signatures");
  void now.gossip.publish(encodeFrame(signFrame([vote], () => world.random.bytes(64))));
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
