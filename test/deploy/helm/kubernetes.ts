import { generateKeyPairSync, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { freePort, spawnLogged, startEtcd, stopEach, waitUntil } from "@quorate/dev/servers";
import { must, ROOT, run } from "../compose/program.ts";

export const CHART = join(ROOT, "deploy/helm/quorate-trustee");

const PROGRAMS = ["helm", "kubectl", "kube-apiserver"] as const;
const START_MS = 180_000;

export function locate(program: string): string {
  const folders = (process.env["TEST_KUBERNETES_BIN"] ?? process.env["PATH"] ?? "").split(
    delimiter,
  );
  return folders.map((folder) => join(folder, program)).find(existsSync) ?? "";
}

/** What to install, or null if nothing is missing. */
export function whatIsMissing(): string | null {
  const missing = PROGRAMS.filter((program) => locate(program) === "");
  if (missing.length === 0) return null;
  const problem = `install ${missing.join(", ")}: run the test through .ci/servers, or name their folder in TEST_KUBERNETES_BIN`;
  if (process.env["TEST_KUBERNETES_BIN"] !== undefined) throw new Error(problem);
  return problem;
}

export type Kubernetes = Awaited<ReturnType<typeof startKubernetes>>;

/** A real API server on loopback, without controllers or kubelets. Its clients know no other cluster. */
export async function startKubernetes(directory: string) {
  mkdirSync(directory, { recursive: true });
  const at = (name: string): string => join(directory, name);
  const etcd = await startEtcd({ dataDir: at("etcd"), members: 1 });
  const port = await freePort();
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(at("accounts.key"), privateKey.export({ type: "sec1", format: "pem" }));
  writeFileSync(at("tokens.csv"), `${token},operator,1,system:masters\n`);
  const flags = {
    "etcd-servers": etcd.endpoints.join(),
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    "endpoint-reconciler-type": "none",
    "secure-port": port,
    "cert-dir": directory,
    "token-auth-file": at("tokens.csv"),
    "authorization-mode": "RBAC",
    "service-account-issuer": "test",
    "service-account-key-file": at("accounts.key"),
    "service-account-signing-key-file": at("accounts.key"),
    "service-cluster-ip-range": "192.0.2.0/24",
    // No controller makes the default account.
    "disable-admission-plugins": "ServiceAccount",
  };
  const server = await spawnLogged({
    name: "kube-apiserver",
    command: locate("kube-apiserver"),
    args: Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
    env: {},
    logFile: at("kube-apiserver.log"),
    stopSignal: "SIGKILL",
  });
  const cluster = { server: `https://127.0.0.1:${port}`, "certificate-authority": "apiserver.crt" };
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "test", cluster }],
    users: [{ name: "test", user: { token } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test", namespace: "trustees" } }],
    "current-context": "test",
  };
  writeFileSync(at("config"), JSON.stringify(config), { mode: 0o600 });
  const env = { HOME: directory, KUBECONFIG: at("config") };
  const kubectl = (args: readonly string[], input = "") =>
    must(locate("kubectl"), args, { env, input });
  const isReady = async (): Promise<boolean> => {
    if (server.exit() !== null) throw new Error(`kube-apiserver ended: ${await server.logTail()}`);
    return (await run(locate("kubectl"), ["get", "--raw=/readyz"], { env })).code === 0;
  };
  await waitUntil(isReady, { what: "kube-apiserver", timeoutMs: START_MS, pollMs: 1_000 });
  const create = (...items: readonly object[]) =>
    kubectl(["create", "--filename=-"], JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
  const monitoring = ["ServiceMonitor", "PrometheusRule"].map(definitionOf);
  await create(
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "trustees", labels } },
    ...monitoring,
  );
  await kubectl(["wait", "crd", "--all", "--for=condition=Established", "--timeout=50s"]);
  return {
    env,
    kubectl,
    create,
    get: async (...names: readonly string[]) =>
      JSON.parse(await kubectl(["get", ...names, "--output=json"])),
    helm: (args: readonly string[], values: object = {}) =>
      run(locate("helm"), args, { env, input: JSON.stringify(values) }),
    stop: () => stopEach([server, etcd]),
  };
}

/** Stands in for a resource of the Prometheus Operator, and takes any fields. */
function definitionOf(kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const group = "monitoring.coreos.com";
  const openAPIV3Schema = { type: "object", "x-kubernetes-preserve-unknown-fields": true };
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema } }];
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: "Namespaced", names: { kind, plural }, versions },
  };
}
