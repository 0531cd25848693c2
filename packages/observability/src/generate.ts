import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { metricsPage } from "./metrics-page.ts";
import { ROOT } from "./root.ts";

await writeFile(join(ROOT, "docs/METRICS.md"), await metricsPage());
