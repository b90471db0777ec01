import { gzipSync } from "node:zlib";
import {
  assert,
  assertEquals,
  assertMatch,
  assertNotEquals,
} from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { Bucket } from "../../../lib/connectors/s3/bucket.ts";
import { s3Sink, s3Source } from "../../../lib/connectors/s3/definition.ts";
import { driver as sinkDriver } from "../../../lib/connectors/s3/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { AwsCredentials } from "../../../lib/connectors/shared/login/aws_credentials.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { pageExample } from "../recipes/page_example.ts";
import {
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";

const shown = (records: readonly CursorRecord[]): string[] =>
  records.map(({ payload, metadata }) => metadata!["error"] ?? textOf(payload));

testOrSkip(pythonMissing, "s3", async ({ step }) => {
  await using server = new PythonServer("s3_server.py");
  await server.restart();
  const keys = JSON.parse(Deno.readTextFileSync(`${server.folder}/keys.json`));
  const shop = { endpoint: server.url, bucket: "shop", ...keys };
  const login = optionsOf(s3Sink, shop);
  using bucket = new Bucket(login, new AwsCredentials(login, stageOf()));
  const sinkOf = (prefix: string) =>
    openSink(sinkDriver, optionsOf(s3Sink, { ...shop, prefix }));
  const reading = async (prefix: string, cursor?: string): Promise<Reading> => {
    const options = optionsOf(s3Source, { ...shop, prefix, poll: "10ms" });
    return new Reading(
      await sourceDriver.open(options, stageOf()) as Reader,
      cursor,
    );
  };
  const put = async (
    key: string,
    body: Uint8Array,
    headers = {},
  ): Promise<void> => {
    const answer = await bucket.put(key, { body, headers });
    assert(answer.ok, textOf(answer.body));
  };
  const contents = async (prefix: string): Promise<string[]> => {
    const pages = await Array.fromAsync(
      bucket.list(prefix, new AbortController().signal),
    );
    const answers = await Promise.all(
      pages.flat().map(({ key }) => bucket.send(key, {})),
    );
    return answers.map(({ body }) => textOf(body)).sort();
  };

  await step(
    "a batch that comes again with more columns is stored once",
    async () => {
      const options = optionsOf(s3Sink, {
        ...shop,
        prefix: "found/",
        format: "csv",
      });
      const id = (n: number) => ({
        sourceId: "in",
        partition: 0,
        sequenceNumber: BigInt(n),
        idempotencyKey: Uint8Array.of(n),
      });
      const records = ['{"a":1.50}', '{"b":2}'].map((json, n) => ({
        id: id(n),
        payload: bytesOf(json),
      }));
      for (const count of [1, 2]) {
        await using sink = await openSink(sinkDriver, options);
        await sink.write(records.slice(0, count));
      }
      assertEquals(await contents("found/"), ["a\n1.50\n", "a,b\n,2\n"]);
    },
  );

  await step("the documented pipeline runs", async () => {
    await put("uploads/a.csv", bytesOf("n\n1\n2\n"));
    const env = {
      S3_KEY: keys.access_key_id,
      S3_SECRET: keys.secret_access_key,
    };
    await using router = await HostedRouter.start({ env });
    await router.apply(pageExample("s3", { 9000: server.port }));
    await until(async () => (await contents("archive/")).length > 0);
    assertEquals(await contents("archive/2"), ['{"n":"1"}\n{"n":"2"}\n']);
  });

  await step("check tells a wrong secret and a missing bucket", async () => {
    const check = (given: object) =>
      sinkDriver.check!(optionsOf(s3Sink, { ...shop, ...given }), stageOf());
    assertEquals(await check({}), []);
    const wrong = await rejection(
      check({ secret_access_key: "x" }),
      Code.FailedPrecondition,
    );
    assertMatch(wrong.message, /SignatureDoesNotMatch/);
    const missing = await rejection(
      check({ bucket: "none" }),
      Code.FailedPrecondition,
    );
    assertMatch(missing.message, /NoSuchBucket/);
  });

  await step(
    "sink stores once what an equal or longer batch repeats",
    async () => {
      await using sink = await sinkOf("once/");
      for (const batch of ["12", "12", "123", "12345"]) {
        await sink.write([...batch]);
      }
      assertEquals(await contents("once/"), ["1\n2\n", "3\n", "4\n5\n"]);
    },
  );

  await step("sink drops nothing that the existing object lacks", async () => {
    await using sink = await sinkOf("other/");
    for (const batch of ["12", "13", "13", "1"]) await sink.write([...batch]);
    assertEquals(await contents("other/"), ["1\n", "1\n2\n", "1\n3\n"]);
  });

  await step("sink sorts records into folders by their time", async () => {
    await using sink = await sinkOf("day={{date}}/{{hour}}/");
    const results = await sink.write([0n, 90_000n, 2n ** 60n].map((seconds) => (
      { payload: bytesOf(`${seconds}`), eventTime: { seconds, nanos: 0 } }
    )));
    assertMatch(results.join(), /^ok,ok,.*event time/);
    assertEquals(await contents("day=1970-01-02/01/"), ["90000\n"]);
  });

  await step(
    "source continues from each cursor with the same keys",
    async () => {
      await put("in/a é+&%?#(1).csv", bytesOf("n\n1\n2"));
      await put("in/b.jsonl.gz", gzipSync("3\n{\n4\n"), {
        "content-encoding": "gzip",
      });
      await put("in/c.gz", gzipSync("lost\n").subarray(0, 12));
      await put("in/c0.gz", new Uint8Array(0));
      await put("in/d", bytesOf("5\n"));
      await using first = await reading("in/", "generate:1");
      const all = await first.take(7);
      assertMatch(
        shown(all).join(),
        /^{"n":"1"},{"n":"2"},3,.*line 2 is not JSON.*,4,.*damaged.*,5$/,
      );
      for (const [at, { cursor }] of all.entries()) {
        await using next = await reading("in/", cursor);
        assertEquals(await next.take(6 - at), all.slice(at + 1));
      }
    },
  );

  await step(
    "source finds earlier keys, overwritten objects and another prefix",
    async () => {
      await put("new/z", bytesOf("1\n"));
      await using source = await reading("new/");
      const [first] = await source.take(1);
      await put("new/a", bytesOf("2\n"));
      await put("new/z", bytesOf("3\n"));
      const later = await source.take(2);
      assertEquals(shown(later), ["2", "3"]);
      assertNotEquals(later[1]!.id, first!.id);
      await using edited = await reading("in/d", later[1]!.cursor);
      assertEquals(shown(await edited.take(1)), ["5"]);
    },
  );

  await step(
    "source reads in ranges, and never mixes two contents",
    async () => {
      const line = "x".repeat(3_000_000);
      await put("big", bytesOf(`${line}\n`.repeat(3)));
      await using source = await reading("big");
      assert(shown(await source.take(2)).every((text) => text === line));
      await put("big", bytesOf("y".repeat(8_388_000) + "\n".repeat(1_000)));
      await source.until(/"big" was deleted or overwritten/);
    },
  );

  await step(
    "source skips a refused object, names it, and reads it later",
    async () => {
      for (const name of "abc") {
        await put(`mixed/${name}`, bytesOf(`${name}\n`));
      }
      let isDenied = true;
      await using front = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen: () => {} },
        async ({ url }) => {
          const { pathname, search } = new URL(url);
          if (isDenied && pathname.endsWith("/b")) {
            return new Response("<Code>AccessDenied</Code>", { status: 403 });
          }
          if (search === "") {
            const { body } = await bucket.send(
              pathname.slice("/shop/".length),
              {},
            );
            return new Response(textOf(body));
          }
          const [page] = await Array.fromAsync(
            bucket.list("mixed/", new AbortController().signal),
          );
          const entries = page!.map(({ key, size, modifiedMs }) =>
            `<Contents><Key>${key}</Key><Size>${size}</Size><LastModified>${
              new Date(modifiedMs).toJSON()
            }</LastModified>`
          );
          return new Response(`${entries.join("")}</ListBucketResult>`);
        },
      );
      const endpoint = `http://127.0.0.1:${front.addr.port}`;
      const stage = stageOf();
      const reader = await sourceDriver.open(
        optionsOf(s3Source, {
          ...shop,
          endpoint,
          prefix: "mixed/",
          poll: "10ms",
        }),
        stage,
      ) as Reader;
      await using first = new Reading(reader);
      assertEquals(shown(await first.take(2)), ["a", "c"]);
      await first.next();
      assertMatch(stage.logged.join(), /skipped.*mixed.b/s);
      await first.idle();
      assertMatch(reader.skipped!()!, /"mixed.b".*AccessDenied/);
      isDenied = false;
      assertEquals(shown(await first.take(1)), ["b"]);
    },
  );

  await step("source shows that it works while it is idle", async () => {
    await using source = await reading("empty/");
    await source.idle();
  });

  await step("sink blames no record for an outage", async () => {
    await using sink = await sinkOf("late/");
    await server.kill();
    await rejection(sink.write(["1"]), Code.Unavailable);
  });
});
