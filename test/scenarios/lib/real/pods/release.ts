import { dirname, join } from "node:path";
import { DEPOSIT_EVENT, type Route } from "@quorate/bridge/chain";
import type { LocalNode } from "@quorate/dev/cluster";
import { ROOT, run } from "../../../../deploy/compose/program.ts";
import { CHART } from "../../../../deploy/helm/kubernetes.ts";
import type { ScenarioContext } from "../../scenario.ts";
import { COMMAND_MS } from "../programs.ts";
import { NEXT_TAG, REPOSITORY } from "./image.ts";
import { type KubernetesNode, offerVolume } from "./kubernetes-node.ts";
import { serveServices } from "./network.ts";

export const PROCESSES = ["node", "observer", "relay"] as const;
export type Process = (typeof PROCESSES)[number];

const NAME = "frida";

/** What the three processes are told. */
export interface ReleaseRequest {
  /** Its directory holds the keys and the state. It must not run. */
  readonly node: LocalNode;
  readonly route: Route;
  readonly sourceUrls: readonly string[];
  readonly destinationUrls: readonly string[];
  readonly finality: number;
  readonly guardianKey: string;
  readonly payerKey: string;
}

export interface ContainerStatus {
  readonly image: string;
  readonly containerID: string;
  readonly restartCount: number;
}

/** One trustee from the Helm chart, operated as docs/operate/kubernetes.md says. */
export class Release {
  readonly #context: ScenarioContext;
  readonly #kubernetes: KubernetesNode;

  constructor(context: ScenarioContext, kubernetes: KubernetesNode) {
    this.#context = context;
    this.#kubernetes = kubernetes;
  }

  async install(request: ReleaseRequest): Promise<void> {
    const { api } = this.#kubernetes;
    const home = dirname(request.node.configFile);
    for (const name of PROCESSES)
      await offerVolume(api, name, join(this.#context.directory, "volumes", name));
    await this.#run(
      "kubectl",
      "create",
      "secret",
      "generic",
      `${NAME}-node`,
      `--from-file=${home}`,
    );
    for (const [process, stringData] of Object.entries(secretsOf(request))) {
      const metadata = { name: `${NAME}-${process}` };
      await api.create({ apiVersion: "v1", kind: "Secret", metadata, stringData });
    }
    const values = `order=trustees,image.repository=${REPOSITORY},observer.enabled=true,relay.enabled=true`;
    await this.#run("helm", "install", NAME, CHART, "--set", values);
    await serveServices(this.#context, api);
    await this.#run(join(ROOT, "deploy/helm/move-in.sh"), home, NAME);
  }

  /** Changes to the image's other tag, which replaces each pod. */
  async upgrade(): Promise<void> {
    const values = ["--reset-then-reuse-values", "--set", `image.tag=${NEXT_TAG}`];
    await this.#run("helm", "upgrade", NAME, CHART, ...values);
    await this.awaitReady();
  }

  /** Waits until each pod has the newest template, and passes its readiness probe. */
  async awaitReady(): Promise<void> {
    for (const process of PROCESSES)
      await this.#run("kubectl", "rollout", "status", `statefulset/${NAME}-${process}`);
  }

  /** Runs the command line in a pod. @throws Error unless it exits with 0 */
  quorate(process: Process, line: string): Promise<string> {
    const container = [`${NAME}-${process}-0`, "--container", process];
    return this.#run("kubectl", "exec", ...container, "--", "quorate", ...line.split(" "));
  }

  async statusOf(process: Process): Promise<ContainerStatus> {
    const pod = await this.#kubernetes.api.get(`pod/${NAME}-${process}-0`);
    // The status names any of an image's tags, so the tag is taken from the pod's specification.
    return { ...pod.status.containerStatuses[0], image: pod.spec.containers[0].image };
  }

  /** Sends SIGKILL to a container, as the kernel does when memory runs out. */
  async kill(process: Process): Promise<void> {
    const id = (await this.statusOf(process)).containerID.replace("containerd://", "");
    await this.#kubernetes.ctr("task", "kill", "--signal=KILL", id);
  }

  /** The pods and Kubernetes' warnings, for the report of a failure. */
  async describe(): Promise<string> {
    const pods = await this.#run("kubectl", "get", "pods");
    return pods + (await this.#run("kubectl", "events", "--types=Warning"));
  }

  /** Its error has both outputs: `kubectl exec` itself writes only the exit code to standard error. */
  async #run(command: string, ...args: readonly string[]): Promise<string> {
    const { signal } = this.#context;
    const options = { env: this.#kubernetes.env, signal, timeoutMs: COMMAND_MS };
    const { code, stdout, stderr } = await run(command, args, options);
    if (code === 0) return stdout;
    throw new Error(`${command} ${args.join(" ")} exited with ${code}:\n${stdout}${stderr}`);
  }
}

/** The files of the observer's and the relay's Secret. */
function secretsOf(request: ReleaseRequest): Record<string, Record<string, string>> {
  const { route, finality, destinationUrls: rpcUrls } = request;
  const source = {
    rpcUrls: request.sourceUrls,
    chainId: route.sourceChainId,
    address: route.source,
    event: DEPOSIT_EVENT,
    startBlock: 0,
    finality,
  };
  const destination = { chainId: route.destinationChainId, consumer: route.consumer };
  return {
    observer: {
      "observer.json": JSON.stringify({ source, destination, watch: { rpcUrls, startBlock: 0 } }),
      "vote.token": request.node.token,
      "guardian.key": request.guardianKey,
    },
    relay: {
      "relay.json": JSON.stringify({
        source,
        destination: { ...destination, rpcUrls, finality },
        payerKeyFile: "relay.key",
      }),
      "relay.key": request.payerKey,
    },
  };
}
