// Files that share a worker load each module once. So a file must leave nothing to the next one.
import { stopAll } from "@quorate/devkit";
import { afterAll, vi } from "vitest";
import { undoAll } from "./undo.ts";

const env = { ...process.env };

afterAll(async () => {
  try {
    await undoAll();
  } finally {
    await stopAll();
    vi.restoreAllMocks();
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
    Object.assign(process.env, env);
  }
});
