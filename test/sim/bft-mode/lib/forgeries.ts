import { toBase64, utf8 } from "@quorate/core";
import { kindOf, prng } from "@quorate/testkit";
import {
  hashOf,
  quorumSizeOf,
  signedText,
} from "../../../../packages/bft-mode/src/consensus/messages.ts";
import {
  decodeHead,
  encodeHead,
} from "../../../../packages/bft-mode/src/ordering/replicated/state-codec.ts";
import { withOwnSignature } from "../../../../packages/bft-mode/src/ordering/snapshots/signatures.ts";
import { compress } from "../../../../packages/bft-mode/src/ordering/storage/snapshot-format.ts";

/** A valid block with another hash. */
function rivalOf(block) {
  const payload = block.payload.replace(/"timeMs":(\d+)/, (_, ms) => `"timeMs":${Number(ms) + 1}`);
  return { ...block, payload };
}

/** A block that no trustee has proposed. Executing it would throw. */
const inventBlock = ({ seat }, height) => {
  const { peerId: proposer, tally } = seat;
  return { height, parent: tally.head.hash, proposer, rejoins: [], payload: "{}" };
};

/** c statements for the block: the liar's own one c times, or its signature under others' names. */
function falseQuorum({ seat, sign, pick }, type, round, block) {
  const { committee } = seat.tally;
  const names = pick([committee, committee.map(() => seat.peerId)]);
  const fields = { type, round, height: block.height, hash: hashOf(block), prepared: 0 };
  return names.slice(0, quorumSizeOf(committee.length)).map((from) => sign({ ...fields, from }));
}

const finals = (...list) => ({ kind: "finals", finals: list });

/** By name, then by the kind of message: what a liar sends in its place. It has only its own key. */
export const FORGERIES = {
  equivocation: {
    proposal: (own, { sign, pick }) => {
      const block = rivalOf(own.block);
      const rival = { ...own, block, statement: sign({ ...own.statement, hash: hashOf(block) }) };
      const commit = { kind: "statement", statement: sign({ ...rival.statement, type: "COMMIT" }) };
      return pick([[own], [own, rival], [rival, { ...commit, lock: null }]]);
    },
    statement: (own, known) => {
      const hash = hashOf(inventBlock(known, own.statement.height));
      const rival = { ...own, statement: known.sign({ ...own.statement, hash }) };
      return known.pick([[own], [own, rival], [rival, own]]);
    },
  },
  certificate: {
    statement: (own, known) => {
      const block = inventBlock(known, own.statement.height);
      // A lock's PREPAREs are genuine, and make no block final.
      const final = own.lock ?? { block, statements: falseQuorum(known, "COMMIT", 1, block) };
      return [finals(final), own];
    },
    finals: (own, known) => {
      const forge = ({ block: genuine, statements }) => {
        const block = rivalOf(genuine);
        const forged = known.pick([statements, falseQuorum(known, "COMMIT", 1, block)]);
        return { block, statements: forged };
      };
      return [finals(...own.finals.map(forge))];
    },
  },
  lock: {
    statement: (own, known) => {
      const { type, height, round } = own.statement;
      if (type !== "CHANGE") return [own];
      const block = inventBlock(known, height);
      const lock = { block, statements: falseQuorum(known, "PREPARE", round - 1, block) };
      const claim = known.pick([
        { hash: hashOf(block), prepared: round - 1 },
        { hash: "", prepared: 0 },
      ]);
      return [{ ...own, lock, statement: known.sign({ ...own.statement, ...claim }) }];
    },
    /** It ignores the lock that the CHANGEs name. */
    proposal: (own, { sign, seat }) => {
      const block = { ...rivalOf(own.block), proposer: seat.peerId };
      return [{ ...own, block, statement: sign({ ...own.statement, hash: hashOf(block) }) }];
    },
  },
  /** To an operator's survey before a restart. */
  survey: {
    status: (own, known) => {
      const block = inventBlock(known, own.height + 1);
      return [{ ...own, lock: falseQuorum(known, "PREPARE", 9, block) }];
    },
  },
  recall: {
    recall: (own, { sign, to }) => {
      const fields = { type: "COMMIT", height: own.height + 9, round: 1, hash: "", prepared: 0 };
      return [{ ...own, newest: sign({ ...fields, from: to.peerId }) }];
    },
  },
  snapshot: {
    finals: (own) => [{ kind: "pruned", height: own.finals[0]?.block.height ?? 1 }],
    snapshots: (own, { seat, pick, world }) => {
      const { block, root: genuine, signatures } = own.snapshots.at(-1);
      const root = genuine.replace(/\/0/, "/1");
      const text = `quorate/snapshot/v1 ${world.first.fingerprint} ${block} ${root}`;
      const signature = toBase64(seat.identity.signer.sign(utf8(text)));
      const alone = [{ from: seat.peerId, signature }];
      const offer = { root, block, signatures: pick([signatures, alone]) };
      return [pick([own, { ...own, snapshots: [...own.snapshots.slice(-2), offer] }])];
    },
    chunk: (own, { pick }) => [
      { ...own, data: pick([toBase64(compress(utf8("{}"))), own.data?.slice(0, 8) ?? null, null]) },
    ],
  },
};

