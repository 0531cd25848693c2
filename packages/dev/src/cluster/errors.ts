import { LocalClusterError } from "@quorate/founding";

export { LocalClusterError };

export function lacking(what: string, why = "the cluster runs in BFT mode"): never {
  throw new LocalClusterError(`there is no ${what}: ${why}`);
}
