/**
 * Goal: conditions give the values and bounds of the last release, except as `isIntended` says. This also guards the
 * private members of the CEL library.
 */
import { assert, assertEquals } from "@std/assert";
import * as expressions from "../../lib/records/pipeline/expression.ts";
import { environment } from "../../lib/records/pipeline/expression_environment.ts";
import { childrenOf } from "../../lib/records/pipeline/expression_tree.ts";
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

/** Gives the outcome of an expression for the reader's record. */
type Read = (expression, record, version: typeof current) => string;

const readReleased: Read = (expression, record, { failureText }) => {
  record.failure = record.undecided = record.emptyAsZero = undefined;
  const value = expression.test(record);
  const failure = record.undecided ?? record.failure;
  if (value === undefined) return `fails: ${failureText(failure)}`;
  return failure || record.emptyAsZero
    ? `${value}, with a warning`
    : `${value}`;
};

const readCurrent: Read = (expression, record, { failureText }) => {
  const value = expression.test(record) ?? "missing";
  return typeof value === "object"
    ? `fails: ${failureText(value)}`
    : `${value}`;
};

/** All expressions share one reader, as the edges of a stage do. */
function outcomes(
  version: typeof current,
  read: Read,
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
      outcome: (result.kind === "refused"
        ? `refused: ${result.reason}`
        : read(result.expression, reader.expressionRecord, version))
        .replaceAll("google.protobuf.", ""),
    }));
  }).flat();
}

const newFailure =
  /a number, not a boolean|a boolean, not a number|not a time.*order of texts/;

/** True if a part has such a failure. The message of the whole can be that of another part. */
function hasNewFailure(source: string, batch: Uint8Array, record: number) {
  const nodes = [environment.parse(source).ast];
  for (const node of nodes) nodes.push(...childrenOf(node));
  const parts = nodes.map(({ start, end }) => source.slice(start, end));
  return outcomes(current, readCurrent, parts, batch)
    .some((each) => each.record === record && newFailure.test(each.outcome));
}

function isIntended(source: string, old: string, now: string): boolean {
  const fails = now.startsWith("fails");
  // The release compared a number with a boolean, and two times as texts, without a warning.
  if (newFailure.test(now)) return true;
  // A missing field no longer ends these calls.
  const goesOn = /\b(has|filter|exists_one|map)\(/.test(source);
  if (goesOn && /No such key|null/.test(old)) return true;
  // A text as another value, and an empty text as 0, fail if they decide.
  if (old.endsWith("warning")) return fails || old.startsWith(now);
  if (!old.startsWith("fails")) return false;
  // Of several errors, the release reports any. Now a failure counts before a missing field.
  const hasSeveral = /&&|\|\||\.(all|exists)\(/.test(source);
  const reason = old.split(" failed: ")[1]!;
  if (now === "missing") {
    return /No such key|null|neither true/.test(reason) ||
      // The release also names a text that has not decided.
      /is text|not text/.test(reason);
  }
  // A time as a key is now written in RFC 3339.
  if (/No such key: 1970/.test(now)) {
    return /No such key: \w+ \w+ /.test(reason);
  }
  const isReworded =
    /not JSON|not an object|lacks the key|neither true|is text|not text|is empty/;
  return fails && (hasSeveral || isReworded.test(now) ||
    /is text|not text/.test(reason) ||
    // The release adds a hint if a list or a map has a null.
    old.startsWith(now));
}

/** Returns the outcomes of this version. */
async function compare(
  sources: readonly string[],
  records: readonly Fields[],
  note = "",
): Promise<string> {
  const { bytes } = viewOf(records);
  const expected = outcomes(await released(), readReleased, sources, bytes);
  const found = outcomes(current, readCurrent, sources, bytes);
  for (const [at, { source, record, outcome: old }] of expected.entries()) {
    const now = found[at]!.outcome;
    if (isIntended(source, old, now)) continue;
    if (now.startsWith("fails") && hasNewFailure(source, bytes, record)) {
      continue;
    }
    assertEquals(now, old, `${source} on record ${record} ${note}`);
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
  "two comparisons that the release got wrong now fail",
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
