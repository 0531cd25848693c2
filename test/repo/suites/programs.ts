import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";

/** The programs that suites need and do not fetch themselves, each with its Debian package. */
const PACKAGES = {
  chromium: "chromium",
  ip: "iproute2",
  iptables: "iptables",
} as const;
/** Debian lacks these. `.ci/servers` fetches them, and names their folder in TEST_KUBERNETES_BIN. */
export const KUBERNETES = ["helm", "kube-apiserver", "kubectl"] as const;
export type Program = keyof typeof PACKAGES | (typeof KUBERNETES)[number];

/** Where programs are found and installed. */
export interface Machine {
  has(program: Program): boolean;
  /** Rejects with the reason if it can't. */
  install(packages: readonly string[]): Promise<void>;
}

/** Installs the programs that the machine lacks. @returns what is still missing and what to do, or null */
export async function provide(needs: readonly Program[], machine: Machine): Promise<string | null> {
  const findMissing = (): Program[] => needs.filter((program) => !machine.has(program));
  const packagesOf = (programs: readonly Program[]): string[] =>
    programs.map((program) => PACKAGES[program]);
  if (findMissing().length === 0) return null;
  const unpackaged = findMissing().filter((program) => !(program in PACKAGES));
  if (unpackaged.length > 0)
    return `it needs ${unpackaged.join(" and ")}: .ci/servers npm run test:release`;
  const reason = await machine.install(packagesOf(findMissing())).then(
    () => "its package did not bring it",
    (error: Error) => error.message,
  );
  const missing = findMissing();
  if (missing.length === 0) return null;
  return `it needs ${missing.join(" and ")} (${reason}): apt-get install ${packagesOf(missing).join(" ")}`;
}

const INSTALL_MS = 600_000;
const OTHER_NAMES: Partial<Record<Program, readonly string[]>> = {
  chromium: ["chromium-browser", "google-chrome"],
};

export function thisMachine(say: (text: string) => void, signal: AbortSignal): Machine {
  const { PATH = "", TEST_KUBERNETES_BIN = [] } = process.env;
  const folders = [PATH.split(delimiter), TEST_KUBERNETES_BIN, "/usr/sbin", "/sbin"].flat();
  return {
    has: (program) =>
      [program, ...(OTHER_NAMES[program] ?? [])].some((name) =>
        folders.some((folder) => existsSync(join(folder, name))),
      ),
    async install(packages) {
      if (process.getuid?.() !== 0 || !existsSync("/etc/debian_version"))
        throw new Error("only root on Debian or Ubuntu can install it");
      say(`installing ${packages.join(", ")}`);
      const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
      for (const words of [["update"], ["install", "-y", "--no-install-recommends", ...packages]]) {
        const args = ["-qq", "-o", "DPkg::Lock::Timeout=120", ...words];
        await promisify(execFile)("apt-get", args, { env, signal, timeout: INSTALL_MS }).catch(
          (cause: Error) => {
            throw new Error(cause.message.trim().split("\n").at(-1), { cause });
          },
        );
      }
    },
  };
}
