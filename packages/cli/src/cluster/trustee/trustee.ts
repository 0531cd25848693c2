import {
  addTrustee,
  type ChangeTerms,
  type Charter,
  changeRules,
  changeThreshold,
  committeeOf,
  parseNodeId,
  removeTrustee,
  renewCharter,
  type Rules,
  thresholdAfter,
} from "@quorate/core";
import { onCluster, PAY_WITH, withCluster } from "../access/cluster-access.ts";
import { CONFIG } from "../../shell/config/process-config.ts";
import { argument, command, flag, flagOr, group, repeated, toggle } from "../../shell/command.ts";
import { durationIn } from "../../shell/duration-flags.ts";
import { usageError } from "../../shell/failure.ts";
import { anyNumber, httpUrls, parsedBy, RULES, rulesFrom } from "../../shell/options.ts";
import { UNSAFE_THRESHOLD } from "../create/unsafe-threshold.ts";
import { readCard } from "../access/card-file.ts";
import { joinCluster } from "../join/join.ts";
import { approveAction } from "./approval.ts";
import {
  drainAction,
  liftAction,
  listTrustees,
  PROPOSAL_DAYS,
  proposalsAction,
  proposeAction,
} from "./charter-actions.ts";
import { listFromEtcd } from "./list-from-etcd.ts";
import { replaceAction } from "./replace-trustee.ts";
import { setAddress } from "./set-address.ts";
import { setSigner } from "./set-signer.ts";
import { createTrustee } from "./trustee-create.ts";

const NAME = argument("<name>", "the trustee's name", parsedBy(parseNodeId));
const DESPITE_OPEN_IDS = toggle("--yes", "sign even if ids are open, whose aborts may wait a day");
const thresholdFlags = (byDefault: string) => ({
  threshold: flag(
    "-t, --threshold <t>",
    `the new threshold: how many trustees must vote for the same value (default: ${byDefault})`,
    anyNumber,
  ),
  unsafeThreshold: UNSAFE_THRESHOLD,
  yes: DESPITE_OPEN_IDS,
});
const WITHOUT = repeated(
  "--without <name>",
  "raise the rules version without waiting for this process; may be repeated",
);
const SIGNING = {
  config: CONFIG,
  payWith: PAY_WITH,
  out: flag("--out <file>", "also write the proposal with its signatures to a file"),
};
export const PROPOSING = {
  ...SIGNING,
  validFor: flagOr(
    PROPOSAL_DAYS,
    "--valid-for <duration>",
    "time until the proposal expires: in days, or such as 8h",
    durationIn("d"),
  ),
  dryRun: toggle("--dry-run", "show the next charter and what it tolerates, and propose nothing"),
};

/** The terms with the default threshold for one trustee more or fewer, unless they have one. */
function resized(current: Charter, change: 1 | -1, terms: ChangeTerms): ChangeTerms {
  const usual = thresholdAfter(committeeOf(current), current.trustees.length + change);
  return { ...terms, threshold: terms.threshold ?? usual };
}

const list = command({
  about: "the trustees in force, what they tolerate, and who is online",
  inputs: {
    config: CONFIG,
    epochs: toggle("--epochs", "also what each charter has changed"),
    etcd: flag(
      "--etcd <urls>",
      "ask these etcd endpoints, without a configuration and unverified",
      httpUrls,
    ),
    cluster: flag(
      "--cluster <id>",
      "with --etcd: the cluster's id or its charter.json; else quorate",
    ),
  },
  examples: [
    "quorate trustee list",
    "quorate trustee list --config trustee-1/node.json --json | jq -r '.trustees[].peerId'",
  ],
  run: async ({ etcd, cluster, config, epochs }, out) => {
    if (etcd !== undefined && config !== undefined)
      throw usageError("--etcd reads no configuration: name the cluster with --cluster");
    if (etcd !== undefined) return await listFromEtcd(etcd, cluster ?? "quorate", { epochs }, out);
    if (cluster !== undefined) throw usageError("--cluster needs --etcd");
    await withCluster(config, out, (access) => listTrustees({ epochs }, out, access));
  },
});

const add = command({
  about: "propose to add a trustee",
  inputs: {
    card: argument("<card>", "the new trustee's card.json"),
    ...PROPOSING,
    ...thresholdFlags("two thirds, rounded up, and no lower than before"),
  },
  examples: [
    "quorate trustee add card.json --dry-run",
    "quorate trustee add card.json --threshold 5",
  ],
  notes:
    "Once the others have approved, `quorate cluster admit` adds the trustee to the cluster.json with\nwhich it joins.",
  run: onCluster(async (given, ...rest) => {
    const { trustee } = await readCard(given.card);
    await proposeAction(
      (current, terms) => addTrustee(current, trustee, resized(current, 1, terms)),
      given,
      ...rest,
    );
  }),
});

const remove = command({
  about: "propose to remove a trustee",
  inputs: {
    name: NAME,
    ...PROPOSING,
    ...thresholdFlags("two thirds, rounded up, and at most one lower than before"),
  },
  examples: [
    "quorate trustee remove trustee-2",
    "quorate trustee remove trustee-2 --threshold 3 --dry-run",
  ],
  notes:
    "Open transactions keep their trustees: leave its node running until `quorate trustee drain` says\nthat it may be stopped.",
  run: onCluster((given, ...rest) =>
    proposeAction(
      (current, terms) => removeTrustee(current, given.name, resized(current, -1, terms)),
      given,
      ...rest,
    ),
  ),
});

