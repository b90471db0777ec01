/** Goal: a stream gives the rows of the same file, or an error. Method: the driver, on a server that sends any bytes. */
import { Buffer } from "node:buffer";
import * as zlib from "node:zlib";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { fileSource } from "../../../../lib/connectors/file/definition.ts";
import { download } from "../../../../lib/connectors/file/download.ts";
import { driver } from "../../../../lib/connectors/file/source.ts";
import type { Reader } from "../../../../lib/connectors/shared/contract/contract.ts";
import { InputProgress } from "../../../../lib/connectors/shared/source/input_progress.ts";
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
  const run = {
    id,
    outputClosed: () => Promise.resolve(),
    awsKeys: () => Promise.reject(),
    input: new InputProgress(),
    wrote: () => {},
  };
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
    async () =>
      (await download(
        { path: server.url("/b"), headers: new Map() },
        closing.signal,
        50,
      )).read(),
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

Deno.test("headers and cookies go only to their own origin, also on later pages", async () => {
  await using own = new DownloadServer(), other = new DownloadServer();
  own.files["/a"] = [
    { status: 302, headers: { location: "a", "set-cookie": "s=1; Path=/" } },
    { headers: { link: `<${other.url("/b")}>; rel=next` }, body: csv },
  ];
  other.files["/b"] = { body: csv };
  const headers = { "X-Key": "k", Cookie: "c=2" };
  assertEquals(await rowsAt(own.url("/a"), { headers }), [...rows, ...rows]);
  assertEquals(
    [...own.requests, ...other.requests].map((head) =>
      head.match(/^(x-key|cookie): .*/gm)?.toSorted()
    ),
    [["cookie: c=2", "x-key: k"], ["cookie: c=2; s=1", "x-key: k"], undefined],
  );
});

function typed(type: string, body: string | Uint8Array): Download {
  return { headers: { "content-type": type }, body };
}

Deno.test("a download whose content does not fit its name or its type is refused", async () => {
  await using server = new DownloadServer();
  const json = "application/json", error = '{"error":{"code":498}}';
  const lfs = "version https://git-lfs.github.com/spec/v1\noid sha256:4d\n";
  const refused: [string, string, string, RegExp][] = [
    ["/a.csv", json, error, /an error with the status 200.*498/],
    ["/a.json", json, '{"ok":false,"data":null}', /an error/],
    ["/a.jsonl", json, error, /an error/],
    ["/a.csv", "text/csv", '[{"message":"Expired"}]', /be CSV, but is JSON/],
    ["/a", "text/csv", "<Error><Code>7</Code></Error>", /be CSV, but is XML/],
    ["/a.xlsx", "text/plain", "No, not now\nSorry, Ann", /be XLSX/],
    ["/a.csv", "text/html", "Error 500\nTry later\n", /be CSV, but is other/],
    ["/a.parquet", json, '{"job":7}', /be PARQUET/],
    ["/a.json", "text/plain", "Busy, try later", /be JSON/],
    ["/a.txt", "text/plain", lfs, /Git LFS/],
  ];
  for (const [path, type, body, reason] of refused) {
    server.files[path] = typed(type, body);
    const { message } = await assertRejects(
      () => rowsAt(server.url(path), { target_columns: ["id"] }),
      Error,
    );
    assertMatch(message, reason);
    const [, format] = /set format: (\w+)/.exec(message) ?? [, "text"];
    await rowsAt(server.url(path), { format });
  }
  const sloppy = ["text/plain", "text/html", "application/vnd.ms-excel", json];
  for (const type of [...sloppy, "application/octet-stream; charset=binary"]) {
    server.files["/a.csv"] = typed(type, csv);
    assertEquals(await rowsAt(server.url("/a.csv")), rows, type);
  }
  for (const row of ['{"id":1,"error":"E7"}', '{"error":null,"code":0}']) {
    server.files["/a.json"] = typed("text/csv", row);
    assertEquals(await rowsAt(server.url("/a.json")), [row]);
  }
});

Deno.test("a download has the charset of its type, unless a mark or the option names another", async () => {
  await using server = new DownloadServer();
  const lodz = Buffer.from("\xa3\xf3d\xbc", "latin1"),
    utf8 = Buffer.from("town\nŁódź");
  const read = (charset: string, body: Uint8Array, more = {}) => {
    server.files["/a"] = typed(`text/csv; charset=${charset}`, body);
    return rowsAt(server.url("/a"), more);
  };
  const stated = '"ISO-8859-2"', town = ['{"town":"Łódź"}'];
  assertEquals(
    await read(stated, Buffer.from([...Buffer.from("town\n"), ...lodz])),
    town,
  );
  assertEquals(await read(stated, Buffer.from(`\ufeff${utf8}`)), town);
  assertEquals(await read(stated, utf8, { encoding: "utf-8" }), town);
  assertEquals(await read("US-ASCII", utf8), town);
  await assertRejects(() => read("x", utf8), Error, 'unknown charset "x"');
});

