/**
 * The lines of a release's surface that have changed all the same, by the reason why that is no break.
 * Each is the release, and one change as surface.test.ts names it.
 */
export const SURFACE_EXCEPTIONS: Readonly<Record<string, readonly string[]>> = {
  "It is null only if an endpoint omits it. The command used to fail then.": [
    "0.3.0 removed: json quorate guard check $.findings[].at.blockHash: string",
    "0.3.0 removed: json quorate guard check $.findings[].at.logIndex: number",
    "0.3.0 removed: json quorate guard status $.pause.blockHash: string",
    "0.3.0 removed: json quorate guard status $.pause.logIndex: number",
  ],
};
