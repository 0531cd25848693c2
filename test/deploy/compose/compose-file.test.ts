import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { ONE_SHOT } from "./container-state.ts";
import { ROOT } from "./program.ts";
import { TRUSTEES } from "./scenario.ts";

interface Service {
  readonly image: string;
  readonly restart?: string;
  readonly user?: string;
  readonly mem_limit?: string;
  readonly stop_grace_period?: string;
  readonly command?: readonly string[];
  readonly networks?: unknown;
  readonly ports?: readonly string[];
  readonly secrets?: readonly string[];
  readonly volumes?: readonly string[];
  readonly entrypoint?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly healthcheck?: { readonly test?: readonly string[]; readonly retries?: number };
}

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const file: {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, unknown>>;
  readonly secrets: Readonly<Record<string, { readonly file: string }>>;
} = parse(read("docker-compose.yml"), { merge: true });
const services = Object.entries(file.services);
const servers = services.filter(([name]) => !ONE_SHOT.includes(name));
const ours = services.filter(([, { image }]) => image.includes("QUORATE_IMAGE"));
/** The value of a setting if its variable is not set. */
const defaultOf = (text = ""): string => text.replace(/^\$\{\w+:-(.*)\}$/, "$1");

describe("docker-compose.yml", () => {
  it("has every part of the system, five trustees and three members of etcd", () => {
    const names = services.map(([name]) => name);
    expect(names).toEqual(expect.arrayContaining([...TRUSTEES]));
    for (const name of ["etcd-1", "etcd-2", "etcd-3", "postgres", "submitter", "prometheus"])
      expect(names).toContain(name);
  });

  it("lets every image be another one, with the release's own or a fixed version as the default", () => {
    for (const [name, { image }] of services)
      expect(image, name).toMatch(/^\$\{[A-Z]+_IMAGE:-[a-z0-9./-]+:[a-z0-9.-]*\d[a-z0-9.-]*\}$/);
  });

  it("has an etcd without the known holes in its permission checks", () => {
    const image = file.services["etcd-1"]?.image ?? "";
    const [minor = 0, patch = 0] = /:v3\.(\d+)\.(\d+)\}$/.exec(image)?.slice(1).map(Number) ?? [];
    expect(patch, image).toBeGreaterThanOrEqual({ 5: 36, 6: 14, 7: 1 }[minor] ?? 0);
    expect(minor, image).toBeGreaterThanOrEqual(5);
  });

  it("bounds the memory of every container", () => {
    for (const [name, service] of services)
      expect(defaultOf(service.mem_limit), name).toMatch(/^\d+[mg]$/);
  });

  it.each(["etcd-1", "etcd-2", "etcd-3"])("gives %s the memory that its data can need", (name) => {
    const { command = [], environment, mem_limit } = file.services[name]!;
    const quota = command.find((word) => word.startsWith("--quota-backend-bytes="));
    const quotaGiB = Number(defaultOf(quota?.split("=")[1])) / 2 ** 30;
    expect(command).toContain("--snapshot-count=1000");
    expect(defaultOf(mem_limit)).toBe(`${4 * quotaGiB}g`);
    expect(defaultOf(environment?.["GOMEMLIMIT"])).toBe(`${3.5 * quotaGiB}GiB`);
  });

  it("asks every server whether it is well", () => {
    for (const [name, { healthcheck }] of servers) expect(healthcheck?.retries, name).toBe(3);
  });

  it("keeps PostgreSQL's data on its volume, whatever the image's default directory is", () => {
    const { volumes, environment } = file.services["postgres"]!;
    expect(volumes).toContain(`postgres:${environment?.["PGDATA"]}`);
  });

  it("bounds the states that Anvil keeps", () => {
    expect(file.services["anvil"]?.command).toContain("--prune-history");
  });

  it("gives every server thirty seconds to end, and starts it again when it crashes", () => {
    for (const [name, service] of servers) {
      expect(service.stop_grace_period, name).toBe("30s");
      expect(service.restart, name).toBe("unless-stopped");
    }
  });

  it("runs our programs without root, capabilities or a file system to write, under an init", () => {
    for (const [name, service] of [...ours, ["anvil", file.services["anvil"]!] as const]) {
      expect(service.user, name).toMatch(/^\$\{QUORATE_UID:-1000\}/);
      expect(service, name).toMatchObject({ read_only: true, init: true, cap_drop: ["ALL"] });
    }
  });

  it("publishes nothing beyond this machine", () => {
    for (const [name, { ports = [] }] of services)
      for (const port of ports)
        expect(port, name).toMatch(/^127\.0\.0\.1:\$\{[A-Z0-9_]+:-\d+\}:\d+$/);
  });

  it("hands keys, tokens and passwords over as files, never in the environment", () => {
    for (const [name, { environment = {} }] of services)
      for (const [key, value] of Object.entries(environment))
        if (/KEY|TOKEN|PASS/.test(key))
          expect(value, `${name} ${key}`).toMatch(/^\/run\/secrets\//);
    const used = new Set(services.flatMap(([, { secrets = [] }]) => secrets));
    expect([...used].toSorted()).toEqual(Object.keys(file.secrets).toSorted());
  });

  it("gives each server its own directory and volume, and no other's", () => {
    for (const name of [...TRUSTEES, "submitter", "etcd-1", "etcd-2", "etcd-3"])
      for (const volume of file.services[name]!.volumes!) expect(volume).toContain(`${name}:/`);
    for (const name of TRUSTEES) expect(file.services[name]?.secrets).toBeUndefined();
  });

  it("shows no other container a signing key or an authority's key", () => {
    for (const [name, { volumes = [] }] of services)
      for (const volume of volumes.filter((one) => one.includes("QUORATE_CLUSTER_DIR")))
        if (!volume.includes(`/${name}:/`))
          expect(volume, name).toMatch(/(\.json|\.pem|\.password|\/etcd\.key):\/.*:ro$/);
  });

  it("keeps Grafana and Jaeger, which have no stand-in, where the port scan finds no way to Anvil", () => {
    for (const name of ["anvil", "grafana", "jaeger"]) {
      expect(file.services[name]?.networks, name).toEqual(["inner"]);
      expect(file.services[name]?.ports, name).toBeUndefined();
    }
  });

  it.each([
    ["/cmd/jaeger/jaeger-linux", /^--set=\S+\.memory\.max_traces=20000$/],
    ["/go/bin/all-in-one-linux", /^--memory\.max-traces=20000$/],
  ])("bounds the traces of the Jaeger whose program is %s", (program, flag) => {
    const [shell = "", option = "", script = ""] = file.services["jaeger"]?.entrypoint ?? [];
    // The image's program is played by echo, and the other release's is absent.
    const played = script.replaceAll("$$", "$").replaceAll(program, "/bin/echo");
    expect(execFileSync(shell, [option, played], { encoding: "utf8" }).trim()).toMatch(flag);
  });

  it("names a volume for all that must outlive a container, and uses each", () => {
    const used = services
      .flatMap(([, { volumes = [] }]) => volumes)
      .map((volume) => volume.split(":")[0] ?? "")
      .filter((source) => /^[a-z0-9-]+$/.test(source));
    expect([...new Set(used)].toSorted()).toEqual(Object.keys(file.volumes).toSorted());
  });

  it("keeps Prometheus's figures for thirty days and PostgreSQL's log in an archive", () => {
    expect(file.services["prometheus"]?.command).toContain("--storage.tsdb.retention.time=30d");
    expect(file.services["postgres"]?.command).toContain("-carchive_mode=on");
  });

  it("leaves etcd's compaction to the submitter, which knows what is in history", () => {
    for (const name of ["etcd-1", "etcd-2", "etcd-3"])
      expect(file.services[name]?.command?.join(" "), name).not.toContain("auto-compaction");
  });

  it("has Prometheus ask exactly the services that there are, as one cluster", () => {
    const groups = (name: string): { targets: string[]; labels: object }[] =>
      parse(read(`deploy/prometheus/targets/${name}.yml`));
    const all = ["nodes", "submitters", "etcd"].flatMap(groups);
    for (const { labels } of all) expect(labels).toEqual({ quorate_cluster: "main" });
    const targets = all.flatMap((one) => one.targets);
    const asked = targets.map((target) => target.split(":")[0] ?? "");
    const told = [...TRUSTEES, "submitter", "etcd-1", "etcd-2", "etcd-3"];
    expect(asked.toSorted()).toEqual(told.toSorted());
  });

  it("has a stand-in for every image that is neither ours nor without a package", () => {
    const standins = read("test/deploy/compose/standins/Dockerfile");
    const stages = [...standins.matchAll(/^FROM \S+ AS (\w+)$/gm)].map(([, stage]) => stage);
    const images = new Set(services.map(([, { image }]) => /\{([A-Z]+)_IMAGE/.exec(image)?.[1]));
    for (const name of ["QUORATE", "ANVIL", "GRAFANA", "JAEGER"]) images.delete(name);
    expect(stages).toEqual(
      expect.arrayContaining([...images].map((name) => name?.toLowerCase() ?? "")),
    );
  });
});
