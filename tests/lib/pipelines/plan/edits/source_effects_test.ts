import { assertEquals, assertMatch } from "@std/assert";
import { by, changes, edit, file } from "../../../../fixtures/flow/edits.ts";
import { postgres } from "../../../../fixtures/flow/plans.ts";

const kafka = (options: string) => by("kafka", `brokers: ["k:1"], ${options}`);
const topic = kafka("topic: a");
const query = postgres('query: "select * from a", cursor: n, key: [n]');
const redis = by("redis", 'url: "redis://u:one@r", stream: a');
const nats = by("nats", 'servers: ["n:1"], stream: a, subject: s.a');
const s3 = by("s3", "bucket: lake, anonymous: true, prefix: a/");
const mysql = by("mysql", 'url: "mysql://u@m/shop", tables: [a, b]');
const service = 'source: { url: "http://a" }';

Deno.test("a renamed source is refused, unless it has was", () => {
  const again = [
    file,
    topic,
    query,
    redis,
    nats,
    s3,
    service,
    "connector: generate",
    postgres("tables: [a], existing_rows: true"),
    kafka("topic: a, group: g"),
  ];
  const skipping = [
    changes,
    postgres("tables: [a], slot: s"),
    mysql,
    by("file", "path: /a.log, start: end"),
  ];
  for (const source of [...again, ...skipping]) {
    assertMatch(
      edit({ in: source }, { b: source }),
      again.includes(source)
        ? /^REFUSED stages\[0\].was must be "in".* read again/m
        : /^REFUSED stages\[0\].was must be "in".* skipped$/m,
    );
    assertEquals(edit({ in: source }, { b: `${source}, was: in` }), "");
  }
});

Deno.test("a source with a new id and other data is no rename", () => {
  const others = [
    [file, file.replace("a.csv", "b.csv")],
    [query, query.replace("*", "n")],
    [topic, topic.replace("k:1", "other:1")],
  ] as const;
  for (const [old, next] of others) {
    assertMatch(edit({ in: old }, { b: next }), /^Stage "in" is removed.*GAP$/);
  }
});

const skips = /left behind.*never read \(5\) GAP/;
const options: [source: string, old: string, text: string, lines: RegExp][] = [
  [file, "a.csv", "b.csv", skips],
  [file, file, topic, skips],
  [topic, "topic: a", "topic: b", skips],
  [redis, "stream: a", "stream: b", /GAP.*consumer group .* left behind/s],
  [nats, "s.a", "s.b", skips],
  [s3, "a/", "b/", skips],
  [query, "from a", "from b", skips],
  [changes, changes, query, /GAP.*unread changes are lost when it is dropped/s],
  [kafka("topics: [a, b]"), ", b", "", /topic "b" are never read \(5\) GAP$/],
  [mysql, ", b", "", /table "b" are never read \(5\) GAP$/],
  [changes, ", b", "", /table "public.b", so .* never read$/],
  [changes, "tables", "slot: s, tables", /never read \(5\)\n.*left behind/],
  [query, "*", "n", /edit of "query", so .* is read again$/],
  [nats, "s.a", '"s.*"', /edit of "subject", so .* is read again$/],
  [topic, "k:1", "other:1", /new address.*never read.*read again$/],
  [service, "//a", "//b", /offsets reset p\/in --to earliest/],
  ["source: a", ": a", ": b", /source "a", whose offsets are left behind/],
  [topic, "topic", "group: g, topic", /"group" has no effect/],
  [
    topic,
    "topic",
    'since: "2026-01-31T08:00:00Z", topic',
    /"since" has no effect.*offsets reset p\/in --to 2026-01-31T08:00:00.000Z --yes$/,
  ],
  [file, "a.csv", "*.csv", /^$/],
  [file, "path", "follow: true, path", /^$/],
  [topic, "topic: a", "topics: [a, b]", /^$/],
  [topic, '"k:1"', '"k:1", "k:2"', /^$/],
  [redis, "one", "two", /^$/],
  [changes, "[a, b]", "[b, public.a, c]", /^$/],
];

Deno.test("an edit of a source's options has a line only if it touches data", () => {
  for (const [source, old, text, lines] of options) {
    assertMatch(edit({ in: source }, { in: source.replace(old, text) }), lines);
  }
});

Deno.test("a source that has never run loses nothing", () => {
  assertEquals(edit({ a: file }, { b: topic }), "");
  assertEquals(edit({ a: changes }, { b: changes }).match(/GAP/), null);
});

Deno.test("a source that has settled nothing can still skip data", () => {
  assertMatch(edit({ stuck: mysql }, { b: mysql }), /REFUSED/);
  assertMatch(edit({ stuck: file }, { stuck: topic }), /GAP/);
});