const replace = command({
  about: "propose to swap a trustee's keys, or the trustee, in one charter",
  inputs: {
    name: NAME,
    card: argument("<card>", "the card.json with the new keys, under this name or another"),
    ...PROPOSING,
    ...thresholdFlags("as before"),
  },
  examples: [
    "quorate trustee replace trustee-2 card.json --dry-run",
    "quorate trustee replace trustee-2 card.json",
  ],
  notes:
    "The contract accepts the old keys for another day. If they are stolen, follow with\n`quorate trustee renew`. Otherwise leave the old node running until `quorate trustee drain` says\nthat it may be stopped. If only the EVM key changes, the node keeps the old one until then.\nOnce the others have approved, `quorate cluster admit` adds the new keys to cluster.json.",
  run: onCluster(async (given, ...rest) => {
    const { trustee } = await readCard(given.card);
    await replaceAction(given.name, trustee, given, ...rest);
  }),
});

const renew = command({
  about: "propose the same charter again, which ends the previous charter's one-day grace period",
  inputs: PROPOSING,
  examples: ["quorate trustee renew --dry-run", "quorate trustee renew"],
  notes:
    "The contract accepts signatures under the last two charters only. Ids that are still open under the\none before may never be recorded: `quorate trustee drain NAME` waits for them.",
  run: onCluster((given, ...rest) => proposeAction(renewCharter, given, ...rest)),
});

const drain = command({
  about: "wait until the node of a trustee that has left may be stopped",
  inputs: { name: NAME, config: CONFIG },
  examples: ["quorate trustee drain trustee-2"],
  run: onCluster(({ name }, ...rest) => drainAction(name, ...rest)),
});

const threshold = command({
  about: "propose a new threshold",
  inputs: {
    t: argument("<t>", "how many trustees must vote for the same value to decide it", anyNumber),
    ...PROPOSING,
    unsafeThreshold: UNSAFE_THRESHOLD,
    yes: DESPITE_OPEN_IDS,
  },
  examples: ["quorate trustee threshold 4 --dry-run"],
  run: onCluster(({ t: threshold, ...given }, ...rest) =>
    proposeAction((now, terms) => changeThreshold(now, { ...terms, threshold }), given, ...rest),
  ),
});

const rules = command({
  about: "propose new voting rules",
  inputs: {
    ...PROPOSING,
    ...RULES,
    rulesVersion: flag(
      "--rules-version <n>",
      "raise the version of the rules, once every process understands it",
      anyNumber,
    ),
    without: WITHOUT,
  },
  examples: [
    "quorate trustee rules --settle-ms 1000",
    "quorate trustee rules --rules-version 3 --dry-run",
  ],
  notes: "After a new version of the rules, no node can be rolled back to a release that lacks it.",
  run: onCluster((given, out, cluster) => {
    // The cast is safe, because `changeRules` refuses a number that is not a valid version.
    const version = (given.rulesVersion ?? cluster.config.set.rules.version) as Rules["version"];
    const change = { ...rulesFrom(given), version };
    return proposeAction((now, terms) => changeRules(now, change, terms), given, out, cluster);
  }),
});

const proposals = command({
  inputs: { config: CONFIG },
  examples: ["quorate proposals --json | jq '.proposals[].missing'"],
  run: onCluster((_given, ...rest) => proposalsAction(...rest)),
});

const approve = command({
  inputs: {
    named: argument<readonly string[]>(
      "<proposal...>",
      "its full hash, or files that other trustees have signed",
    ),
    ...SIGNING,
    without: WITHOUT,
    unsafeThreshold: UNSAFE_THRESHOLD,
    yes: toggle(
      "--yes",
      "sign without asking; a script needs this for files, and to change keys or the threshold while ids are open",
    ),
  },
  examples: [
    "quorate approve 0x5d3c…                           in the trustee's directory",
    "quorate approve 0x5d3c… --pay-with funded.key     when its own account has no money",
    "quorate approve 0x5d3c… --out frida.json          also as a file, for when etcd loses proposals",
    "quorate approve frida.json ben.json               joins what others have signed, and signs it too",
  ],
  notes: "A signature can't be taken back: the proposal may come into force until it expires.",
  run: onCluster((given, ...rest) => approveAction(given.named, given, ...rest)),
});

const lift = command({
  about: "propose the same charter again, which ends all bans for a minority vote",
  inputs: { name: argument("<trustee>", "its name or peer id"), ...PROPOSING },
  examples: ["quorate ban lift trustee-4 --dry-run", "quorate ban lift trustee-4"],
  notes: "The trustees then run `quorate approve`. The banned one's approval counts too.",
  run: onCluster((given, ...rest) => liftAction(given.name, given, ...rest)),
});

export const COMMANDS = {
  trustee: group({
    list,
    create: createTrustee,
    join: joinCluster,
    "set-address": setAddress,
    "set-signer": setSigner,
    add,
    remove,
    replace,
    renew,
    drain,
    threshold,
    rules,
  }),
  proposals,
  approve,
  ban: group({ lift }),
};
