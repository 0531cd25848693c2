/**
 * The unit tests of a release that are not run on today's packages: by release, then by the reason why that
 * is no break. Each is named "FILE > TEST". Only those of the last release are read.
 */
export const TEST_EXCEPTIONS: Readonly<Record<string, Record<string, readonly string[]>>> = {
  "0.4.0": {
    "An ambiguous vote row is refused, as in 0.3.0, unless `--as-written` is given. These tests have rows that can't be told from shifted ones.":
      [
        'packages/files/src/votes/csv-rows.test.ts > "id,first, last,value,ref\\na,Jo, Doe,1,1500\\n" is one vote',
        'packages/files/src/votes/csv-rows.test.ts > "id,value,branch\\na,25,000\\nb,40,0012\\n" is taken as written, because nothing else in it suggests a shift',
        "packages/files/src/votes/csv-rows.test.ts > finds a round number behind many right rows that look alike",
        "packages/cli/src/commands/vote.test.ts > vote --file [] names the rows that could be read two ways",
        "packages/cli/src/commands/vote.test.ts > vote --file [ '--dry-run' ] names the rows that could be read two ways",
      ],
    "The test registers the routes of 0.4.0 from private files, and expects `NODE_API` to list no others. Routes were added since, and surface.test.ts guards the released ones.":
      [
        "packages/node/src/http/api-description.test.ts > the node serves the routes of its contract and no others, and tells that contract",
      ],
  },
  "0.5.0": {
    "The outcome feed has added a route and four refusals. These tests look up today's lists in the release's private tables, so they forbid any addition.":
      [
        "packages/api/src/openapi.test.ts > every refusal is described in a document, with its status",
        "packages/api/src/refusals.test.ts > the table of errors has every code, with its status, the client's rule for retries, and advice",
        "packages/node/src/http/api-description.test.ts > the node serves the routes of its contract and no others, and tells that contract",
      ],
    "One endpoint could make a sender skip up to 64 nonces, each at the cost of an empty transfer. Two must now report a count.":
      [
        "packages/chain-evm/src/client/agreement.test.ts > the nonce floor is the highest count of any, pools included",
        "packages/chain-evm/src/client/agreement.test.ts > the nonce floor is that of those that answer",
        "packages/chain-evm/src/client/agreement.test.ts > the nonce floor counts what one of two has mined that the other has not seen",
        "packages/chain-evm/src/client/agreement.test.ts > the nonce floor is pushed by a liar no further than a pool goes",
        "packages/chain-evm/src/client/agreement.test.ts > the nonce floor nor by its pool",
        "packages/chain-evm/src/client/agreement.test.ts > the nonce floor nor while a third is busy",
      ],
    "A projector that loses the race for PostgreSQL's position used to end its process. It now continues, because a full etcd grants no lease, and several projectors may then run.":
      [
        "packages/engine/src/submitter/history/projector.test.ts > a second projector is refused as stale and ends, having recorded nothing twice",
      ],
    "The section keeps its name in `quorate docs`. The test also pins the level of its heading.": [
      "packages/cli/src/commands/docs.test.ts > a section comes with its subsections, and without the next one",
    ],
    "`cluster deploy` was added, so the completion offers it beside `deploy-contract`.": [
      'packages/cli/src/completion/completion.test.ts > bash completes cluster dep to "deploy-contract"',
    ],
    "The test compares today's page with a build of the release's private sources, so it forbids any change of the page.":
      [
        "packages/dashboard/src/dist-assets.test.ts > what is served is what the page's source makes: pnpm run build:dashboard",
      ],
  },
};
