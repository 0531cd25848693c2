import { freePort, type LoggedProcess, locateEtcd, spawnLogged } from "@quorate/dev/servers";
import { beforeAll, expect } from "vitest";

/**
 * Runs etcd's members from the files that `cluster deploy` writes into the directory `prod`. Each
 * member has its own loopback address, and all have the same ports.
 */
export function useEtcdMembers(at: (...path: readonly string[]) => string) {
  const running = new Map<string, LoggedProcess>();
  let port = 0;
  beforeAll(async () => {
    // A member needs three ports in a row.
    for (let last = -1; last !== port + 2;) {
      port = await freePort();
      await freePort();
      last = await freePort();
    }
    return () => Promise.all([...running.values()].map((member) => member.kill()));
  });

  const folderOf = (host: string): string => at("prod/etcd-members", host);
  const metricsOf = (host: string): Promise<string> =>
    fetch(`http://${host}:${port + 2}/metrics`).then((response) => response.text(), String);

  return {
    folderOf,
    metricsOf,
    urlOf: (host: string): string => `https://${host}:${port}`,
    /** Replaces etcd's usual ports in a text with those of these members. */
    withPorts: (text: string): string =>
      text.replaceAll(/:(2379|2380)\b/g, (_, usual) => `:${port + Number(usual) - 2379}`),
    hasLeader: (host: string) =>
      expect.poll(() => metricsOf(host)).toContain("etcd_server_has_leader 1"),
    start: async (host: string): Promise<LoggedProcess> => {
      const member = await spawnLogged({
        name: host,
        command: (await locateEtcd()).etcd,
        args: ["--config-file", "etcd.yaml"],
        cwd: folderOf(host),
        env: { ETCD_UNSUPPORTED_ARCH: process.arch },
        logFile: at(`${host}.log`),
      });
      running.set(host, member);
      return member;
    },
    stop: async (host: string): Promise<void> => {
      await running.get(host)?.kill();
    },
  };
}
