// Files that share a worker load each module once. So a file must leave nothing to the next one.
import { afterAll } from "vitest";
import { undoAll } from "./undo.ts";

// The file before has run no hook if all its tests were filtered out.
await undoAll();
afterAll(undoAll);
