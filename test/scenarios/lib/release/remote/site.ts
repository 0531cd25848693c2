import { join } from "node:path";
import { askRpc, startAnvil, startPostgres } from "@quorate/dev/servers";
import { IP, ip, namespacesUnfit, openRelay, remove } from "../../cluster/namespaces.ts";
import { NotRunError, type ScenarioContext } from "../../scenario.ts";

/** A private range that differs between processes, and from the ranges of other scenarios. */
const SUBNET = `10.${100 + (process.pid % 100)}.4`;
/** The address of this machine, where the nodes, the chain's providers and PostgreSQL run. */
export const HERE = `${SUBNET}.1`;
/** The address of the operator's machine, a network namespace with etcd and the submitter. */
export const OPERATOR = `${SUBNET}.2`;
const ONE_ETHER = "0xde0b6b3a7640000";

export type Site = Awaited<ReturnType<typeof makeSite>>;

/** Connects the two machines, and starts a chain that neither reaches on loopback. */
export async function makeSite(context: ScenarioContext) {
  const unfit = namespacesUnfit();
  if (unfit !== null) throw new NotRunError(unfit);
  const namespace = `qu${process.pid}`;
  ip(`netns add ${namespace}`);
  context.atEnd(async () => remove(namespace));
  ip(`link add ${namespace} up type veth peer name eth0 netns ${namespace}`);
  // Deleting the namespace removes the link only later, when another drill may need its name.
  context.atEnd(async () => ip(`link del ${namespace}`));
  ip(`addr add ${HERE}/30 dev ${namespace}`);
  ip(`-n ${namespace} addr add ${OPERATOR}/30 dev eth0`);
  for (const device of ["lo", "eth0"]) ip(`-n ${namespace} link set ${device} up`);

  const expose = async (url: string): Promise<string> => {
    const relay = await openRelay(context, HERE, () => url);
    return url.replace(new URL(url).host, new URL(relay.url).host);
  };
  const anvil = await startAnvil({ blockTimeSeconds: 0.5 });
  context.atEnd(() => anvil.stop());
  /** A provider's URL usually holds an API key. */
  const openProvider = async () => `${await expose(anvil.rpcUrl)}/?key=api-key`;
  return {
    anvil,
    providers: [await openProvider(), await openProvider()],
    /** The words that run a program on the operator's machine. */
    atOperator: [IP, "netns", "exec", namespace],
    fund: (address: string) => askRpc(anvil.rpcUrl, "anvil_setBalance", [address, ONE_ETHER]),
    /** Starts a PostgreSQL without TLS, and returns its URL. */
    async startDatabase(): Promise<string> {
      const postgres = await startPostgres({ dataDir: join(context.directory, "postgres") });
      context.atEnd(() => postgres.stop());
      return await expose(postgres.url);
    },
  };
}
