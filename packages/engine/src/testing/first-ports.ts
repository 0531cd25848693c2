/** What the ports gained after release 0.1.0. */
const LATER = new Set<string | symbol>([
  "listOpen",
  "listStored",
  "repairIndex",
  "recordedIn",
  "resultGas",
  "certifiedAborts",
  "purgedResults",
  "newestResultBlock",
]);

/** A port as a program of release 0.1.0 would have implemented it. */
export function asInFirstRelease<Port extends object>(port: Port): Port {
  return new Proxy(port, {
    get: (target, name) => {
      const member = LATER.has(name) ? undefined : Reflect.get(target, name, target);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}
