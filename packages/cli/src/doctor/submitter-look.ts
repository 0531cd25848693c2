import type { SubmitterSettings } from "@quorate/settings";
import { diagnose } from "./submitter/diagnose.ts";
import {
  check,
  type Diagnosis,
  type DoctorCheck,
  diagnosisOf,
  notChecked,
  type Probe,
  probe,
} from "./check.ts";
import { checkContract } from "./contract.ts";
import { checkSecretFile } from "./key-file.ts";
import { type CommonLook, lookAtCommon } from "./node-look.ts";
import { checkTokens, isQuorateAt } from "./own-api.ts";
import { checkPorts, type Listen, listenProblem } from "./ports.ts";
import { checkProjector, lookAtProjector } from "./projector.ts";
import type { SubmitterWorld } from "./submitter-world.ts";
import { memberAsker } from "./tally.ts";

/** Looks at every part a submitter needs, and changes nothing. */
export async function diagnoseSubmitter(
  world: SubmitterWorld,
  settings: SubmitterSettings,
  origin: string,
  version: string,
): Promise<Diagnosis> {
  const askMember = memberAsker(settings, world.clock);
  const common = { ...world, etcdHosts: settings.etcd.hosts, askMember, version };
  const [secrets, ports, own, look] = await Promise.all([
    secretsOf(settings),
    portsOf(settings),
    diagnose(world),
    lookAtCommon(common, null),
  ]);
  const isPostgresUp = own.checks.some(({ name, level }) => name === "postgres" && level === "ok");
  const contract = await checkContract(settings, look.config, world.chain);
  const projector = await projectorCheck(world, look, isPostgresUp);
  return diagnosisOf([
    check("config", "ok", `submitter of ${settings.clusterId} (${origin})`),
    ...secrets,
    checkTokens(settings.api.tokensFile),
    ports,
    ...own.checks.flatMap((one) =>
      one.name === "etcd" ? [look.etcd, look.cluster, contract] : [one],
    ),
    projector,
    look.clock,
    look.versions,
  ]);
}

async function secretsOf({ signer: source }: SubmitterSettings): Promise<readonly DoctorCheck[]> {
  switch (source.kind) {
    case "keyFile":
      return [await checkSecretFile("key file", source.file)];
    case "keystore":
      return await Promise.all([
        checkSecretFile("keystore", source.file),
        checkSecretFile("password file", source.passwordFile),
      ]);
    case "remote":
      return source.authorizationFile === undefined
        ? []
        : [await checkSecretFile("authorization file", source.authorizationFile)];
  }
}

async function portsOf({ api }: SubmitterSettings): Promise<DoctorCheck> {
  const listen: Listen = { setting: "api.port", ...api };
  const problem = await listenProblem(listen);
  const running = problem === "EADDRINUSE" && (await isQuorateAt(api));
  return checkPorts([{ ...listen, problem }], running);
}

async function projectorCheck(
  world: SubmitterWorld,
  { config }: CommonLook,
  isPostgresUp: boolean,
): Promise<DoctorCheck> {
  if (!config.ok) return notChecked("projector", "the cluster is not known");
  if (!isPostgresUp) return notChecked("projector", "PostgreSQL is not ready");
  const [state, leader] = await Promise.all([
    lookAtProjector(world.tally, world.audit, world.clock),
    leaderOf(world),
  ]);
  return checkProjector(state, leader);
}

async function leaderOf(world: SubmitterWorld): Promise<Probe<string | null>> {
  return await probe(async (signal) => {
    const address = await world.address();
    return await world.etcd.leader(`submitter/${world.chain.chainId}/${address}`, { signal });
  });
}
