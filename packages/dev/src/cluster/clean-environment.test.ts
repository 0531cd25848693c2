import { expect, onTestFinished, test, vi } from "vitest";
import { cleanEnvironment } from "./app-command.ts";

test("a local cluster's processes inherit the settings of tracing, and no others", () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv("QUORATE_TRACING_SAMPLE_RATIO", "1");
  vi.stubEnv("QUORATE_CLUSTER_ID", "production");
  expect(cleanEnvironment()).toHaveProperty("QUORATE_TRACING_SAMPLE_RATIO", "1");
  expect(cleanEnvironment()).not.toHaveProperty("QUORATE_CLUSTER_ID");
});
