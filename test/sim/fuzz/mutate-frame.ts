import type { SeededRandom } from "@quorate/testkit";
import { pick } from "../../kit/pick.ts";
import {
  type RawFrame,
  type RawVote,
  readVote,
  writeFrame,
  writeVote,
} from "../../kit/signed-bytes.ts";
import {
  charterOf,
  epochOf,
  nameIn,
  OTHER_CHARTER,
  outsider,
  type Person,
  signLeaves,
} from "./people.ts";

/** What a mutation may draw on. */
export interface Surroundings {
  readonly random: SeededRandom;
  readonly epoch: number;
  readonly nowMs: number;
  /** A transaction that somebody is voting on, or a new one. */
  readonly txId: () => string;
  /** A trustee that may sign anything. */
  readonly liar: Person;
}

const U64_MAX = 2n ** 64n - 1n;
const ODD_EPOCHS = [0n, 1n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 53n + 1n, U64_MAX];
const ODD_NAMES = ["", "stranger", "a".repeat(64), "Node", "-h", "h\0"];
const ODD_IDS = ["", "-", "a", "z".repeat(128), "z".repeat(129), "a/b", "é"];
const ODD_TIMES = [0n, 8_640_000_000_000_000n, 8_640_000_000_000_001n, 2n ** 53n + 1n, U64_MAX];
/** The order of the Ed25519 group: adding it to a signature's second half gives another one that a lax verifier takes. */
const GROUP_ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

type VoteEdit = (vote: RawVote, around: Surroundings) => RawVote;

const wholeMs = (ms: number): bigint => BigInt(Math.floor(ms));

/** Puts one of some odd values in a field. */
const odd =
  <Field extends keyof RawVote>(
    field: Field,
    values: (around: Surroundings, vote: RawVote) => readonly RawVote[Field][],
  ): VoteEdit =>
  (vote, around) => ({ ...vote, [field]: pick(around.random, values(around, vote)) });

const VOTE_EDITS: readonly VoteEdit[] = [
  odd("epoch", ({ epoch }) =>
    [epoch, epoch + 1, Math.max(1, epoch - 1), ...ODD_EPOCHS].map(BigInt),
  ),
  odd("nodeId", ({ epoch, liar }) => [
    ...epochOf(epoch).byName.keys(),
    nameIn(epoch, liar),
    ...ODD_NAMES,
  ]),
  odd("value", (_, { value }) => [0n, 1n, U64_MAX, U64_MAX - 1n, 2n ** 53n + 1n, value + 1n]),
  odd("txId", ({ txId }, vote) => [
    txId(),
    ...ODD_IDS,
    "__proto__",
    "constructor",
    `${vote.txId}0`,
  ]),
  odd("issuedAtMs", ({ nowMs }) => [
    ...[nowMs, nowMs + 30_000, nowMs - 30_001].map(wholeMs),
    ...ODD_TIMES,
  ]),
  odd("charter", ({ epoch }, { charter }) => [
    ...[epoch, epoch + 1, 1].map(charterOf),
    OTHER_CHARTER,
    "0x",
    `${charter}00`,
    charter.slice(0, -2),
  ]),
];

type Leaves = readonly Uint8Array[];
type LeavesEdit = (leaves: Leaves, around: Surroundings) => Leaves;

const editOne =
  (edit: (leaf: Uint8Array, around: Surroundings) => Uint8Array): LeavesEdit =>
  (leaves, around) => {
    const at = around.random.below(leaves.length);
    return leaves.with(at, edit(leaves[at]!, around));
  };

const editAny = (leaf: Uint8Array, around: Surroundings): Uint8Array =>
  editVote(leaf, around, pick(around.random, VOTE_EDITS));

const LEAVES_EDITS: readonly LeavesEdit[] = [
  // A field of one vote, of all, or of several one after the other.
  editOne(editAny),
  (leaves, around) => {
    const edit = pick(around.random, VOTE_EDITS);
    return leaves.map((leaf) => editVote(leaf, around, edit));
  },
  // Into the liar's own mouth: what it signs then is its word.
  (leaves, around) => leaves.map((leaf) => editVote(leaf, around, retell)),
  (leaves, around) => leaves.map((leaf) => editAny(editVote(leaf, around, retell), around)),
  (leaves, { random }) => random.shuffled(leaves),
  (leaves) => [...leaves, ...leaves].slice(0, 300),
  (leaves) => leaves.slice(1),
  editOne(() => new Uint8Array(0)),
  editOne((leaf, { random }) => Buffer.concat([leaf, random.bytes(1 + random.below(600))])),
  editOne((leaf) => {
    const vote = readVote(leaf);
    return vote === null ? leaf : writeVote(vote, Buffer.from("quorate/vote/v1"));
  }),
];

const retell: VoteEdit = (vote, { epoch, nowMs, liar }) => ({
  ...vote,
  charter: charterOf(epoch),
  epoch: BigInt(epoch),
  nodeId: nameIn(epoch, liar),
  issuedAtMs: wholeMs(nowMs),
});

function editVote(leaf: Uint8Array, around: Surroundings, edit: VoteEdit): Uint8Array {
  const vote = readVote(leaf);
  return vote === null ? leaf : writeVote(edit(vote, around));
}

type Signing = (leaves: Leaves, old: Uint8Array, around: Surroundings) => Uint8Array;

const SIGNINGS: readonly Signing[] = [
  (leaves, _old, { liar }) => signLeaves(leaves, liar),
  (leaves, _old, { liar }) => signLeaves(leaves, liar),
  (leaves, _old, { liar }) => signLeaves(leaves, liar),
  (_leaves, old) => old,
  (leaves) => signLeaves(leaves, outsider(0)),
  () => new Uint8Array(64),
  (leaves, _old, { liar }) => malleated(signLeaves(leaves, liar)),
];

/** The same signature with the group's order added to its scalar: no valid one, but some verifiers think so. */
function malleated(signature: Uint8Array): Uint8Array {
  const scalar = BigInt(`0x${Buffer.from(signature.subarray(32)).reverse().toString("hex")}`);
  const other = Buffer.from((scalar + GROUP_ORDER).toString(16).padStart(64, "0"), "hex");
  return Buffer.concat([signature.subarray(0, 32), other.reverse()]);
}

/** Changes that know what a frame is made of; signed again, by whoever, or not. */
export function mutateFrame(frame: RawFrame, around: Surroundings): Uint8Array {
  const { random } = around;
  let { leaves } = frame;
  for (let left = 1 + random.below(3); left > 0 && leaves.length > 0; left--)
    leaves = pick(random, LEAVES_EDITS)(leaves, around);
  const sign = pick(random, SIGNINGS);
  // Nothing can be signed for no votes at all.
  const signature = leaves.length === 0 ? frame.signature : sign(leaves, frame.signature, around);
  const count =
    random.below(12) > 0 ? leaves.length : pick(random, [0, leaves.length + 1, 257, 65_535]);
  return writeFrame({ signature, leaves }, count);
}
