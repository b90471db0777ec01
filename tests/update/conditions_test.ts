/** Goal: conditions give the values, errors, counts of failures and bounds of the last release. */
import { assert, assertEquals } from "@std/assert";
import * as expressions from "../../lib/records/pipeline/expression.ts";
import * as readers from "../../lib/records/pipeline/record_reader.ts";
import * as views from "../../proto/record_view.ts";
import { viewOf } from "../fixtures/flow/pipelines.ts";
import {
  randomCondition,
  randomConditionRecord,
} from "../fixtures/flow/random_conditions.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { testSeeds } from "../fixtures/test_seed.ts";
import type { Fields } from "../fixtures/wire/record_messages.ts";

const current = { ...expressions, ...readers, ...views };
const missing = await releaseMissing(lastRelease);

async function released(): Promise<typeof current> {
  const folder = await packageOf(lastRelease);
  return {
    ...await import(`${folder}lib/records/pipeline/expression.ts`),
    ...await import(`${folder}lib/records/pipeline/record_reader.ts`),
    ...await import(`${folder}proto/record_view.ts`),
  };
}

/** All expressions share one reader, as the edges of a stage do. */
function outcomes(
  version: typeof current,
  sources: readonly string[],
  batch: Uint8Array,
): string[] {
  const results = sources.map(version.compileExpression);
  const lines = results.flatMap((each) => "reason" in each ? each.reason : []);
  const reader = new version.RecordReader(["a", "c"]);
  const record = reader.expressionRecord;
  reader.open(new version.RecordView().reset(batch).addBatch());
  for (let i = 0; i < reader.view.count; i++) {
    reader.seek(i);
    for (const [at, result] of results.entries()) {
      if (result.kind === "refused") continue;
      record.failure = record.mismatch = record.undecided = undefined;
      const value = result.expression.test(record);
      const reasons = [record.failure, record.mismatch, record.undecided]
        .map((failure) => failure && version.failureText(failure));
      record.readsValues = true;
      const byValues = record.mismatch && result.expression.test(record);
      record.readsValues = false;
      const facts = [byValues, reader.failures, record.excess, ...reasons];
      lines.push(`${sources[at]} on record ${i} is ${value}: ${facts}`);
    }
  }
  return lines;
}

/** Returns the outcomes, which both versions have. */
async function compare(
  sources: readonly string[],
  records: readonly Fields[],
  note?: string,
): Promise<string> {
  const { bytes } = viewOf(records);
  const expected = outcomes(await released(), sources, bytes);
  const found = outcomes(current, sources, bytes);
  for (const [at, line] of expected.entries()) {
    assertEquals(found[at], line, note);
  }
  assertEquals(found.length, expected.length, note);
  return found.join("\n");
}

function recordsOf(payloads: readonly string[]): Fields[] {
  return payloads.map((text) => ({ payload: new TextEncoder().encode(text) }));
}

testOrSkip(missing, "random conditions end as in the release", async () => {
  const unseen = new Set([
    "is true",
    "is false",
    "No such key",
    "out of bounds",
    "is text, not",
    "requires bool",
    "more than 1000 values",
  ]);
  for (const seed of testSeeds(250)) {
    const random = seededRandom(seed);
    const text = await compare(
      Array.from({ length: 4 }, () => randomCondition(random)),
      Array.from({ length: 16 }, () => randomConditionRecord(random)),
      `SEED=${seed}`,
    );
    for (const words of unseen) if (text.includes(words)) unseen.delete(words);
  }
  assertEquals([...unseen], []);
});

testOrSkip(missing, "conditions have the bounds of the release", async () => {
  const lists = [999, 1_000, 1_001, 20_000, 20_001, 1_000_000, 1_000_001]
    .map((values) => `[0${",0".repeat(values - 2)}]`);
  const text = await compare([
    "record.json[0] == 0",
    "[0].all(x, record.json[x] == 0)",
    "[0].all(x, [0].all(y, record.json[y] == 0))",
    "record.json[0] == 1 || record.metadata.a == 'a'",
    "record.metadata.a == record.json[0]",
  ], recordsOf(lists));
  for (const bound of [1_000, 20_000, 1_000_000]) {
    assert(text.includes(`more than ${bound} values`));
  }
});

testOrSkip(
  missing,
  "conditions read one layout as in the release",
  async () => {
    const payloads = Array.from({ length: 300 }, (_, n) => {
      const name = n % 7 === 6 ? "c" : "b", last = n % 11 === 0 ? "01" : n % 3;
      return `{"id":${n ** 3},"a":{"${name}":${n % 2}},"z":[{"b":${last}}]}`;
    });
    await compare([
      "record.json.id % 5 == 0 || record.json.a.b == 1",
      "record.json.z[0].b == 2",
    ], recordsOf([...payloads, ""]));
  },
);
