/** Goal: conditions give the values and bounds of the last release. This also guards the private members of the CEL library. */
import { assert, assertEquals } from "@std/assert";
import * as expressions from "../../lib/core/topology/expressions/expression.ts";
import * as readers from "../../lib/core/topology/record_reader.ts";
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
    ...await import(`${folder}lib/core/topology/expressions/expression.ts`),
    ...await import(`${folder}lib/core/topology/record_reader.ts`),
    ...await import(`${folder}proto/record_view.ts`),
  };
}

/** Gives the outcome of an expression for the reader's record. */
function outcomeOf(
  expression,
  record,
  { failureText }: typeof current,
): string {
  const value = expression.test(record) ?? "missing";
  return typeof value === "object"
    ? `fails: ${failureText(value)}`
    : `${value}`;
}

/** All expressions share one reader, as the edges of a stage do. */
function outcomes(
  version: typeof current,
  sources: readonly string[],
  batch: Uint8Array,
): { source: string; record: number; outcome: string }[] {
  const results = sources.map(version.compileExpression);
  const reader = new version.RecordReader(["a", "c"]);
  reader.open(new version.RecordView().reset(batch).addBatch());
  return Array.from({ length: reader.view.count }, (_, record) => {
    reader.seek(record);
    return results.map((result, at) => ({
      source: sources[at]!,
      record,
      outcome:
        (result.kind === "refused"
          ? `refused: ${result.reason}`
          : outcomeOf(result.expression, reader.expressionRecord, version))
          .replaceAll("google.protobuf.", ""),
    }));
  }).flat();
}

/** Returns the outcomes of this version. */
async function compare(
  sources: readonly string[],
  records: readonly Fields[],
  note = "",
): Promise<string> {
  const { bytes } = viewOf(records);
  const expected = outcomes(await released(), sources, bytes);
  const found = outcomes(current, sources, bytes);
  for (const [at, { source, record, outcome: old }] of expected.entries()) {
    assertEquals(
      found[at]!.outcome,
      old,
      `${source} on record ${record} ${note}`,
    );
  }
  return found.map(({ outcome }) => `is ${outcome}`).join("\n");
}

function recordsOf(payloads: readonly string[]): Fields[] {
  return payloads.map((text) => ({ payload: new TextEncoder().encode(text) }));
}

testOrSkip(missing, "random conditions end as in the release", async () => {
  const unseen = new Set([
    "is true",
    "is false",
    "is missing",
    "not JSON",
    "not an object",
    "out of bounds",
    "is text, not",
    "neither true nor false",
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

testOrSkip(
  missing,
  "two times as texts, and a number beside a boolean, fail as in the release",
  async () => {
    const text = await compare(
      ["record.json.t > record.json.u", "record.json.flag == true"],
      recordsOf([
        '{"t":"2026-06-01T08:00:00+02:00","u":"2026-06-01T07:00:00Z","flag":1}',
      ]),
    );
    assertEquals(text.match(/not a \w+/g), ["not a time", "not a boolean"]);
  },
);
