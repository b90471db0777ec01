/** Goal: a stream gives the rows of the same file, or an error. Method: the driver, on a server that sends any bytes. */
import { Buffer } from "node:buffer";
import * as zlib from "node:zlib";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { fileSource } from "../../../../lib/builtin/file/definition.ts";
import { download } from "../../../../lib/builtin/file/download.ts";
import { driver } from "../../../../lib/builtin/file/source.ts";
import type { Reader } from "../../../../lib/connector/contract.ts";
import { recordsOf } from "../../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../../fixtures/drivers/open_reader.ts";
import { parquetOf } from "../../../fixtures/formats/parquet_bytes.ts";
import { rowsXml, workbookOf, zipOf } from "../../../fixtures/formats/zips.ts";
import {
  type Download,
  DownloadServer,
} from "../../../fixtures/mocks/download_server.ts";

const csv = "id,name\n1,Ann\n2,Bo";
const rows = ['{"id":1,"name":"Ann"}', '{"id":2,"name":"Bo"}'];
const { gzipSync: gzip } = zlib;

function runOf(id = "run", texts = new Map<string, string>()) {
  const memory = {
    load: (name: string) => Promise.resolve(texts.get(name)),
    save: (name: string, text: string) =>
      Promise.resolve(void texts.set(name, text)),
  };
  const run = { id, outputClosed: () => Promise.resolve() };
  return { ...stageOf(), memory, run };
}

function readerAt(path: string, more: object = {}, stage = runOf()) {
  const options = optionsOf(fileSource, { path, types: "infer", ...more });
  return openReader(driver, options, stage);
}

async function allOf(opening: Reader | Promise<Reader>) {
  const { signal } = new AbortController();
  const events = (await opening)
    .read({ partition: 0, cursor: undefined, until: "now", signal });
  return (await Array.fromAsync(events, recordsOf)).flat();
}

async function rowsAt(...given: Parameters<typeof readerAt>) {
  const records = await allOf(readerAt(...given));
  return records.map(({ payload, metadata }) =>
    metadata?.error ?? textOf(payload)
  );
}

function encoded(coding: string, body: Uint8Array): Download {
  return { headers: { "content-encoding": coding }, body };
}

Deno.test("a download without a name gives the same rows in each format and compression", async () => {
  await using server = new DownloadServer();
  const sheet = rowsXml(["id", "name"], [1, "Ann"], [2, "Bo"]);
  const members = [csv.slice(0, 14), csv.slice(14)].map((it) => gzip(it));
  const downloads: Record<string, Download> = {
    csv: { body: csv },
    tsv: { body: csv.replaceAll(",", "\t") },
    jsonl: { body: rows.join("\n") },
    json: { body: `[${rows}]` },
    gz: { body: gzip(csv) },
    zst: { body: zlib.zstdCompressSync(rows.join("\n")) },
    zip: { body: zipOf({ "a.csv": csv }) },
    xlsx: { body: workbookOf({ People: sheet }) },
    parquet: encoded("gzip", gzip(await parquetOf(rows))),
    twice: encoded("gzip", gzip(gzip(csv))),
    members: encoded("gzip", Buffer.concat(members)),
    br: encoded("br", zlib.brotliCompressSync(csv)),
    deflate: encoded("deflate", zlib.deflateSync(csv)),
  };
  for (const [kind, each] of Object.entries(downloads)) {
    server.files["/get"] = each;
    assertEquals(await rowsAt(server.url("/get")), rows, kind);
  }
});

Deno.test("a stream has unreadable lines, events and the name of an attachment", async () => {
  await using server = new DownloadServer();
  const headers = { "content-disposition": 'attachment; filename="a.jsonl"' };
  server.files["/get"] = { headers, body: `oh, no\n${rows[0]}\n` };
  const [fault, row] = await rowsAt(server.url("/get?sig=secret"));
  assertMatch(fault!, /^Cannot read "http:[\d/.:]+get": line 1/);
  assertEquals(row, rows[0]);
  server.files["/get"] = { body: "a\n b\nc" };
  const multiline = { next_line: "^ " };
  assertEquals(await rowsAt(server.url("/get"), { multiline }), ["a\n b", "c"]);
});

