/**
 * Goal: pipelines and branches that share sources and a sink lose nothing, and no edit repeats a record.
 * Method: each seed draws graphs, outages and an operator's commands, and plays them in virtual time. A model checks
 * each write, each dead letter and each ack. At the end, the advised edits and replays must deliver every row.
 * The second test draws commands that move branches, conditions and rules between the readers of a source.
 *
 * An argument sets the number of seeds: `SEED=7 deno task test FILE -- 1` plays seed 7 alone.
 */
import { assert } from "@std/assert";
import { DrawnRun } from "../../../fixtures/flow/drawn/drawn_run.ts";
import { MovingRun } from "../../../fixtures/flow/drawn/moving_run.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

Deno.test("Flow gives each sink of drawn graphs what the model says", async () => {
  const seeds = testSeeds(Number(Deno.args[0]) || 25);
  let rows = 0;
  for (const seed of seeds) {
    const run = new DrawnRun(seed);
    await run.play().catch((cause: Error) => {
      const lines = [`SEED=${seed}: ${cause.message}`, ...run.story];
      throw new Error(lines.join("\n"), { cause });
    });
    rows += run.books.rows;
  }
  assert(rows > 10 * seeds.length, `the sinks got only ${rows} rows`);
});

Deno.test("Flow loses nothing when drawn commands move routes between readers", async () => {
  for (const seed of testSeeds(Number(Deno.args[0]) || 15)) {
    const run = new MovingRun(seed);
    await run.play().catch((cause: Error) => {
      const lines = [`SEED=${seed}: ${cause.message}`, ...run.story];
      throw new Error(lines.join("\n"), { cause });
    });
  }
});

Deno.test("Flow can delete a pipeline that holds a blocked record, while it deletes another", () =>
  new DrawnRun(38).play());
