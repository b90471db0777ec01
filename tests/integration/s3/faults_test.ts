/** How `s3` deals with the faults of a server, against a mock. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import {
  s3Sink,
  s3Source,
  type S3SourceOptions,
} from "../../../lib/connectors/s3/definition.ts";
import { objectFailuresMax } from "../../../lib/connectors/s3/limits.ts";
import { driver as sinkDriver } from "../../../lib/connectors/s3/sink.ts";
import { driver } from "../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";

async function texts(source: Reading, count: number): Promise<string[]> {
  return (await source.take(count)).map(({ payload }) => textOf(payload));
}

Deno.test("s3 source skips an object at which the server keeps failing, and reports its loss", async () => {
  const entries = ["a", "b"].map((key) =>
    `<Contents><Key>${key}</Key><Size>2</Size><LastModified>2024-01-01T00:00:00Z</LastModified>`
  );
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ url }) =>
      url.endsWith("/a")
        ? new Response("<Code>InternalError</Code>", { status: 500 })
        : new Response(
          url.endsWith("/b") ? "b\n" : `${entries.join("")}</ListBucketResult>`,
        ),
  );
  const stage = stageOf();
  const reader = await driver.open(mockOptions(server), stage) as Reader;
  for (let count = 1; count < objectFailuresMax; count++) {
    await using failing = new Reading(reader);
    await rejection(failing.take(1), Code.Unavailable);
  }
  await using source = new Reading(reader);
  assertEquals(await texts(source, 1), ["b"]);
  assertMatch(stage.logged.join(), /skipped.*"a".*InternalError/s);

  const { signal } = new AbortController();
  const toEnd = (cursor?: string) =>
    reader.read({ partition: 0, cursor, until: "now", signal });
  let cursor: string | undefined;
  const { message } = await rejection(
    (async () => {
      for await (const event of toEnd()) {
        if (event.kind === "progress") cursor = event.cursor;
      }
    })(),
    Code.FailedPrecondition,
  );
  assertMatch(message, /^Objects skipped: 1/);
  entries.shift();
  const gaps = (await Array.fromAsync(toEnd(cursor))).filter(({ kind }) =>
    kind === "gap"
  );
  assertEquals(gaps.length, 1);
});

Deno.test("s3 source takes no part of a listing for the whole", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response("<IsTruncated>true</IsTruncated></ListBucketResult>"),
  );
  await using source = new Reading(
    await driver.open(mockOptions(server), stageOf()) as Reader,
  );
  const error = await rejection(source.next(), Code.FailedPrecondition);
  assertMatch(error.message, /ListObjectsV2/);
});

Deno.test("s3 source fetches nothing ahead after a failed read", async () => {
  const keys = ["a", "b", "c"], fetched: string[] = [];
  const entries = keys.map((key, n) =>
    `<Contents><Key>${key}</Key><ETag>1</ETag><Size>2</Size>` +
    `<LastModified>2026-01-0${n + 1}T00:00:00Z</LastModified></Contents>`
  ).join("");
  let isDown = true;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ url }) => {
      if (isDown) return new Response(null, { status: 500 });
      if (url.includes("list-type")) {
        return new Response(`<ListBucketResult>${entries}</ListBucketResult>`);
      }
      return new Response(`${fetched.push(url.at(-1)!)}\n`);
    },
  );
  const reader = await driver.open(mockOptions(server), stageOf()) as Reader;
  await using failed = new Reading(reader);
  await rejection(failed.next(), Code.Unavailable);
  isDown = false;
  await using source = new Reading(reader);
  for (let count = 1; count <= keys.length; count++) {
    await source.take(1);
    assertEquals(fetched, keys.slice(0, count));
  }
});

Deno.test("s3 sink takes no web page for a stored object", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response("<!doctype html><title>Console</title>"),
  );
  const options = optionsOf(s3Sink, mockBucket(server));
  await rejection(
    sinkDriver.check!(options, stageOf()),
    Code.FailedPrecondition,
  );
  await using sink = await openSink(sinkDriver, options);
  const { message } = await rejection(
    sink.write(["1"]),
    Code.FailedPrecondition,
  );
  assertMatch(message, /web page.*"endpoint"/);
});

Deno.test("s3 sink overwrites no object on a server that ignores If-None-Match", async () => {
  const objects = new Map<string, { headers: Headers; text: string }>();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { method, url, headers } = request;
      if (method === "PUT") {
        const kept = [...headers].filter(([name]) => name.includes("-meta-"));
        objects.set(url, {
          headers: new Headers(kept),
          text: await request.text(),
        });
      }
      const found = objects.get(url);
      return new Response(
        null,
        found ? { headers: found.headers } : { status: 404 },
      );
    },
  );
  await using sink = await openSink(
    sinkDriver,
    optionsOf(s3Sink, mockBucket(server)),
  );
  await sink.write(["1", "2"]);
  await sink.write(["1"]);
  await sink.write(["1", "2", "3"]);
  assertEquals([...objects.values()].map(({ text }) => text), [
    "1\n2\n",
    "1\n",
    "3\n",
  ]);
});

function mockOptions(server: Deno.HttpServer<Deno.NetAddr>): S3SourceOptions {
  return optionsOf(s3Source, mockBucket(server));
}

function mockBucket({ addr }: Deno.HttpServer<Deno.NetAddr>): object {
  return {
    endpoint: `http://127.0.0.1:${addr.port}`,
    bucket: "shop",
    access_key_id: "a",
    secret_access_key: "b",
  };
}
