import { describe, expect, test } from "vitest";
import { EXEMPTIONS, type Exception, KNOWN_FAULTS } from "./exceptions.ts";
import { PROFILES } from "./profiles/profiles.ts";
import { Stage } from "./stage.ts";
import { checkOfDelay } from "./users/commands.ts";
import { USERS } from "./users/users.ts";

const find = (exceptions: readonly Exception[], user: string, profile: string) =>
  exceptions.find(({ users, profiles }) => users.includes(user) && profiles.includes(profile));

describe.each(Object.entries(USERS))("%s", (user, { play, tasks }) => {
  for (const [name, profile] of Object.entries(PROFILES)) {
    const isExempt = find(EXEMPTIONS, user, name) !== undefined;
    // CI has the time for the cells in which the profile bears on the user's work.
    const isForCi = !isExempt && tasks.some((task) => profile.bearsOn.includes(task));
    const options = {
      fails: isExempt || find(KNOWN_FAULTS, user, name) !== undefined,
      tags: isForCi ? [] : ["slow"],
    };
    test(`on ${name}`, options, async () => {
      const stage = new Stage(profile);
      await play(stage);
      stage.destination.expectNoWaste();
    });
  }
});

test("doctor warns of a delay whose half lacks the source's time to finality", async () => {
  const stage = new Stage(PROFILES.ethereum);
  stage.playPast({ arePaid: true });
  stage.open();
  expect(await checkOfDelay(stage, 600_000)).toBeUndefined();
  // The margin alone takes half of the delay.
  expect(await checkOfDelay(stage, 43_200_000)).toMatchObject({ level: "warn" });
});

test("each exception names cells that exist, and says why", () => {
  for (const { users, profiles, reason } of [...EXEMPTIONS, ...KNOWN_FAULTS]) {
    expect(Object.keys(USERS)).toEqual(expect.arrayContaining([...users]));
    expect(Object.keys(PROFILES)).toEqual(expect.arrayContaining([...profiles]));
    expect(reason).toMatch(/^\S+( \S+){4,}\.$/);
  }
});
