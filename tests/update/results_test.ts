/**
 * Goal: a pipeline gives the results that it gave with the last release, unless the changelog names the difference.
 * Method: both versions run the same cases, and the targets are read after each run. Then the sources migrate, and each
 * command runs again.
 */
import { fileURLToPath } from "node:url";
import { assert, assertEquals } from "@std/assert";
import { readSource } from "../../lib/pack/package_files.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { allowed } from "./results/allowed.ts";
import { cases } from "./results/cases.ts";
import { type Allowance, faultsOf } from "./results/differences.ts";
import { keptResultsOf } from "./results/kept_results.ts";
import { resultsOf } from "./results/results.ts";
import { bothNights } from "./results/steps.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const missing = postgresMissing ?? await releaseMissing(lastRelease);

/** The entry of this version, which is the first. */
const changes = readSource("CHANGELOG.md").split(/^## /m)[1]!;

testOrSkip(
  missing,
  `the changelog names each result that differs from ${lastRelease}`,
  async () => {
    await using server = await PostgresServer.start();
    const steps = cases.map(bothNights);
    const [old, own] = await Promise.all([
      keptResultsOf(lastRelease, steps, server),
      resultsOf(root, steps, server),
    ]);
    const faults = faultsOf(old, own, allowed, changes);
    assert(
      faults.length === 0,
      `${
        faults.join("\n")
      }\nMend the change. If users gain by it, name it in CHANGELOG.md and in tests/update/results/allowed.ts`,
    );
  },
);

Deno.test("an allowance needs its difference, its new result and its words in the changelog", () => {
  const old = new Map([["a", "1"], ["b", "1"]]), own = new Map([["a", "2"]]);
  const notes = "Here it\nis 2.";
  const faults = (change: Partial<Allowance>) =>
    faultsOf(old, own, [{
      note: "it is 2",
      now: { a: "2", b: null },
      ...change,
    }], notes)
      .map((fault) => fault.split("\n")[0]);
  assertEquals(faults({}), []);
  assertEquals(faults({ now: { a: "3", c: "1" } }), [
    'No entry allows "a": "2"',
    'No entry allows "b": null',
    '"c" is allowed to differ, but does not',
  ]);
  assertEquals(faults({ note: "Other words" }), [
    'The changelog lacks "Other words"',
  ]);
});
