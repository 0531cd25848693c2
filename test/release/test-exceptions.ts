/**
 * The unit tests of a release that are not run on today's packages: by release, then by the reason why that
 * is no break. Each is named "FILE > TEST". Only those of the last release are read.
 */
export const TEST_EXCEPTIONS: Readonly<Record<string, Record<string, readonly string[]>>> = {
  "0.3.0": {
    "A node opens ids as earlier ones end, and at least two a second. These tests count by the former estimates.":
      [
        "packages/engine/src/trustee-node.test.ts > overload a node refuses what it can't record, says so, and never casts a refused vote",
        "packages/engine/src/trustee-node.test.ts > overload a node takes as many votes as it recorded in the last second, though their ids are lone",
        "packages/engine/src/trustee-node.test.ts > overload before a submitter that is behind each signed result makes room for one id, and small requests go first",
        "packages/engine/src/trustee-node.test.ts > overload before a submitter that is behind 50 signed results hold votes up for 5000 ms at most",
        "packages/engine/src/trustee-node.test.ts > overload before a submitter that is behind 200 signed results hold votes up for 10000 ms at most",
      ],
    "A request that an endpoint refuses for its rate is now repeated after a pause. These tests stop the clock.":
      [
        "packages/observer/src/source/faulty-providers.test.ts > two endpoints go on while the third serves blocks but no logs if one of them is a block behind",
        "packages/observer/src/source/faulty-providers.test.ts > two endpoints go on while the third serves blocks but no logs if one of them serves narrow ranges",
        "packages/observer/src/source/source.test.ts > reading the source a rate limit does not narrow the range",
      ],
    "`doctor` reads logs as every reader does, and fails an endpoint that ignores the range. These tests' endpoint lists a log of block 0 for every block.":
      [
        "packages/cli/src/doctor/events/observer-look.test.ts > doctor names each part of an observer that fails",
        "packages/cli/src/doctor/events/observer-look.test.ts > doctor warns of a single endpoint, and of a ready observer's failing check",
        "packages/cli/src/doctor/events/observer-look.test.ts > doctor reads old and new logs from an observer's endpoint: 0",
        "packages/cli/src/doctor/events/observer-look.test.ts > doctor reads old and new logs from an observer's endpoint: 1",
        "packages/cli/src/doctor/events/observer-look.test.ts > doctor reads old and new logs from an observer's endpoint: 2",
        "packages/cli/src/doctor/events/observer-look.test.ts > doctor reads old and new logs from an observer's endpoint: 3",
        "packages/cli/src/doctor/events/observer-look.test.ts > doctor reads old and new logs from an observer's endpoint: 4",
      ],
    "Observers report their watches and funds on two new routes. This test compares today's list of routes with the release's own handlers.":
      [
        "packages/node/src/http/api-description.test.ts > the node serves the routes of its contract and no others, and tells that contract",
      ],
  },
};
