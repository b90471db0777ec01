/**
 * Goal: programs that were written for a release still run. Method: one program for each release, with this
 * version of the library. `deno task static` checks their types. With the argument `long`, each is checked and
 * run with its own release, which shows that it was not adapted.
 */
import { fileURLToPath } from "node:url";
import { assert } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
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
    ["65e7f5e", "first_program.ts"],
    ["25c9b68", "second_program.ts"],
    ["d4ace07", "third_program.ts"],
    ["ad00571", "fourth_program.ts"],
    ["7948727", "fifth_program.ts"],
    ["4a8bf918", "sixth_program.ts"],
    ["a257a774", "seventh_program.ts"],
    ["e73374b7", "eighth_program.ts"],
    ["dbc4ea43", "ninth_program.ts"],
    ["39ed5f10", "tenth_program.ts"],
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
