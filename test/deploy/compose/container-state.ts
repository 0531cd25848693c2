/** What the engine says of one container of a compose project. */
export type ContainerState = ReturnType<typeof parseInspect>[number];

/** Services that do one thing and end. */
export const ONE_SHOT = ["volume-owner", "etcd-users", "cluster-init", "anvil-setup"];

/** Reads `docker inspect` of containers that compose has made. @throws Error when it is something else */
export function parseInspect(text: string) {
  const list: unknown = JSON.parse(text);
  if (!Array.isArray(list)) throw new Error("docker inspect gave no list");
  return list.map(({ Id, RestartCount, State, Config, HostConfig, NetworkSettings }) => {
    const service: unknown = Config.Labels?.["com.docker.compose.service"];
    if (typeof service !== "string") throw new Error("a container is of no compose service");
    const health: string = State.Health?.Status ?? "none";
    const ports = Object.entries(NetworkSettings?.Ports ?? {});
    return {
      service,
      id: String(Id),
      /** created, running, paused, restarting, exited or dead. */
      status: String(State.Status),
      /** Null where there is no health check. */
      health: health === "none" ? null : health,
      exitCode: Number(State.ExitCode ?? 0),
      restarts: Number(RestartCount ?? 0),
      outOfMemory: State.OOMKilled === true,
      readOnlyRoot: HostConfig.ReadonlyRootfs === true,
      capabilitiesDropped: (HostConfig.CapDrop ?? []) as string[],
      memoryLimitBytes: Number(HostConfig.Memory ?? 0),
      securityOptions: (HostConfig.SecurityOpt ?? []) as string[],
      hasInit: HostConfig.Init === true,
      pid: Number(State.Pid ?? 0),
      /** Its own, one in each of its networks. */
      addresses: each(NetworkSettings?.Networks, "IPAddress"),
      /** This machine's devices for those networks. */
      bridges: each(NetworkSettings?.Networks, "NetworkID").map((id) => `br-${id.slice(0, 12)}`),
      /** This machine's ports, by the container's: `8080/tcp`. */
      published: Object.fromEntries(
        ports.map(([port, to]) => [port, each(to, "HostPort").map(Number)]),
      ),
    };
  });
}

const each = (items: unknown, field: string): readonly string[] =>
  Object.values(Object(items)).map((item) => Object(item)[field] ?? "");

/** As people read it: "running, healthy", "exited (137)". */
export function describeState({ status, health, exitCode }: ContainerState): string {
  if (status === "exited" || status === "dead") return `${status} (${exitCode})`;
  return health === null ? status : `${status}, ${health}`;
}

/** Whether it is as it should be in a stack that works: done with its work, or running and not known to be ill. */
export function isWell(state: ContainerState): boolean {
  if (ONE_SHOT.includes(state.service)) return state.status === "exited" && state.exitCode === 0;
  return state.status === "running" && (state.health === null || state.health === "healthy");
}