/** The seat's messages are forged on their way out, past its node and journal. @returns ends that */
export function forge(world, seat, names) {
  const random = prng(world.random.below(2 ** 32));
  const pick = (items) => items[random.below(items.length)];
  const sign = (statement) => {
    const restarts = seat.tally.head.charters.filter(({ charter }) => charter.restart);
    const { fingerprint } = restarts.at(-1)?.charter ?? world.first;
    const signature = seat.identity.signer.sign(utf8(signedText(fingerprint, statement)));
    return { ...statement, signature: toBase64(signature) };
  };
  world.network.forgers.set(seat, (data, to) => {
    const kind = kindOf(data);
    const name = pick(names.filter((one) => kind in FORGERIES[one]).concat("none"));
    if (name === "none") return [data];
    world.count("forgeries");
    const known = { world, seat, to, sign, pick };
    const messages = FORGERIES[name][kind](JSON.parse(Buffer.from(data)), known);
    return messages.map((message) => utf8(JSON.stringify(message)));
  });
  world.note(`${seat.name} forges: ${names.join(", ")}`);
  return () => world.network.forgers.delete(seat);
}

/**
 * The seat holds these other keys too. It says that its blocks are pruned, and serves a whole snapshot
 * of its own making, whose state lacks what the proposers have attested. @returns ends that
 */
export function forgeSnapshot(world, seat, stolen) {
  const { snapshots } = seat.now.log.store.state;
  const { manifest, block } = snapshots.list().at(-1);
  const { height } = manifest;
  const head = { ...decodeHead(snapshots.read(manifest.head).toString()), said: new Map() };
  const forged = { ...manifest, head: snapshots.write("top", height, utf8(encodeHead(head))) };
  const root = snapshots.writeChunk("top", height, utf8(JSON.stringify(forged)));
  let offer = { root, block, signatures: [] };
  for (const { peerId: self, identity } of [...stolen, seat])
    offer = withOwnSignature(offer, { self, first: world.first, signer: identity.signer });
  const lies = {
    finals: { kind: "pruned", height: 1 },
    snapshots: { kind: "snapshots", snapshots: [offer], wantsFull: false },
  };
  world.network.forgers.set(seat, (data) => {
    const lie = lies[kindOf(data)];
    if (lie !== undefined) world.count("offers of former keys");
    return [lie === undefined ? data : utf8(JSON.stringify(lie))];
  });
  world.note(`${seat.name} forges a snapshot with ${stolen.length} former keys`);
  return () => world.network.forgers.delete(seat);
}
