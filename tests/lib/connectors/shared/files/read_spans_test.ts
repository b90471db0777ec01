import { assert, assertEquals } from "@std/assert";
import {
  type Entry,
  ReadSpans,
  readSpansMax,
} from "../../../../../lib/connectors/shared/files/read_spans.ts";

const entry = (n: number, ms = 10 * n): Entry => ({
  ms,
  hash: (n ** 3 * 7_919 + n) % 2 ** 48,
});
const entries = (count: number, ms?: number): Entry[] =>
  Array.from({ length: count }, (_, n) => entry(n + 1, ms));

function spansOf(read: readonly Entry[]): ReadSpans {
  const spans = new ReadSpans("");
  for (const each of read) spans.add(each);
  return spans;
}

function list(spans: ReadSpans, listed: readonly Entry[]) {
  for (const each of listed) spans.see(each);
  const { repeated, unproven } = spans.endListing();
  return {
    unread: listed.filter((each) => !spans.has(each)),
    repeated,
    unproven,
  };
}

const sure = (unread: Entry[]) => ({ unread, repeated: 0, unproven: 0 });
const restarted = ({ text }: ReadSpans) => new ReadSpans(text);

Deno.test("ReadSpans stays small, and finds new entries of any time after a restart", () => {
  const read = entries(10_000), spans = spansOf(read);
  assert(spans.text.split(";").length <= readSpansMax + 1);
  const late = [
    entry(20_001, -5),
    entry(20_002, 1),
    entry(20_003, 55),
    entry(20_004, 50_005),
  ];
  assertEquals(list(restarted(spans), [...read, ...late]), sure(late));
});

Deno.test("ReadSpans is exact while it runs, whatever is deleted and added", () => {
  const read = entries(100), spans = spansOf(read);
  const late = [entry(201, 55), entry(202, 55)],
    listed = [...read.slice(3), ...late];
  assertEquals(list(new ReadSpans(spans.text, spans), listed), sure(late));
  assertEquals(list(spans, listed), sure(late));
  assertEquals(list(restarted(spans), read.slice(3)), sure([]));
});

Deno.test("ReadSpans continues among entries of one time", () => {
  const all = entries(100, 7);
  assertEquals(
    list(restarted(spansOf(all.slice(0, 60))), all),
    sure(all.slice(60)),
  );
});

Deno.test("ReadSpans repeats a span with new entries, and doubts one with fewer", () => {
  const read = entries(32), spans = spansOf(read);
  const late = [entry(201, 55), entry(202, 55)];
  assertEquals(list(restarted(spans), [...read, ...late]), {
    unread: [...read.slice(0, 16), ...late],
    repeated: 18,
    unproven: 0,
  });
  assertEquals(list(restarted(spans), read.slice(16)), sure([]));
  assertEquals(list(restarted(spans), read.toSpliced(1, 3)).unproven, 13);
  assertEquals(list(restarted(spans), read.toSpliced(16, 3)).unproven, 13);
});

Deno.test("ReadSpans has no warning if only the oldest entries have expired", () => {
  const read = entries(64), spans = spansOf(read);
  for (const gone of [3, 20]) {
    assertEquals(list(restarted(spans), read.slice(gone)), sure([]));
  }
});
