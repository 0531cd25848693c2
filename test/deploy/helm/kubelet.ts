import { chmodSync, chownSync, cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { appCommand } from "@quorate/dev/cluster";
import { type LoggedProcess, spawnLogged, waitUntil } from "@quorate/dev/servers";
import { ROOT } from "../compose/program.ts";
import { type Kubernetes, locate } from "./kubernetes.ts";

// The parts of Kubernetes' objects that are read here.
interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
}
interface Container {
  readonly name: string;
  readonly command: readonly string[];
  readonly env: readonly { name: string; value?: string; valueFrom?: object }[];
  readonly volumeMounts: readonly { name: string; mountPath: string }[];
  readonly ports: readonly { name: string; containerPort: number }[];
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
}
interface Volume {
  readonly name: string;
  readonly secret?: { readonly secretName: string; readonly defaultMode: number };
  readonly configMap?: { readonly name: string; readonly defaultMode: number };
  readonly persistentVolumeClaim?: { readonly claimName: string };
}
interface PodSpec {
  readonly initContainers?: readonly [Container];
  readonly containers: readonly [Container];
  readonly volumes: readonly Volume[];
  readonly securityContext: Readonly<Record<"runAsUser" | "runAsGroup" | "fsGroup", number>>;
}

export type Pod = Awaited<ReturnType<Kubelet["createPod"]>>;

/** Only then do processes run as the pod's user, and read root's files through the pod's group. */
const IS_ROOT = process.getuid?.() === 0;

const PROBING = { timeoutMs: 120_000, pollMs: 200 };

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/**
 * Stands in for the StatefulSet's controller and a kubelet. A container is a process with only the
 * pod's variables, a mount is a folder, and every address is loopback. Nothing is isolated or limited.
 */
export class Kubelet {
  /** For programs that call `kubectl`: its `exec` enters this kubelet's containers. */
  readonly env: NodeJS.ProcessEnv;
  readonly #kubernetes: Kubernetes;
  readonly #directory: string;
  readonly #path: string;
  readonly #processes: LoggedProcess[] = [];
  #pods = 0;