function linked(target: string, body = csv): Download {
  const link =
    `</z,1>; title="a, rel=next"; rel=last, <${target}>; rel="x next"`;
  return { headers: { link }, body };
}

Deno.test("a download reads its next pages, or fails", async () => {
  await using server = new DownloadServer();
  server.files["/a.csv"] = linked("b?page=2", csv.slice(0, 13));
  server.files["/b"] = { body: "id,name\n2,Bo" };
  const records = await allOf(readerAt(server.url("/a.csv")));
  assertEquals(records.map(({ payload }) => textOf(payload)), rows);
  assertEquals(
    new Set(records.map(({ id }) => `${id!.idempotencyKey}`)).size,
    2,
  );
  const chosen = server.url("/a.csv?page=1");
  await assertRejects(() => rowsAt(chosen), Error, "the URL chooses a page");
  assertEquals(await rowsAt(chosen, { pages: "all" }), rows);
  assertEquals(await rowsAt(server.url("/a.csv"), { pages: "first" }), [
    rows[0],
  ]);
  server.files["/c"] = { body: `{"data":[${rows[0]}],"links":{"next":"/d"}}` };
  server.files["/d"] = { body: `{"data":[${rows[1]}],"has_more":true}` };
  const read = (more = {}) =>
    rowsAt(server.url("/c"), { records_at: "data", ...more });
  await assertRejects(read, Error, "has_more");
  assertEquals(await read({ pages: "all" }), rows);
});

Deno.test("a download follows a link beside its rows, or shows what suggests more", async () => {
  await using server = new DownloadServer();
  const data = Array.from({ length: 10 }, (_, id) => ({ id }));
  const next = { rel: "next", href: "/b" };
  const followed = /^[^,]*read too. For one page, set pages: first/;
  const samples: [object, RegExp, Download["headers"]?][] = [
    [{ links: [null, { rel: "self", href: "/a" }, next] }, followed],
    [{ link: [{ relation: "next", url: "/b" }] }, followed],
    [{ paging: { next: { after: "7", link: "/b" } } }, followed],
    [{ "@odata.nextLink": "/b" }, followed],
    [{ links: [{ ...next, method: "POST" }] }, /more rows.*links.next/],
    [{ numberMatched: 25 }, /more rows than these 10.*numberMatched: 25/],
    [{ revenue: 48211 }, /Beside its 10 rows, it has revenue: 48211/],
    [{ meta: { totalPages: 3 } }, /more rows.*totalPages: 3/],
    [{ offset: "secret", count: 10 }, /more rows.*has offset\./],
    [{ isLast: false }, /more rows.*isLast: false/],
    [{}, /more rows.*x-total-count: 25/, { "x-total-count": 25 }],
    [{}, /more rows.*total: 25/, { "content-range": "0-9/25" }],
    [{ weiter: "abc" }, /Beside its 10 rows, it has weiter/],
    [{ total: 10, cursor: "abc" }, /^$/],
    [{ has_more: false, next_cursor: "abc" }, /^$/],
    [{ next: null, next_update: "2026-01-31", elevation: 38 }, /^$/],
    [{}, /^$/, { link: '</b>; rel="next"; results="false"' }],
  ];
  server.files["/b"] = { body: '{"data":[{"id":10}],"total":11}' };
  for (const [beside, said, headers = {}] of samples) {
    const body = JSON.stringify({ data, ...beside });
    server.files["/a"] = { headers, body };
    const quiet = runOf();
    const stage = { ...quiet, log: { ...quiet.log, info: quiet.log.warn } };
    const read = () => rowsAt(server.url("/a"), { records_at: "data" }, stage);
    if (said.source.startsWith("more rows")) {
      assertMatch((await assertRejects(read)).message, said);
      const first = { records_at: "data", pages: "first" };
      assertEquals((await rowsAt(server.url("/a"), first)).length, 10);
      continue;
    }
    assertEquals((await read()).length, said === followed ? 11 : 10, body);
    assertMatch(`${stage.logged}`, said);
  }
});

