import { LocalClusterError } from "@quorate/provision";

export { LocalClusterError };

export function lacking(what: string): never {
  throw new LocalClusterError(`there is no ${what}: the trustees order the votes themselves`);
}
