import { overriding } from "@quorate/engine";

type Method = (...args: unknown[]) => Promise<unknown>;

/** The port with each method of a table wrapped. The others, and what is no method, are its own. */
export function wrapping<Port extends object, Entry>(
  port: Port,
  table: Readonly<Record<string, Entry>>,
  wrap: (call: Method, entry: Entry, name: string) => Method,
): Port {
  const methods = Object.entries(table).map(([name, entry]) => {
    const call: Method = (...args) => Reflect.apply(Reflect.get(port, name) as Method, port, args);
    return [name, wrap(call, entry, name)];
  });
  return overriding(port, Object.fromEntries(methods));
}
