import { overriding } from "@quorate/engine";

/** Makes mutations that replace some methods of one port. */
export const spoiler =
  <Ports extends Record<keyof Ports, object>>() =>
  <Name extends keyof Ports>(name: Name, methods: (real: Ports[Name]) => Partial<Ports[Name]>) =>
  (ports: Ports): Ports => ({ ...ports, [name]: overriding(ports[name], methods(ports[name])) });
