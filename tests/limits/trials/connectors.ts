/** The limits of sources, sinks and mirrors. */
import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { indexNaming } from "../../../lib/connectors/elasticsearch/index_names.ts";
import { elasticsearchSink } from "../../../lib/connectors/elasticsearch/definition.ts";
import { driver as elasticsearch } from "../../../lib/connectors/elasticsearch/sink.ts";
import { fileSource } from "../../../lib/connectors/file/definition.ts";
import { failOn, matchingFiles } from "../../../lib/connectors/file/listing.ts";
import {
  httpSink,
  httpSource,
} from "../../../lib/connectors/http/definition.ts";
import { Sender } from "../../../lib/connectors/http/sender.ts";
import { kafkaSource } from "../../../lib/connectors/kafka/definition.ts";
import { matchesIn } from "../../../lib/connectors/kafka/topic_lookups.ts";
import { alterationOf } from "../../../lib/connectors/mysql/binlog/alteration.ts";
import { Words } from "../../../lib/connectors/mysql/binlog/words.ts";
import { isSubject } from "../../../lib/connectors/nats/definition.ts";
import { otlpSource } from "../../../lib/connectors/otlp/definition.ts";
import { itemRecords } from "../../../lib/connectors/otlp/items.ts";
import { shortName } from "../../../lib/connectors/postgres/mirror/sql_names.ts";
import { ObjectCursor } from "../../../lib/connectors/s3/object_cursor.ts";
import { prefixNaming } from "../../../lib/connectors/s3/sink.ts";
import { DeltaLog } from "../../../lib/connectors/shared/files/delta_log.ts";
import { pathNaming } from "../../../lib/connectors/shared/files/path_names.ts";
import { RequestBodies } from "../../../lib/connectors/shared/http/request_bodies.ts";
import {
  namesFor,
  type Naming,
} from "../../../lib/connectors/shared/placeholders/record_names.ts";
import { localSchema } from "../../../lib/connectors/shared/schemas/local_schema.ts";
import { ByteWriter } from "../../../lib/core/records/byte_writer.ts";
import { decimalOf } from "../../../lib/connectors/shared/sql/aggregate/decimal.ts";
import { JsonNulls } from "../../../lib/connectors/shared/sql/json_nulls.ts";
import { RowBuffer } from "../../../lib/connectors/shared/sql/query/row_buffer.ts";
import { Transactions } from "../../../lib/connectors/mysql/changes/transactions.ts";
import { GtidSet } from "../../../lib/connectors/mysql/binlog/gtid_set.ts";
import { Unpacker } from "../../../lib/connectors/shared/buffer/unpacker.ts";
import { BatchBuilder } from "../../../lib/core/records/batch_builder.ts";
import { Lake, Leftovers } from "../../../lib/connectors/shared/files/lake.ts";
import {
  type Exclusions,
  review,
} from "../../../lib/connectors/shared/mirror/backfill/exclusions.ts";
import { History } from "../../../lib/connectors/shared/mirror/history.ts";
import { EventReader } from "../../../lib/connectors/shared/sql/aggregate/events.ts";
import { definitionOf } from "../../../lib/connectors/shared/sql/aggregate/definition.ts";
import { fieldNamed } from "../../../lib/core/records/field.ts";
import { Sample } from "../../../lib/cli/commands/peek/sample.ts";
import { tableOf } from "../../lib/connectors/postgres/backfill/marks.ts";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { driver as sqlite } from "../../../lib/connectors/sqlite/sink.ts";
import { dumpSchema } from "../../../lib/connectors/postgres/cutover/pg_dump.ts";
import { Follower } from "../../fixtures/drivers/file_follower.ts";
import { batchCodec, batchOf } from "../../fixtures/drivers/batches.ts";
import {
  openSink,
  optionsOf,
  recordOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { ManualTime } from "../../fixtures/time/manual_time.ts";
import { inputOf } from "./formats.ts";
import {
  cut,
  inFolder,
  letters,
  range,
  refused,
  served,
  type Trial,
} from "./trial.ts";

const listen = "127.0.0.1:1";
const path = `http://${listen}/rows`;
const { signal } = new AbortController();

function post(bytesMax: number, bytes: number): Promise<Uint8Array> {
  const request = new Request(path, {
    method: "POST",
    body: new Uint8Array(bytes),
  });
  return new RequestBodies(bytesMax, new ManualTime()).read(request);
}

/** An OTLP request with logs. The first one has a text of so many bytes. */
function logs(count: number, textBytes = 0): Uint8Array {
  const field = (id: number, bytes: Uint8Array) =>
    new ByteWriter().byte(id << 3 | 2).varint(bytes.length).raw(bytes).written;
  const first = field(2, field(5, field(1, Buffer.alloc(textBytes, "a"))));
  const rest = Buffer.alloc(2 * (count - 1), field(2, new Uint8Array()));
  return field(1, field(2, Buffer.concat([first, rest])));
}

function named(naming: Naming, name: string): void {
  assertEquals(
    namesFor("{{key}}", naming)(batchOf([{ key: Buffer.from(name) }]), 0),
    name,
  );
}

/** A path of so many bytes, with short names. */
function pathOf(bytes: number): string {
  return "".padEnd(bytes - 1, `${letters(96)}/`) + "a";
}

function schemaIn(files: Record<string, string>): Promise<unknown> {
  return inFolder((folder) => {
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(`${folder}/${name}`, text);
    }
    return localSchema({ file: `${folder}/a.proto` } as never, stageOf());
  });
}

