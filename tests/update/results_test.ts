/**
 * Goal: a pipeline gives the results that it gave with the last release, unless those were wrong.
 * Method: both versions run the same cases, and the targets are read after each run. Then the sources migrate, and each
 * command runs again. The argument `long` also gives the first night to release ad00571,
 * to show that the comparison finds what the fifth has changed. The arguments `sixth` to `ninth`
 * compare with that release in place of the last.
 */
import { fileURLToPath } from "node:url";
import { assert, assertEquals } from "@std/assert";
import { filesAt, readSource } from "../../lib/pack/package_files.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../connectors/servers/postgres.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastLevel,
  lastRelease,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { allowed } from "./results/allowed.ts";
import { cases } from "./results/cases.ts";
import {
  type Allowance,
  differing,
  faultsOf,
  type Results,
} from "./results/differences.ts";
import { keptResultsOf } from "./results/kept_results.ts";
import { resultsOf } from "./results/results.ts";
import { bothNights, firstNight } from "./results/steps.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const manual = filesAt("docs").filter((path) => path.endsWith(".md"))
  .map(readSource).join("\n");
const compared = [
  { name: "sixth", release: "4a8bf918", level: 6 },
  { name: "seventh", release: "a257a774", level: 7 },
  { name: "eighth", release: "e73374b7", level: 8 },
  { name: "ninth", release: "dbc4ea43", level: 9 },
].find(({ name }) => Deno.args.includes(name)) ??
  { release: lastRelease, level: lastLevel };
const missing = postgresMissing ?? await releaseMissing(compared.release);

/** The results of the releases in the cases of a level, and last those of this version. */
async function run(
  level: number,
  stepsOf: typeof firstNight,
  ...releases: string[]
): Promise<Results[]> {
  await using server = await PostgresServer.start();
  const known = cases.filter(({ since = 4 }) => since <= level).map(stepsOf);
  return await Promise.all([
    ...releases.map((release) => keptResultsOf(release, known, server)),
    resultsOf(root, known, server),
  ]);
}

function assertCorrected(release: string, old: Results, own: Results): void {
  const faults = faultsOf(
    old,
    own,
    allowed.filter((it) => it.release === release),
    manual,
  );
  assert(
    faults.length === 0,
    `${
      faults.join("\n")
    }\nMend the change. Only if the old result was wrong, say why in tests/update/results/allowed.ts, and state the new rule in the manual`,
  );
}

testOrSkip(
  missing,
  `each result that differs from ${compared.release} corrects a wrong one`,
  async () => {
    const [old, own] = await run(compared.level, bothNights, compared.release);
    assertCorrected(compared.release, old!, own!);
  },
);

if (Deno.args.includes("long")) {
  testOrSkip(
    missing,
    `the comparison finds what 7948727 has changed`,
    async () => {
      const [fourth, fifth, own] = await run(
        4,
        firstNight,
        "ad00571",
        "7948727",
      );
      assertEquals(
        new Set(
          differing(fourth!, fifth!).map((name) => name.replace(/ \d+:.*/, "")),
        ),
        new Set([
          "prices",
          "digits",
          "refunds",
          "stray comma",
          "merged years",
          "register",
        ]),
      );
      assertCorrected("ad00571", fourth!, own!);
      assertCorrected("7948727", fifth!, own!);
    },
  );
}

Deno.test("an allowance needs its difference, its new result, its reason and its note", () => {
  const old = new Map([["a", "1"], ["b", "1"]]), own = new Map([["a", "2"]]);
  const notes = "Here it\nis 2.";
  const faults = (change: Partial<Allowance>) =>
    faultsOf(old, own, [{
      release: "new",
      note: "it is 2",
      wasWrong: "The source has 2.",
      now: { a: "2", b: null },
      ...change,
    }], notes)
      .map((fault) => fault.split("\n")[0]);
  assertEquals(faults({}), []);
  assertEquals(faults({ now: { a: "3", c: "1" } }), [
    'No reason allows "a": "2"',
    'No reason allows "b": null',
    '"c" is allowed to differ, but does not',
  ]);
  for (const wasWrong of [" ", "it is 2"]) {
    assertEquals(faults({ wasWrong }), [
      '"it is 2" needs the reason why the old result was wrong',
    ]);
  }
  assertEquals(faults({ note: "Other words" }), [
    'The manual lacks "Other words"',
  ]);
});
