import { z } from "zod";

/**
 * The figures that only a running process knows, and that `doctor` judges. `GET /health?vitals`
 * adds them to its answer. That route is open, so they hold only what `/metrics` shows too.
 */
export const vitalsSchema = z.object({
  /** Each figure is null while it is unknown. */
  stores: z.array(
    z.object({
      name: z.string(),
      freeBytes: z.number().nullable(),
      growthBytesPerSecond: z.number().nullable(),
    }),
  ),
  /** The requests since the start, by section of the settings and place in its `rpcUrls`. */
  rpcCalls: z.array(z.object({ section: z.string(), endpoint: z.number(), count: z.number() })),
  /** Whether other trustees can dial this node. Null until one has tried, and in other programs. */
  isDialable: z.boolean().nullable(),
  /** The trustees to which this node is connected only through another trustee. */
  relayed: z.array(z.string()),
});

export type Vitals = z.infer<typeof vitalsSchema>;