/** True if a sink still knows that its first request got no answer, after so many. */
async function knowsUnanswered(count: number): Promise<boolean> {
  let isLost = true;
  const lost = new Error("No answer");
  const sender = new Sender((_body, _key, call) => {
    if (isLost) throw call.lostAnswer!(lost as never) ?? lost;
    return Promise.resolve(
      {
        status: 409,
        ok: false,
        headers: new Headers(),
        body: new Uint8Array(),
        text: "",
      } as never,
    );
  }, optionsOf(httpSink, { url: path }));
  const send = (n: number) =>
    sender.send(new Uint8Array(), [Buffer.from(`${n}`)], {} as never).catch((
      error,
    ) => error.message);
  for (const n of range(count)) await send(n);
  isLost = false;
  return (await send(0)).includes("An earlier attempt got no answer");
}

/** True if `file` makes one event of the text. */
function isOneEvent(text: string): Promise<boolean> {
  return inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/a`, `${text}\nnext\n`);
    using file = new Follower(`${folder}/a`, "", {
      multiline: { next_line: "^ " },
    });
    return (await file.read())[0] === text;
  });
}

/** True if a buffer drops a repeat of the first of so many records, which comes after this time. */
function dropsRepeat(count: number, afterMs: number): boolean {
  const unpacker = new Unpacker({ partitions: 1 } as never);
  const add = (numbers: number[], atMs: number) => {
    const records = numbers.map((n) => ({
      id: { idempotencyKey: Buffer.from(`${n}`) },
    }));
    return unpacker.addNew(
      new BatchBuilder(),
      batchCodec.encode({ batchId: `${2 ** 50}`, records }),
      0,
      atMs,
    );
  };
  add(range(count), 0);
  return add([0], afterMs).length === 0;
}

/** What an entry of `exclude_columns` remembers after it has seen each list of tables. */
function heldAfter(...looks: readonly ReturnType<typeof tableOf>[][]) {
  const options = { exclude_columns: ["*.secret"] };
  return looks.reduce(
    (before, tables) => review(before, tables, options, () => false).exclusions,
    {} as Exclusions,
  )["*.secret"]!.held;
}

export const connectorTrials: readonly Trial[] = [
  refused(
    "schemaBytesMax",
    "a file",
    (n) => schemaIn({ "a.proto": "message A {}".padEnd(n) }),
    { words: "4 MiB" },
  ),
  refused("schemaReferencesMax", "imports", (n) =>
    schemaIn({
      "a.proto": range(n).map((at) => `import "${at}.proto";\n`).join(""),
      ...Object.fromEntries(range(n).map((at) => [`${at}.proto`, ""])),
    })),
  cut(
    "totalDigitsMax",
    "the digits before the point",
    (n) => !!decimalOf("1".repeat(n)),
  ),
  cut(
    "totalDigitsMax",
    "the digits after the point",
    (n) => !!decimalOf(`0.${"1".repeat(n)}`),
  ),
  cut("objectsSkippedMax", "s3", (n) => {
    const cursor = new ObjectCursor([]);
    return range(n).every((at) =>
      cursor.skip({ key: `${at}`, etag: "e", modifiedMs: 1, size: 1 })
    );
  }),
  refused(
    "requestBytes",
    "http",
    (n) => post(optionsOf(httpSource, { listen }).max_bytes, n),
  ),
  refused(
    "requestBytesMax",
    "http",
    (n) => post(optionsOf(httpSource, { listen, max_bytes: n }).max_bytes, n),
  ),
  refused(
    "otlpRequestBytes",
    "otlp",
    (n) => post(optionsOf(otlpSource, { listen }).max_bytes, n),
  ),
  refused(
    "otlpItemsMax",
    "otlp",
    (n) => assertEquals(itemRecords("logs", logs(n)).records.length, n),
  ),
  cut("unansweredKeysMax", "http", knowsUnanswered),
  refused("kafkaPatternTopicsMax", "kafka", (n) =>
    matchesIn(
      new Map(range(n).map((at) => [`t${at}`, { isInternal: false } as never])),
      optionsOf(kafkaSource, { brokers: [listen], topics: ["t*"] }),
    )),
  refused("queryCursorValueBytesMax", "a query", (n) => {
    const rows = new RowBuffer(new Uint8Array(), false, new JsonNulls());
    rows.cursors.text(letters(n));
    rows.end();
  }),
  refused(
    "nameValueCharsMax",
    "a placeholder",
    (n) =>
      named({
        noun: "name",
        compose: (_, [value]) => value!,
        brokenRule: () => undefined,
      }, letters(n)),
  ),
  refused(
    "indexNameBytesMax",
    "elasticsearch",
    (n) => named(indexNaming, letters(n)),
  ),
  refused(
    "partitionNameBytesMax",
    "file",
    (n) => named(pathNaming, letters(n)),
  ),
  refused(
    "prefixBytesMax",
    "s3",
    (n) =>
      namesFor(`${pathOf(n - 1)}{{key}}`, prefixNaming)(
        batchOf([{ key: Buffer.from("a") }]),
        0,
      ),
  ),
  refused("documentIdBytesMax", "elasticsearch", (n) =>
    served(
      () =>
        Response.json({ errors: false, items: [{ index: { status: 201 } }] }),
      async (url) => {
        await using sink = await openSink(
          elasticsearch,
          optionsOf(elasticsearchSink, { url, index: "a", id: "json.id" }),
        );
        const [result] = await sink.write([`{"id":"${letters(n)}"}`]);
        if (result !== "ok") throw new Error(result);
      },
    )),
  cut("natsSubjectCharsMax", "nats", (n) => isSubject(letters(n))),
  cut(
    "postgresNameBytesMax",
    "a column",
    (n) => shortName(letters(n)) === letters(n),
  ),
  cut("mysqlFillCharsMax", "a default", (n) => {
    const sql = `alter table a add b varchar(999) default '${letters(n)}'`;
    return JSON.stringify(alterationOf(new Words(sql, "shop"))).includes(
      `"${letters(n)}"`,
    );
  }, { framing: 2 }),
  cut("eventLinesMax", "file", (n) => isOneEvent(`a${"\n b".repeat(n - 1)}`)),
  cut("eventBytesMax", "file", (n) => isOneEvent(`a\n ${letters(n - 3)}`)),
  cut("peekRecordsMax", "a file", (n) =>
    inFolder(async (folder) => {
      Deno.writeTextFileSync(`${folder}/a.jsonl`, "{}\n".repeat(n));
      const source = {
        name: "file",
        role: "source",
        options: JSON.stringify({ path: `${folder}/a.jsonl` }),
      } as const;
      return (await Sample.of(source, { timeoutMs: 60_000 }, () => {})).records
        .length === n;
    })),
  refused("groupCharsMax", "aggregate", (n) => {
    const definition = definitionOf(
      {
        by: new Map([["a", fieldNamed("json.a")!]]),
        values: new Map(),
      } as never,
    );
    new EventReader(
      batchOf([recordOf(`{"a":"${letters(n)}"}`, 1)]),
      definition,
      "p",
    ).read(0);
  }),
  refused("lakeTablesMax", "a folder", (n) => {
    const lake = new Lake("", {}), leftovers = new Leftovers();
    for (const at of range(n)) leftovers.add(`t${at}/_delta_log`);
    lake.adopt(leftovers);
    lake.report(leftovers);
    lake.requireRows();
  }),
  cut("mysqlHeldBytesMax", "an XA transaction", (byteLength) => {
    const source = "3e11fa47-71ca-11e1-9e33-c80aa9429562",
      done = GtidSet.parse(`${source}:1`);
    const all = new Transactions({ done, from: done, server: 1, number: 1 }, 1);
    all.begin({
      kind: "begin",
      gtid: { source, number: 2n },
      micros: 0,
      stamp: 0,
    });
    all.startXa();
    all.hold({ byteLength, copy: () => ({ byteLength }) } as never);
    all.prepareXa("x");
    return all.endXa("x")?.length === 1;
  }),
  // Keys are forgotten by generations, so a repeat can be dropped for twice as long.
  cut("bufferRepeatKeys", "a buffer", (n) => dropsRepeat(2 * n - 1, 0)),
  cut("bufferRepeatMs", "a buffer", (n) => dropsRepeat(1, 2 * n)),
  cut(
    "goneExclusionsMax",
    "a mirror",
    (n) =>
      heldAfter(range(n).map((id) => tableOf("id secret", `t${id}`, id)), [])
        .length === n,
  ),
  cut("heldPartsMax", "a mirror", (n) => {
    const table = {
      ...tableOf("id secret", "t", 0),
      tree: range(n + 1).map((id) => ({ id })),
    };
    return heldAfter([table])[0]!.parts!.length === n;
  }),
  refused("createdColumnsMax", "sqlite", (n) =>
    inFolder(async (folder) => {
      const options = { path: `${folder}/a.db`, table: "a", create: true };
      await using sink = await openSink(sqlite, optionsOf(sqliteSink, options));
      const [result] = await sink.write([
        `{${range(n).map((at) => `"f${at}":1`)}}`,
      ]);
      if (result !== "ok") throw new Error(result);
    })),
  // The source allows two rests more.
  cut("fileAwayMs", "a truncated file", (ms) =>
    inFolder(async (folder) => {
      Deno.writeTextFileSync(`${folder}/a`, "old line\n");
      using file = new Follower(`${folder}/a`);
      await file.read();
      Deno.writeTextFileSync(`${folder}/a`, "new\n");
      assertEquals(await file.read(ms + 2 * file.files.restMs), ["new"]);
      return file.gaps.length === 0;
    })),
];

export const largeConnectorTrials: readonly Trial[] = [
  refused("otlpItemBytesMax", "otlp", (n) => {
    const rest = itemRecords("logs", logs(1, 1)).records[0]!.payload!.length -
      1;
    itemRecords("logs", logs(1, n - rest));
  }),
  refused("deltaFilesMax", "a table", async (n) => {
    const text = range(n).map((at) => `{"add":{"path":"${at}.parquet"}}\n`)
      .join("");
    const file = {
      ...inputOf(Buffer.from(text)),
      name: `${"0".repeat(20)}.json`,
      modifiedMs: 1,
    };
    const log = new DeltaLog("");
    await log.refresh(() => Promise.resolve([file]));
    if (log.obstacle) throw new Error(log.obstacle);
    assert(!log.lacks(`${n - 1}.parquet`));
  }),
  // On a busy disk, so many folders take minutes.
  refused("foldersMax", "file", (n) =>
    inFolder(async (folder) => {
      for (const at of range(n - 1)) Deno.mkdirSync(`${folder}/${at}`);
      const options = optionsOf(fileSource, { path: `${folder}/**/*.csv` });
      failOn((await matchingFiles(options, stageOf())).faults);
    }, { dir: "/dev/shm" })),
  cut("mirrorMarksMax", "a mirror", async (n) => {
    const history = new History(stageOf());
    const tables = range(n).map((at) => ({ schema: "s", name: `t${at}` }));
    for (const table of tables) history.mark(table, "m");
    await history.close();
    return tables.every((table) => history.markOf(table) === "m");
  }),
  // The program on the path writes no archive, so the dump fails later if it is not too large.
  cut("cutoverDumpBytesMax", "a schema", (n) =>
    inFolder(async (folder) => {
      Deno.writeTextFileSync(
        `${folder}/pg_dump`,
        `#!/bin/sh\nexec head -c ${n} /dev/zero`,
        { mode: 0o755 },
      );
      const before = Deno.env.get("PATH")!;
      using stack = new DisposableStack();
      stack.defer(() => Deno.env.set("PATH", before));
      Deno.env.set("PATH", `${folder}:${before}`);
      const options = { url: `postgres://a@${listen}/a` };
      const { message } = await assertRejects(
        () => dumpSchema(options as never, { unreadable: [] } as never, signal),
        Error,
      );
      assertMatch(message, /it has the format|it has more than/);
      return !message.includes("it has more than");
    })),
];
