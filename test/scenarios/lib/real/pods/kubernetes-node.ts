import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type LoggedProcess, spawnLogged, waitReady } from "@quorate/dev/servers";
import { must, run } from "../../../../deploy/compose/program.ts";
import { type Kubernetes, locate, startKubernetes } from "../../../../deploy/helm/kubernetes.ts";
import { NotRunError, type ScenarioContext } from "../../scenario.ts";
import { COMMAND_MS, type DebianProgram, type Unpacked, unpackFromDebian } from "../programs.ts";
import { buildImage, IMAGE } from "./image.ts";
import { BRIDGE, HOST, makePodNetwork, POD_SUBNET } from "./network.ts";
import { makePrivateMounts } from "./private-mounts.ts";

const PROGRAMS = [
  "helm",
  "kubectl",
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
  "kubelet",
] as const;
const RUNTIME: DebianProgram = {
  name: "containerd",
  packages: ["containerd", "runc", "containernetworking-plugins"],
  file: "usr/bin/containerd",
};

/** A Kubernetes cluster of one node. */
export interface KubernetesNode {
  readonly api: Kubernetes;
  /** For programs that call `kubectl`. */
  readonly env: NodeJS.ProcessEnv;
  /** Runs containerd's own client on the kubelet's containers. */
  readonly ctr: (...words: readonly string[]) => Promise<string>;
}

/** Finds Kubernetes' programs, and fetches the container runtime. @throws NotRunError */
export async function provideKubernetes(context: ScenarioContext): Promise<Unpacked> {
  const missing = PROGRAMS.filter((program) => locate(program) === "");
  if (missing.length > 0)
    throw new NotRunError(`it needs ${missing.join(", ")}: run it through .ci/servers`);
  return await unpackFromDebian(context, RUNTIME);
}

/** Starts the control plane, containerd with Quorate's image, and a kubelet. Only for an isolated scenario. */
export async function startKubernetesNode(context: ScenarioContext): Promise<KubernetesNode> {
  const { signal } = context;
  const directory = join(context.directory, "kubernetes");
  const runtime = await provideKubernetes(context);
  await makePrivateMounts(join(directory, "mounts"));
  await makePodNetwork();
  const api = await startKubernetes(directory);
  context.atEnd(api.stop);
  const path = [join(locate("kubectl"), ".."), runtime.env["PATH"]].join(":");
  const env = { ...api.env, ...runtime.env, PATH: path };
  const start = async (name: string, ...args: readonly string[]): Promise<LoggedProcess> => {
    const logFile = join(directory, `${name}.log`);
    const started = await spawnLogged({ name, command: locate(name) || name, args, env, logFile });
    context.atEnd(() => started.kill());
    return started;
  };
  const awaitSuccess = (server: LoggedProcess, name: string, ...args: string[]): Promise<void> => {
    const [command = "", ...words] = args;
    const succeeds = async (): Promise<boolean> => (await run(command, words, { env })).code === 0;
    return waitReady(server, succeeds, { name, timeoutMs: COMMAND_MS, pollMs: 1_000, signal });
  };
  const ctr: KubernetesNode["ctr"] = (...words) =>
    must("ctr", ["--namespace=k8s.io", ...words], { env, signal, timeoutMs: COMMAND_MS });

  const containerd = await start("containerd", `--config=${configureRuntime(directory, runtime)}`);
  const image = await buildImage(join(directory, "image"));
  await awaitSuccess(containerd, "containerd", "ctr", "version");
  await ctr("images", "import", image);

  const kubeconfig = `--kubeconfig=${api.env.KUBECONFIG}`;
  const alone = [kubeconfig, "--leader-elect=false", "--secure-port=0"];
  const plugins = join(directory, "plugins");
  await start("kube-controller-manager", ...alone, `--flex-volume-plugin-dir=${plugins}`);
  await start("kube-scheduler", ...alone);
  // The API server dials a kubelet by its name, which must resolve without a DNS server.
  const name = [`--hostname-override=${HOST}`, `--node-ip=${HOST}`];
  const config = `--config=${configureKubelet(directory, plugins)}`;
  const kubelet = await start("kubelet", kubeconfig, config, ...name);
  await awaitSuccess(
    kubelet,
    "kubelet",
    "kubectl",
    "wait",
    `node/${HOST}`,
    "--for=condition=Ready",
  );
  return { api, env, ctr };
}

/** Offers an empty folder as a volume. It has `lost+found`, as a new block volume does. */
export async function offerVolume(api: Kubernetes, name: string, path: string): Promise<void> {
  mkdirSync(join(path, "lost+found"), { recursive: true });
  const anyNode = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "Exists" }] };
  const spec = {
    capacity: { storage: "50Gi" },
    accessModes: ["ReadWriteOncePod"],
    local: { path },
    nodeAffinity: { required: { nodeSelectorTerms: [anyNode] } },
  };
  await api.create({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec });
}

/** @returns containerd's configuration file */
function configureRuntime(directory: string, { root }: Unpacked): string {
  const networks = join(directory, "cni");
  const ipam = { type: "host-local", subnet: POD_SUBNET, routes: [{ dst: "0.0.0.0/0", gw: HOST }] };
  const plugins = [{ type: "bridge", bridge: BRIDGE, ipam }];
  mkdirSync(networks);
  const network = { cniVersion: "1.0.0", name: BRIDGE, plugins };
  writeFileSync(join(networks, "pods.conflist"), JSON.stringify(network));
  const lines = [
    "version = 2",
    // One would write to /opt, and the other would load a kernel module.
    'disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]',
    '[plugins."io.containerd.grpc.v1.cri"]',
    `sandbox_image = "${IMAGE}"`,
    "restrict_oom_score_adj = true",
    // Its profile would be loaded for the whole machine.
    "disable_apparmor = true",
    `cni = { bin_dir = "${join(root, "usr/lib/cni")}", conf_dir = "${networks}" }`,
  ];
  const file = join(directory, "containerd.toml");
  writeFileSync(file, `${lines.join("\n")}\n`);
  return file;
}

/** @returns the kubelet's configuration file */
function configureKubelet(directory: string, volumePluginDir: string): string {
  const config = {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    address: HOST,
    // Only the scenario's own processes can reach it.
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: "AlwaysAllow" },
    protectKernelDefaults: true,
    oomScoreAdj: Number(readFileSync("/proc/self/oom_score_adj", "utf8")),
    failSwapOn: false,
    makeIPTablesUtilChains: false,
    clusterDNS: [HOST],
    resolvConf: "",
    volumePluginDir,
    // A nearly full disk must neither remove the image nor evict a pod.
    imageGCHighThresholdPercent: 100,
    evictionHard: { "memory.available": "10Mi" },
  };
  const file = join(directory, "kubelet.json");
  writeFileSync(file, JSON.stringify(config));
  return file;
}
