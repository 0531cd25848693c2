import { LocalClusterError } from "@quorate/provision";

export { LocalClusterError };

export function lacking(what: string, why = "the trustees order the votes themselves"): never {
  throw new LocalClusterError(`there is no ${what}: ${why}`);
}