Deno.test("a download that fails says why, without its password or its query, and is not tried again", async () => {
  await using server = new DownloadServer();
  const chunked = { "transfer-encoding": "chunked" };
  const moved = (location: string) => ({ status: 302, headers: { location } });
  const closed = new DownloadServer(), nowhere = closed.url("/?sig=secret");
  await closed[Symbol.asyncDispose]();
  const failures: [RegExp, Download][] = [
    [/was cut/, { headers: { "content-length": 99 }, body: csv }],
    [/was cut/, { headers: chunked, body: "4\r\nid\n1\r\n" }],
    [/gzip data is damaged/, encoded("gzip", gzip(csv).subarray(0, -4))],
    [/was cut/, encoded("br", zlib.brotliCompressSync(csv).subarray(0, -4))],
    [/Parquet footer/, { body: (await parquetOf(rows)).subarray(0, -9) }],
    [/404 Not Found/, { status: 404 }],
    [/206 Partial/, { status: 206, body: csv }],
    [/401 Unauthorized. Check the user/, { status: 401 }],
    [/web page/, { body: "<!doctype html>\n<form>" }],
    [/gone" answered 404/, moved("/gone?sig=secret")],
    [/more than 20 times/, moved("/a.csv")],
    [/redirects to ftp:/, moved("ftp://127.0.0.1/a.csv")],
    [/no connection to .*refused/, moved(nowhere)],
  ];
  for (const [reason, each] of failures) {
    server.files["/a.csv"] = each;
    const reader = await readerAt(server.url("/a.csv?sig=secret", "u:secret@"));
    const error = await assertRejects(() => allOf(reader), ConveyorError);
    assertMatch(error.message, reason);
    assertEquals(error.code, Code.FailedPrecondition);
    assert(!error.message.includes("secret"), error.message);
    server.files["/a.csv"] = { body: csv };
    await assertRejects(() => allOf(reader), Error, error.message);
  }
  await assertRejects(
    () => rowsAt("http://u:sec/ret@127.0.0.1/"),
    Error,
    'Cannot read "http://…": it is no valid URL',
  );
});

Deno.test("a download waits for a busy server, but not forever for a silent one", async () => {
  await using server = new DownloadServer();
  server.files["/a.csv"] = [{ status: 503 }, { body: csv }];
  const reader = await readerAt(server.url("/a.csv"));
  const { code } = await assertRejects(() => allOf(reader), ConveyorError);
  assertEquals([code, (await allOf(reader)).length], [Code.Unavailable, 2]);
  server.files["/b"] = { headers: { "content-length": 9 }, stalls: true };
  const closing = new AbortController();
  await assertRejects(
    async () => (await download(server.url("/b"), closing.signal, 50)).read(),
    Error,
    "has sent nothing for 0.05 s",
  );
  closing.abort();
});

Deno.test("the login of a URL follows a redirect only to the same server", async () => {
  await using own = new DownloadServer(), other = new DownloadServer();
  own.files["/a"] = { status: 301, headers: { location: "b" } };
  own.files["/b"] = { status: 307, headers: { location: other.url("/c?d=1") } };
  other.files["/c"] = { body: csv };
  assertEquals(await rowsAt(own.url("/a", "ann:p%2Fw%@")), rows);
  const logins = [...own.requests, ...other.requests]
    .map((head) => atob(/authorization: Basic (\S+)/.exec(head)?.[1] ?? ""));
  assertEquals(logins, ["ann:p/w%", "ann:p/w%", ""]);
  assertMatch(other.requests[0]!, /^GET \/c\?d=1 /);
});

Deno.test("a stage that restarts reads no stream again, and a later run has new keys and a warning", async () => {
  await using server = new DownloadServer();
  server.files["/a.csv"] = { body: csv };
  const texts = new Map<string, string>(), later = runOf("later", texts);
  const read = (stage = runOf("first", texts)) =>
    allOf(readerAt(server.url("/a.csv"), {}, stage));
  const first = await read();
  await assertRejects(read, Error, "the stage has restarted");
  const keys = [...first, ...await read(later)]
    .map(({ id }) => textOf(id!.idempotencyKey));
  assertEquals(new Set(keys).size, 4);
  assertMatch(`${later.logged}`, /rows of earlier runs can repeat/);
});

Deno.test("the rows of a stream go on while its writer pauses", async () => {
  await using server = new DownloadServer();
  const headers = { "content-length": 99 };
  server.files["/a"] = { headers, body: `${rows[0]}\n{"id"`, stalls: true };
  const reader = await readerAt(server.url("/a"), { format: "jsonl" });
  await using reading = new Reading(reader);
  assertEquals(textOf((await reading.next()).payload), rows[0]);
});

Deno.test("a stream refuses the options that need a file", async () => {
  for (const given of [{ start: "end" }, { when_done: { delete: true } }]) {
    await assertRejects(() => readerAt("-", given), Error, "not for a pipe");
  }
});