  constructor(kubernetes: Kubernetes, directory: string) {
    this.#kubernetes = kubernetes;
    this.#directory = directory;
    const bin = join(directory, "bin");
    this.#path = `${bin}:/usr/bin:/bin`;
    this.env = { ...kubernetes.env, PATH: this.#path };
    this.#layOutImage(bin);
    const kubectl = `[ "$1" = exec ] || exec ${quoted(locate("kubectl"))} "$@"
      container=${quoted(directory)}/containers/$3.$5; shift 6; exec "$container" "$@"`;
    writeScript(join(bin, "kubectl"), kubectl);
  }

  /** The folder behind a claim. */
  volumeOf(claim: string): string {
    return join(this.#directory, "claims", claim);
  }

  /** Makes a pod from the StatefulSet that the API server holds, and starts its init container. */
  async createPod(statefulSet: string, ordinal = 0) {
    const { kubectl, create, get } = this.#kubernetes;
    const name = `${statefulSet}-${ordinal}`;
    const { template } = (await get(`statefulset/${statefulSet}`)).spec;
    await create({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec: template.spec });
    const spec: PodSpec = template.spec;
    const home = join(this.#directory, "pods", String(++this.#pods));
    const folders = new Map<string, string>();
    for (const volume of spec.volumes)
      folders.set(volume.name, await this.#mount(volume, home, spec.securityContext.fsGroup));
    const [container] = spec.containers;
    const started: LoggedProcess[] = [];
    const start = async (one: Container): Promise<LoggedProcess> => {
      const command = this.#entranceOf(name, spec, one, folders);
      const logFile = join(home, `${one.name}.log`);
      const running = await spawnLogged({ name, command, args: one.command, logFile });
      for (const list of [started, this.#processes]) list.push(running);
      return running;
    };
    const init = spec.initContainers && (await start(spec.initContainers[0]));
    const urlOf = (port: string): string =>
      `http://127.0.0.1:${container.ports.find((one) => one.name === port)?.containerPort}`;
    return {
      init,
      folders,
      url: urlOf("http"),
      /** Tells the API server that the init container runs. */
      reportInit: async (): Promise<void> => {
        const state = { running: { startedAt: "2027-01-01T00:00:00Z" } };
        const status = { name: "volume", state, ready: false, restartCount: 0, image: "quorate" };
        const patch = JSON.stringify({ status: { initContainerStatuses: [status] } });
        await kubectl(["patch", `pod/${name}`, "--subresource=status", `--patch=${patch}`]);
      },
      startContainer: () => start(container),
      startUntil: async (probe: "livenessProbe" | "readinessProbe"): Promise<LoggedProcess> => {
        const running = await start(container);
        const { path, port } = container[probe].httpGet;
        const passes = async (): Promise<boolean> => {
          if (running.exit() !== null) throw new Error(`${name} ended: ${await running.logTail()}`);
          return (await fetch(`${urlOf(port)}${path}`).catch(() => null))?.ok === true;
        };
        await waitUntil(passes, { what: `the ${probe} of ${name}`, ...PROBING });
        return running;
      },
      delete: async (): Promise<void> => {
        await Promise.all(started.map((one) => one.stop()));
        await kubectl(["delete", `pod/${name}`, "--wait=false"]);
      },
    };
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((one) => one.kill()));
  }

  #layOutImage(bin: string): void {
    const app = join(this.#directory, "app");
    // Copies, because the pod's user may be unable to enter the checkout.
    layOutApp(app);
    mkdirSync(bin);
    cpSync(process.execPath, join(bin, "node"));
    symlinkSync(join(app, "deploy/entrypoint.sh"), join(bin, "quorate"));
  }

  async #mount(volume: Volume, home: string, group: number): Promise<string> {
    const { secret, configMap, persistentVolumeClaim: claim } = volume;
    const folder = claim ? this.volumeOf(claim.claimName) : join(home, volume.name);
    mkdirSync(folder, { recursive: true });
    const mode = (secret ?? configMap)?.defaultMode;
    if (mode === undefined) {
      if (IS_ROOT) chownSync(folder, 0, group);
      chmodSync(folder, 0o2775);
      return folder;
    }
    const source = secret ? `secret/${secret.secretName}` : `configmap/${configMap?.name}`;
    const { data } = await this.#kubernetes.get(source);
    mkdirSync(join(folder, "..data"));
    for (const [name, text] of Object.entries<string>(data)) {
      const file = join(folder, "..data", name);
      writeFileSync(file, text, secret ? "base64" : "utf8");
      if (IS_ROOT) chownSync(file, 0, group);
      chmodSync(file, IS_ROOT ? mode : mode & ~0o040);
      symlinkSync(join("..data", name), join(folder, name));
    }
    return folder;
  }

  /** Writes the script that runs its arguments as this container would. */
  #entranceOf(
    pod: string,
    spec: PodSpec,
    container: Container,
    folders: ReadonlyMap<string, string>,
  ): string {
    const mounts = container.volumeMounts.map(({ name, mountPath }) => ({
      mountPath,
      folder: folders.get(name) ?? "",
    }));
    const outside = (text: string): string => {
      const mount = mounts.find(({ mountPath }) => `${text}/`.startsWith(`${mountPath}/`));
      if (mount) return mount.folder + text.slice(mount.mountPath.length);
      return text.replace("0.0.0.0", "127.0.0.1").replace(/(?<=^http:\/\/)[\w-]+:/, "127.0.0.1:");
    };
    const variables = container.env.map(({ name, value = pod }) => `${name}=${outside(value)}`);
    const paths = mounts.map(
      ({ mountPath, folder }) => `${mountPath}/*) word=${quoted(folder)}\${word#${mountPath}} ;;`,
    );
    const { runAsUser, runAsGroup, fsGroup } = spec.securityContext;
    const user = `setpriv --reuid=${runAsUser} --regid=${runAsGroup} --groups=${fsGroup}`;
    const file = join(this.#directory, "containers", `${pod}.${container.name}`);
    writeScript(
      file,
      `for word; do shift; case $word in ${paths.join(" ")} esac; set -- "$@" "$word"; done
      cd ${quoted(outside("/data"))}
      exec ${IS_ROOT ? user : ""} env -i ${[`PATH=${this.#path}`, ...variables].map(quoted).join(" ")} "$@"`,
    );
    return file;
  }
}

/** Fills a folder as deploy/Dockerfile fills `/app`, with this checkout's bundles. */
export function layOutApp(app: string): void {
  const dist = join(app, "dist");
  cpSync(join(ROOT, "deploy/entrypoint.sh"), join(app, "deploy/entrypoint.sh"));
  for (const program of ["node", "submitter", "cli"] as const)
    cpSync(dirname(appCommand(`@quorate/${program}`)[0] ?? ""), dist, { recursive: true });
  symlinkSync("cli.cjs", join(dist, "quorate.cjs"));
}

function writeScript(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
}
