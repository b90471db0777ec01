/** Goal: the stored form of totals and their ledger never changes. Never regenerate the fixture. */
import { assert, assertEquals } from "@std/assert";
import { identityKey } from "../../../../../../lib/core/flow/calls/idempotency_key.ts";
import { viewOf } from "../../../../../fixtures/flow/record_buffers.ts";
import { ByteWriter } from "../../../../../../lib/core/records/byte_writer.ts";
import { PageFinder } from "../../../../../../lib/connectors/shared/sql/aggregate/pages.ts";
import { openTotals } from "../../../../../integration/aggregate/totals_sink.ts";
import {
  type Database,
  startSqlite,
} from "../../../../../integration/replace/databases.ts";
import { recordOf } from "../../../../../fixtures/drivers/direct_stage.ts";

const fixture = new URL(
  "../../../../../fixtures/data/totals.sql",
  import.meta.url,
);

/** Each form of idempotency key, for the record with this number. */
const keyForms: readonly ((n: number) => string)[] = [
  (n) => `test/log/2049-77:0:${80 * n}:${2915731106 - n}`,
  (n) => `test/log/2049-77:0:${80 * n}:${n}/1f0c2a9be04d17`,
  (n) => `test/topic/0/orders@3:${n}`,
  (n) => `test/topic/0/orders@3:${n}~${2915731106 - n}`,
  (n) => `test/nats/orders:${n}:${1772323200000 + n}000000`,
  (n) => `test/0/file:1:${n}`,
  (n) => `other/a/b:1:${n}`,
  (n) => `order-${n}/1f0c2a9be04d17`,
  (n) => `\xff\xfe${n}`,
  (n) => `app${"\0".repeat(11)}${String.fromCharCode(n >> 8, n & 255)}lineage!`,
];

const bytesOf = (key: string) => Uint8Array.from(key, (it) => it.charCodeAt(0));

async function send(db: Database, numbers: readonly number[]): Promise<void> {
  const records = numbers.flatMap((n) =>
    keyForms.map((keyOf, form) => {
      const at = "2026-03-01T10:00:05Z", id = `${form}-${n}`;
      const event = { id, at, shop: "é", total: n / 10 };
      const record = recordOf(JSON.stringify(event), n);
      record.id!.idempotencyKey = bytesOf(keyOf(n));
      return record;
    })
  );
  const values = {
    orders: "count",
    mean: "avg(json.total)",
    top: "max(json.total)",
  };
  const ids = {
    keys: "idempotency_key",
    ids: "json.id",
    pairs: ["json.shop", "json.id"],
  };
  for (const [table, id] of Object.entries(ids)) {
    await using sink = await openTotals(db, table, { id, values });
    assertEquals(new Set(await sink.write(records)), new Set(["ok"]));
  }
}

Deno.test("a stored ledger knows its events, and its totals go on", async () => {
  await using db = await startSqlite();
  await db.run(await Deno.readTextFile(fixture));
  await send(db, [1, 2, 3, 41_207]);
  for (const table of ["keys", "ids", "pairs"]) {
    assertEquals(
      await db.rows(`select shop, orders, mean, top from ${table}`),
      [
        "é 40 1030.325 4120.7",
      ],
    );
  }
  assertEquals(await db.rows("select _conveyor_state from ids"), [
    '[[40,"41213"],[40],[40,"4120.7"],"23466067"]',
  ]);
});

Deno.test("the keys with a checksum share a page, and differ in their entries", () => {
  const finder = new PageFinder("test");
  const { ids } = viewOf(
    [1, 2].map((sequenceNumber) => ({ id: { sourceId: "a", sequenceNumber } })),
  );
  const places = [[0, 7], [0, 8], [1, 7]].map(([i, checksum]) =>
    finder.ofKey(identityKey(ids, i, 5, checksum))
  );
  assertEquals(new Set(places.map(({ page }) => page)).size, 1);
  assertEquals(places.map(({ entry }) => entry), [
    "1#00000007",
    "1#00000008",
    "2#00000007",
  ]);
});

Deno.test("the neighbours in a source share a page, and no page is large", () => {
  const seen = new Set<string>(),
    count = 5_000,
    finder = new PageFinder("test");
  for (const keyOf of keyForms) {
    const places = Array.from(
      { length: count },
      (_, n) => finder.ofKey(new ByteWriter().raw(bytesOf(keyOf(n)))),
    );
    const pages = [...Map.groupBy(places, ({ page }) => page).values()];
    assert(pages.length <= 50, keyOf(0));
    assert(pages.every(({ length }) => length <= 1_000), keyOf(0));
    for (const it of places) seen.add(`${it.entry},${it.page}`);
  }
  assertEquals(seen.size, count * keyForms.length);
});
