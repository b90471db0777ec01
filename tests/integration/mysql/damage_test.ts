/** Random damage to a binlog, in the server's file and behind the checksum. `SEED` chooses it, and the argument `long` makes more. */
import { crc32 } from "node:zlib";
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertThrows,
} from "@std/assert";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import {
  DamagedBinlog,
  UnknownInBinlog,
} from "../../../lib/connectors/mysql/binlog/bytes.ts";
import { charsetByRule } from "../../../lib/connectors/mysql/binlog/charsets.ts";
import { BinlogDecoder } from "../../../lib/connectors/mysql/binlog/decoder.ts";
import { alterationOf } from "../../../lib/connectors/mysql/binlog/alteration.ts";
import type { Rows } from "../../../lib/connectors/mysql/binlog/rows.ts";
import { GtidSet } from "../../../lib/connectors/mysql/binlog/gtid_set.ts";
import { ChangeRecords } from "../../../lib/connectors/mysql/changes/change_records.ts";
import { streamTableOf } from "../../../lib/connectors/mysql/changes/stream_table.ts";
import { Transaction } from "../../../lib/connectors/mysql/changes/transactions.ts";
import { viewOf } from "../../../lib/core/records/byte_writer.ts";
import { stageOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { Source, testOnBoth } from "./change_source.ts";

const seed = Number(Deno.env.get("SEED") ?? 1);
const scale = Deno.args.includes("long") ? 20 : 1;

function eventsIn(file: Uint8Array): Uint8Array[] {
  const events: Uint8Array[] = [];
  for (let at = 4; at < file.length;) {
    events.push(file.slice(at, at += viewOf(file).getUint32(at + 9, true)));
  }
  // The server clears the flag of an open file before it sends the first event.
  events[0]![17]! &= ~1;
  return events;
}

/** Throws a SyntaxError if a record is no JSON. */
function parseRecords(rows: Rows): void {
  const { columns } = rows.table, none = GtidSet.parse("");
  const table = streamTableOf(
    rows.table,
    (id) => charsetByRule({ 54: "utf16", 63: "binary" }[id ?? 63] ?? "utf8")!,
  );
  const records = new ChangeRecords(stageOf());
  const open = new Transaction("", 0, 0, {
    done: none,
    from: none,
    server: 1,
    number: 1,
  });
  const before = new Int32Array(2 * columns.length), after = before.slice();
  while (rows.next(before, after)) {
    if (!rows.isWhole) continue;
    records.row(open, table, rows, before, after);
    JSON.parse(textOf(records.take()!.batch.payload.written));
  }
}

function decode(events: readonly Uint8Array[], isMariaDb: boolean): void {
  using decoder = new BinlogDecoder(isMariaDb);
  for (const bytes of events) {
    let event = decoder.decode(viewOf(bytes), 0, bytes.length);
    for (; event; event = decoder.more()) {
      if (event.kind === "rows") parseRecords(event);
      if (event.kind === "statement") alterationOf(event.words);
    }
  }
}

testOnBoth(`a damaged binlog, with seed ${seed}`, async (server, t) => {
  const isMariaDb = server.flavor === "mariadb", random = seededRandom(seed);
  const below = (end: number) => Math.floor(random() * end);
  const compress = `set ${
    isMariaDb ? "global log_bin_compress" : "binlog_transaction_compression"
  } = on`;
  const insert = (
    id: number,
  ) => `insert t values (${id}, -12.5, 1.5, 2.5, 5, '2026-01-02', '2026-01-02 03:04:05.6', '2026-01-02', '-01:02:03.4', 'b', 'a,b',
    repeat('é', 130), '😀', 'a', json_object('a', json_array(1, 1.5, 1e3, null, 'long text', date'2026-01-02'), 'b', json_object('c', 70000)))`;
  await server.query(
    `create table t (id bigint primary key, d decimal(20,4), f float, g double, b bit(60), day date, at datetime(3), ts timestamp(6) null,
    tm time(2), e enum('a','b'), s set('a','b'), v text ${
      isMariaDb ? "compressed" : ""
    }, w char(9) charset utf16, x binary(3), j json)`,
    insert(1),
  );
  const source = await Source.started(server), { cursor } = source;
  await server.query(
    "flush binary logs",
    insert(2),
    ...isMariaDb ? [] : ["set binlog_row_value_options = partial_json"],
    "update t set j = json_remove(json_set(j, '$.a[4]', 'x'), '$.b.c') where id = 2",
    "alter table t rename column x to y",
    compress,
    insert(3),
    "delete from t where id = 1",
  );
  const path = `${server.folder}/data/binlog.000002`;
  const sound = await source.read(), events = eventsIn(Deno.readFileSync(path));
  const readFrom = (cursor: string | undefined) =>
    Object.assign(source, { cursor }).read();
  /** A second call mends the byte. */
  const flip = (at: number, bits: number) => {
    using file = Deno.openSync(path, { read: true, write: true });
    const byte = new Uint8Array(1);
    file.seekSync(at, Deno.SeekMode.Start);
    file.readSync(byte);
    file.seekSync(at, Deno.SeekMode.Start);
    file.writeSync(Uint8Array.of(byte[0]! ^ bits));
  };
  const damaged = (keepsSum: boolean): Uint8Array[] => {
    const n = 1 + below(events.length - 1),
      bytes = events[n]!.slice(),
      end = bytes.length - 4;
    for (let count = keepsSum ? 1 + below(3) : 1; count > 0; count--) {
      bytes[below(bytes.length)]! ^= below(2) ? 1 << below(8) : 1 + below(255);
    }
    if (keepsSum) {
      viewOf(bytes).setUint32(end, crc32(bytes.subarray(0, end)), true);
    }
    return events.with(n, bytes);
  };

  await t.step("fails at each damaged byte of an event", () => {
    decode(events, isMariaDb);
    for (let n = 0; n < 100 * scale; n++) {
      assertThrows(() => decode(damaged(false), isMariaDb), DamagedBinlog);
    }
  });

  await t.step("gives a clear error or sound JSON behind the checksum", () => {
    let errors = 0;
    for (let n = 0; n < 500 * scale; n++) {
      try {
        decode(damaged(true), isMariaDb);
      } catch (error) {
        if (
          !(error instanceof DamagedBinlog || error instanceof UnknownInBinlog)
        ) throw error;
        errors++;
      }
    }
    assert(errors > 100 * scale, `${errors} errors`);
  });

  await t.step(
    "gives all rows or a clear error if the server's file is damaged",
    async () => {
      const startOf = (n: number) =>
        events.slice(0, n).reduce((sum, it) => sum + it.length, 4);
      const begin = startOf(
        events.findIndex((it) => [33, 162].includes(it[4]!)),
      );
      const flips = [
        // The file denies its checksums, and the third transaction gets the number of the first.
        [startOf(1) - 5, 1],
        [begin + (isMariaDb ? 19 : 36), 2],
        // The server itself reads the headers.
        ...Array.from(
          { length: 10 * scale },
          (_, n) => [
            n % 2
              ? startOf(below(events.length)) + below(19)
              : below(startOf(events.length)),
            1 << below(8),
          ],
        ),
      ] as [number, number][];
      for (const [at, bits] of flips) {
        flip(at, bits);
        const error = await readFrom(cursor).then(() => undefined, String),
          { payloads } = source;
        const place = `bits ${bits} at ${at}: ${error}`;
        flip(at, bits);
        if (error) assertMatch(error, /Cannot read the binlog/, place);
        assertEquals(
          payloads,
          sound.filter((it) => !error || payloads.includes(it)),
          place,
        );
      }
    },
  );

  await t.step({
    name: "checks a large compressed transaction before it sends a row of it",
    ignore: isMariaDb,
    async fn() {
      await source.after("create table big (id int primary key, v blob)");
      const { cursor } = source, count = 18_000;
      await server.query(
        compress,
        `set cte_max_recursion_depth = ${count}`,
        `insert big with recursive n (id) as (select 1 union all select id + 1 from n where id < ${count}) select id, random_bytes(1024) from n`,
      );
      const sums = (await source.read()).map((it) =>
        crc32(JSON.parse(it).after.v.slice(2))
      );
      assertEquals(
        `${sums.reduce((a, b) => a + b)}`,
        await server.value("select sum(crc32(lower(hex(v)))) from big"),
      );
      await using proxy = new TcpProxy(server.port);
      source.options = {
        url: `${
          server.url.replace(`${server.port}`, `${proxy.port}`)
        }?ssl-mode=disabled`,
      };
      // Two connections get the transaction, and each is damaged once.
      for (const nth of [1, 2]) {
        let seen = 0;
        proxy.tamperAnswers = (bytes, at) => {
          if (1e6 - at in bytes && ++seen === nth) bytes[1e6 - at]! ^= 1;
        };
        await assertRejects(
          () => readFrom(cursor),
          Error,
          "compressed transaction has the wrong checksum",
        );
        assertEquals(source.payloads, []);
      }
      source.options = {};
    },
  });

  await t.step(
    "reads on if the file is purged, also without checksums",
    async () => {
      await server.purge();
      source.cursor = cursor;
      const changes = await source.after(
        "set global binlog_checksum = none",
        "create table u (id int)",
        "insert u values (1)",
      );
      assertEquals(changes, ["insert 1"]);
      source.assertGap(/^Binlog was purged/);
    },
  );
});
