import { execFileSync } from "node:child_process";
import { problemsOfChecks } from "@quorate/api";
import { scratchFile } from "@quorate/testkit";
import { expect, test } from "vitest";
import { certificateChecks } from "./certificate-checks.ts";

function validFor(days: number) {
  const request = `req -x509 -newkey ed25519 -nodes -days ${days} -subj /CN=submitter`.split(" ");
  const args = [...request, "-keyout", scratchFile("key.pem")];
  return { certificateChain: execFileSync("openssl", args, { stdio: "pipe" }) };
}

const problemsAfter = (days: number, tls) =>
  problemsOfChecks("submitter", certificateChecks(tls, Date.now() + days * 86_400_000));

test("a certificate is a warning from 90 days before its end, until it is renewed", () => {
  const tls = validFor(730);
  expect(problemsAfter(639, tls)).toEqual([]);
  for (const days of [641, 731])
    expect(problemsAfter(days, tls)).toMatchObject([
      { severity: "warning", cause: expect.stringContaining("api.certFile is valid until") },
    ]);
  expect(problemsAfter(641, { ...tls, reread: () => validFor(1_400) })).toEqual([]);
  expect(problemsAfter(1, validFor(90))).toEqual([]);
  expect(problemsAfter(0, undefined)).toEqual([]);
});
