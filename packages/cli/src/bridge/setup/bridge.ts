import { loadArtifact } from "@quorate/bridge/chain";
import { reportChecks } from "../../doctor/report.ts";
import { command, flag, group } from "../../shell/command.ts";
import { must } from "../../shell/failure.ts";
import { FILE, placeOf, readBridgeFile } from "../bridge-file.ts";
import { ALLOW_MISMATCH, applyOverrides } from "../mismatches.ts";
import { THRESHOLD } from "../payments/approval-count.ts";
import { checkDeployedApprovals } from "./approvals.ts";
import { allowancesOf, ENDPOINTS, openChains } from "./bridge-chains.ts";
import { CLUSTER, checkOwnerKey, openCluster, presentThreshold } from "./cluster-of-bridge.ts";
import { checkDeployment, checkPlan } from "./compare.ts";
import { configure } from "./configure.ts";
import { tellConfirmations } from "./confirmations.ts";
import { checkCode } from "./counterparts/code.ts";
import { checkCounterparts } from "./counterparts/counterparts.ts";
import { checkInstallation } from "./counterparts/installation.ts";
import { deploy } from "./deploy.ts";
import { checkAccounts, checkGuardFunds, guardiansOf, tellNext } from "./funds.ts";
import { key } from "./key.ts";
import { checkProviders } from "./providers.ts";
import { checkRisks } from "./risks.ts";
import { checkOverlaps } from "./routes/check-overlaps.ts";

const check = command({
  about: "compare the chains with the bridge file, and list the accounts that lack funds",
  inputs: {
    path: FILE,
    ...ENDPOINTS,
    artifact: flag(
      "--artifact <file>",
      "your own build of the consumer, to compare the deployed code",
    ),
    contract: flag("--contract <name>", "the consumer's name, if that file has several contracts"),
    observer: flag(
      "--observer <file>",
      "an observer's configuration, to look for overlapping routes",
    ),
    cluster: CLUSTER,
    threshold: THRESHOLD,
    allowedMismatches: ALLOW_MISMATCH,
  },
  examples: [
    "quorate bridge check --cluster cluster.json \\",
    "  --source-rpc https://a.example,https://b.example,https://c.example \\",
    "  --rpc https://x.example,https://y.example,https://z.example",
  ],
  notes: `It compares the contract's views with the file and with the source, the tokens and an adapter's
other half, and simulates one deposit. It looks for overlapping routes in the file's directory.
With --artifact it compares the code, and with --cluster it checks the trustees' accounts.
It fails for a set-up that can lose the money: see docs/bridge/bridge.md#unsafe-set-ups. For a guard
it needs the cluster's threshold, from --cluster or --threshold.
It does not ask the watches: see docs/bridge/bridge.md before you fund a guard.
Exit code 1 if anything differs, or an account can't pay for one call.`,
  run: async (given, out) => {
    const file = readBridgeFile(given.path);
    const artifact =
      given.artifact === undefined ? null : must(loadArtifact(given.artifact, given.contract));
    const cluster = given.cluster === undefined ? null : await openCluster(given.cluster, file);
    const chains = await openChains(file, given, out);
    const access = { file, chains, allowances: await allowancesOf(file, chains) };
    const compared = [
      ...(await checkPlan(access)),
      ...(await checkDeployment(access)),
      ...applyOverrides(await checkCode(access, artifact), given.allowedMismatches),
      ...applyOverrides(await checkOverlaps(access, given.observer), given.allowedMismatches),
      ...(await checkCounterparts(access, given)),
    ];
    const installation = await checkInstallation(access, given);
    const accounts = [...guardiansOf(file.bridge), ...(cluster?.payers ?? [])];
    const funds = [...(await checkGuardFunds(access)), ...(await checkAccounts(access, accounts))];
    const isSame = [...compared, ...installation].every(({ level }) => level !== "fail");
    const threshold = await presentThreshold(chains, cluster, given.threshold);
    const found = [
      ...checkProviders(given),
      ...(await checkRisks(access)),
      ...checkOwnerKey(file.bridge, cluster?.trustees),
      ...checkDeployedApprovals(file.bridge, threshold),
    ];
    const risks = isSame ? applyOverrides(found, given.allowedMismatches) : [];
    const isSound = isSame && risks.every(({ level }) => level !== "fail");
    const placed = [...compared, ...risks].map((one) =>
      out.json ? one : { ...one, name: placeOf(file, one.name) },
    );
    const exitCode = reportChecks([...placed, ...installation, ...funds], out);
    if (isSound) tellConfirmations(access, cluster, out);
    if (!out.json)
      tellNext(out, isSound ? funds : [], [
        isSound
          ? "confirm each warning above. Then make a small deposit, and follow it: see docs/bridge/bridge.md"
          : "send no money to the contract while a check fails. After an owner's change, update the file",
      ]);
    return exitCode;
  },
});

export const COMMANDS = { bridge: group({ key, deploy, configure, check }) };
