import { mkdir, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { must } from "../../../../deploy/compose/program.ts";
import { isIsolated } from "../isolated.ts";
import { CGROUP_ROOT, readHierarchies } from "./control-groups.ts";

/**
 * The kubelet requires these values, and no namespace separates them from the machine's. So it reads
 * private files in their place. Its setting `protectKernelDefaults` keeps it from writing any.
 */
const KERNEL_SETTINGS = {
  "vm/overcommit_memory": 1,
  "vm/panic_on_oom": 0,
  "kernel/panic": 10,
  "kernel/panic_on_oops": 1,
  "kernel/keys/root_maxkeys": 1_000_000,
  "kernel/keys/root_maxbytes": 25_000_000,
} as const;

/**
 * Covers every path of the machine that the kubelet and containerd write to, in the scenario's own
 * mount namespace. Their files then go below `directory`, or into memory.
 */
export async function makePrivateMounts(directory: string): Promise<void> {
  if (!isIsolated()) throw new Error("refusing to mount outside the scenario's namespaces");
  const mount = (...words: readonly string[]): Promise<string> =>
    must("mount", ["--no-mtab", ...words]);
  await mount("-t", "tmpfs", "tmpfs", "/run");
  for (const path of ["/var/lib", "/var/log"]) {
    await mkdir(join(directory, path), { recursive: true });
    await mount("--bind", join(directory, path), path);
  }
  for (const [name, value] of Object.entries(KERNEL_SETTINGS)) {
    const file = join(directory, name.replaceAll("/", "."));
    await writeFile(file, `${value}\n`);
    await mount("--bind", file, join("/proc/sys", name));
  }
  // Mounted anew, these show only the scenario's network devices and control groups.
  await must("umount", ["--no-mtab", "--recursive", CGROUP_ROOT]);
  await mount("-t", "sysfs", "sysfs", "/sys");
  await mount("-t", "tmpfs", "tmpfs", CGROUP_ROOT);
  for (const { controllers, mountPoint } of readHierarchies()) {
    const options = controllers.startsWith("name=") ? `none,${controllers}` : controllers;
    await mkdir(mountPoint);
    await mount("-t", "cgroup", "-o", options, "cgroup", mountPoint);
    if (controllers.includes(","))
      for (const name of controllers.split(",")) await symlink(mountPoint, join(CGROUP_ROOT, name));
  }
  // The kubelet shares mounts with its containers. `unshare` has cut the link to the machine's.
  await mount("--make-rshared", "/");
}
