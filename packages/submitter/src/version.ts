import { createRequire } from "node:module";

/** The release. package.json is beside src/ as beside dist/. */
export const VERSION: string = createRequire(import.meta.url)("../package.json").version;
