import { expect, test } from "vitest";
import { SCHEMA_VERSION } from "../postgres-store/migrations.ts";
import { refuseOlderSubmitters } from "./older-submitters.ts";

const submitter = (name, schema) => ({ name, formats: { data: 2, rules: 1, schema } });

test("a migration waits for the submitters that know only an older schema, and names them", () => {
  const current = submitter("new", SCHEMA_VERSION);
  expect(() => refuseOlderSubmitters([current])).not.toThrow();
  expect(() => refuseOlderSubmitters([current, submitter("old", SCHEMA_VERSION - 1)])).toThrow(
    expect.objectContaining({ retryable: true, message: expect.stringMatching(/Stop old$/) }),
  );
});
