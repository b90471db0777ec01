/**
 * Goal: programs that were written for a release still run. Method: one program for each release, with this
 * version of the library. `deno task static` checks their types. With the argument `long`, each is checked and
 * run with its own release, which shows that it was not adapted.
 */
import { fileURLToPath } from "node:url";
import { assert } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  eighthRelease,
  fifthRelease,
  firstRelease,
  fourthRelease,
  ninthRelease,
  packageOf,
  releaseMissing,
  secondRelease,
  seventhRelease,
  sixthRelease,
  tenthRelease,
  thirdRelease,
} from "../fixtures/releases/released_source.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const permissions = [
  "--allow-net=127.0.0.1,localhost",
  ...["read", "write", "env", "run", "sys"].map((name) => `--allow-${name}`),
];
const run = ["run", ...permissions];

/** Runs Deno with the package in `home`. */
async function assertRuns(home: string, ...args: string[]): Promise<void> {
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["--quiet", ...args],
    cwd: home,
  }).output();
  assert(success, new TextDecoder().decode(stderr));
}

for (
  const [release, program] of [
    [firstRelease, "first_program.ts"],
    [secondRelease, "second_program.ts"],
    [thirdRelease, "third_program.ts"],
    [fourthRelease, "fourth_program.ts"],
    [fifthRelease, "fifth_program.ts"],
    [sixthRelease, "sixth_program.ts"],
    [seventhRelease, "seventh_program.ts"],
    [eighthRelease, "eighth_program.ts"],
    [ninthRelease, "ninth_program.ts"],
    [tenthRelease, "tenth_program.ts"],
  ] as const
) {
  const path = `${root}tests/releases/${program}`;
  Deno.test(`${program} runs with this version`, () =>
    assertRuns(root, ...run, path));

  if (!Deno.args.includes("long")) continue;
  testOrSkip(
    await releaseMissing(release),
    `${program} runs with its release`,
    async () => {
      const home = await packageOf(release);
      await Deno.copyFile(path, home + program);
      // With `run --check`, a release would check the types of a Worker within the time limit of its first call.
      await assertRuns(home, "check", program);
      await assertRuns(home, ...run, program);
    },
  );
}