Deno.test("no bound ends a download whose server has more rows", async () => {
  await using server = new DownloadServer();
  const page = (members: object) => ({
    body: JSON.stringify({ data: [], ...members }),
  });
  const empty = (length: number) =>
    Array.from({ length }, (_, n) => page({ total: 1, next: `?p=${n}` }));
  const users = { ...Array(12_000).fill({ name: "a", count: 1 }) };
  const deep = JSON.parse(`${'{"a":'.repeat(200)}1${"}".repeat(200)}`);
  const long = `?p=${"x".repeat(9_000)}`;
  const read = () => rowsAt(server.url("/a"), { records_at: "data" }, runOf());
  for (
    const before of [
      empty(7),
      [page({ users, next: "?p=1", others: users })],
      [page({ deep, next: "?p=1" })],
      [page({ next: long })],
      [page({ link: [{ relation: "next", url: long }] })],
    ]
  ) {
    server.files["/a"] = [...before, { body: `{"data":[${rows[0]}]}` }];
    assertEquals(await read(), [rows[0]]);
  }
  server.files["/a"] = empty(100);
  await assertRejects(read, Error, "100 pages in a row are empty");
});

Deno.test("empty pages end a download, but rows behind a few of them arrive", async () => {
  await using server = new DownloadServer();
  const page = (next: string, data = "", more = "") => ({
    body: `{"data":[${data}],"next":"${next}"${more}}`,
  });
  const empty = (length: number, token = "") =>
    Array.from({ length }, (_, n) => page(`?p=${n}${token.repeat(n)}`));
  const endings: [Download[], boolean][] = [
    [[page("?p=0", "", ',"total":2')], false],
    [[page("?p=0", "", ',"total":3'), { status: 404 }], true],
    [[page("/end")], false],
    [[{ status: 204 }], false],
    [[{ body: '{"data": null,"next":null}' }], false],
    [[{ body: '{"data":null,"total":3}' }], true],
    [[...empty(5), { status: 404 }], true],
    [empty(100, "x"), true],
    [empty(100).map((_, n) => page(`?p=${n}`, "", ',"total":3')), true],
  ];
  const read = (more = {}) =>
    rowsAt(server.url("/a"), { records_at: "data", ...more });
  for (const [ending, fails] of endings) {
    const serve = () => {
      server.files["/a"] = [...empty(4), page("/b", rows[0])];
      server.files["/b"] = [...empty(12, "x"), page("/end", rows[1])];
      return server.files["/end"] = [...ending];
    };
    if (fails) {
      serve();
      await assertRejects(read, Error, "pages: all");
    }
    const unread = serve();
    assertEquals(await read(fails ? { pages: "all" } : {}), rows);
    assertEquals(unread, []);
  }
  server.files["/a"] = [...empty(7), page("", rows[0])];
  await assertRejects(read, Error, "5 pages in a row are empty");
  server.files["/a"] = [...empty(7), page("", rows[0])];
  assertEquals(await read({ pages: "all" }), [rows[0]]);
});

Deno.test("a download waits for a rate limit, and repeats no row of a page that was cut", async () => {
  await using server = new DownloadServer();
  const limit = { status: 403, headers: { "retry-after": "0.001" } };
  const cut = { headers: { "content-length": 99 }, body: `${rows[1]}\n` };
  server.files["/a"] = [limit, linked("/b", rows[0])];
  server.files["/b"] = [
    cut,
    limit,
    { ...limit, status: 500 },
    { body: cut.body },
  ];
  assertEquals(await rowsAt(server.url("/a"), { format: "jsonl" }), rows);
  server.files["/a"] = { status: 403, headers: { "x-ratelimit-remaining": 0 } };
  await assertRejects(() => rowsAt(server.url("/a")), Error, "its rate limit");
});

Deno.test("a download tries a busy page again, and fails if a page fails, loops or never changes", async () => {
  await using server = new DownloadServer();
  server.files["/a.csv"] = linked("/b");
  const busy = { status: 429, headers: { "retry-after": "0.001" } };
  server.files["/b"] = [busy, { ...busy, status: 503 }, { body: csv }];
  assertEquals(await rowsAt(server.url("/a.csv")), [...rows, ...rows]);
  const failures: [RegExp, Download | Download[]][] = [
    [/page 2.*429/, busy],
    [/page 2.*404/, [{ status: 404 }]],
    [/page 2.*but is JSON/, { body: '{"wait":60}' }],
    [/pages loop/, linked("/a.csv#top")],
    [/are the same/, Array.from({ length: 10 }, (_, n) => linked(`?p=${n}`))],
  ];
  for (const [reason, page] of failures) {
    server.files["/b"] = page;
    const error = await assertRejects(
      () => rowsAt(server.url("/a.csv")),
      ConveyorError,
    );
    assertMatch(error.message, reason);
    assertEquals(error.code, Code.FailedPrecondition);
  }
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
