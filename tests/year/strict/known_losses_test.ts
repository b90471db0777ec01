/**
 * One season whose lines each lead to a place where a rule against repeats can skip a wanted record.
 * Titles after `--` play only those lines.
 */
import { configureLog } from "@conveyor/grpc";
import { assertEquals } from "@std/assert";
import type { Features, LinePlan, LineStep } from "./plan.ts";
import { describe } from "./report.ts";
import { playSeason } from "./season.ts";

interface Line extends Partial<Features> {
  /** The steps before and after the clean restart. A restore follows them. */
  readonly before?: readonly LineStep[];
  readonly after?: readonly LineStep[];
}

const usual: Features = { source: "file", ways: [], sinks: 2, trouble: "down" };

const lines: Readonly<Record<string, Line>> = {
  "a sink has one part of a record": { ways: ["split"], trouble: "blocked" },
  "the parts come in another order": { ways: ["vary"], trouble: "blocked" },
  "an edit sorts the parts otherwise": {
    ways: ["sort"],
    trouble: "blocked",
    before: ["edit-transform"],
  },
  "orders have many parts": { ways: ["split"], before: ["long-orders"] },
  "a lookup misses, and later hits": { ways: ["lookup", "replace"] },
  "a filter is mended": {
    ways: ["condition", "replace"],
    before: ["mend-filter"],
  },
  // After the first reset, the first record waits. So the trail of the stop begins where the second reset does.
  "a reset follows a clean stop": {
    before: ["reset", "pause"],
    after: ["reset", "resume"],
  },
  "a rewind meets its first copies in dedupe, and a stop follows": {
    source: "calls",
    ways: ["dedupe", "buffer"],
    before: ["reset"],
  },
  "a restore takes a source service back": { source: "pulled" },
  "a poll is reset before dedupe": {
    source: "polled",
    ways: ["dedupe"],
    trouble: "quick",
    before: ["reset"],
  },
  "a producer sends its keys again": {
    source: "calls",
    before: ["amend", "resend"],
    after: ["import-again"],
  },
  "a webhook comes again": {
    source: "webhook",
    before: ["amend", "resend"],
    after: ["import-again"],
  },
  "an import runs again behind a buffer": {
    source: "keyed",
    ways: ["buffer"],
    before: ["import-again"],
  },
  "a job counts from 1 behind a buffer": {
    source: "numbers",
    ways: ["buffer"],
    before: ["resend"],
  },
};

function planOf({ before = [], after = [], ...features }: Line): LinePlan {
  const steps = [...before, "restart", ...after, "restore"] as const;
  return { ...usual, ...features, steps };
}

Deno.test("no rule against repeats skips a wanted record", async () => {
  // The producers log each of their retries.
  configureLog({ write() {} });
  const place = "one router";
  const named = Deno.args.filter((it) => it in lines);
  const titles = named.length > 0 ? named : Object.keys(lines);
  const { failures } = await playSeason(
    { place, lines: titles.map((title) => planOf(lines[title]!)) },
    { checksLabels: false },
  );
  const texts = failures.map((it) =>
    `${titles[Number(it.name.slice("line".length))]}, ${describe(place, it)}`
  );
  assertEquals(failures.length, 0, `\n${texts.join("\n")}`);
});
