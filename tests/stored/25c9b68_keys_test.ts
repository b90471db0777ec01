/**
 * Goal: a record gets the same key, name and partition from this version and from release 25c9b68.
 * Method: the release comes from the Git history, and both versions get the same records.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AwsClient } from "aws4fetch";
import { SourceClient } from "../../clients/source_client.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import {
  oddRecords,
  pushOddRecords,
} from "../fixtures/releases/25c9b68/odd_records.ts";
import {
  type Seen,
  WatchedRouter,
} from "../fixtures/releases/25c9b68/watched_router.ts";
import { until } from "../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../fixtures/servers/nats.ts";
import {
  pythonMissing,
  PythonServer,
} from "../fixtures/servers/python_server.ts";
import { redisMissing, RedisServer } from "../fixtures/servers/redis.ts";

const missing = await releaseMissing("25c9b68");
const shop = { id: "shop", source: "shop" };

/** Runs `work` with a new router of the release, and then of this version. The results must be equal. */
function assertSame(
  work: (router: WatchedRouter, isPresent: boolean) => Promise<unknown>,
): Promise<void> {
  return withVersions("25c9b68", async ({ folder, released, present }) => {
    const results: unknown[] = [];
    for (const version of [released, present]) {
      if (results.length > 0) {
        await Deno.remove(`${folder}/data`, { recursive: true });
      }
      await using router = await WatchedRouter.start(version);
      results.push(await work(router, version === present));
    }
    assertEquals(results[1], results[0]);
  });
}

testOrSkip(
  missing,
  "a webhook becomes the same records as in release 25c9b68",
  () =>
    assertSame(async (router, isPresent) => {
      const listen = `127.0.0.1:${freePort()}`;
      const types = isPresent ? { types: { n: "text" } } : {};
      await router.apply({
        id: "hooks",
        enabled: true,
        stages: [
          {
            id: "in",
            connector: {
              http: {
                listen,
                keep_headers: ["X-City"],
                record_type: "größe",
                ...types,
              },
            },
          },
          { id: "whole", sink: "whole" },
        ],
        edges: ["in -> whole"],
      });
      const bodies = {
        "application/json": ' [1.10, "Zoë"] ',
        "application/x-ndjson": '{"big": 12345678901234567890}\r\n\n "🦊" ',
        "text/csv": 'n;städte\n007;"Zü\nrich"\n8;\n',
        "application/octet-stream": Uint8Array.of(0, 0xff),
      };
      for (const [type, body] of Object.entries(bodies)) {
        const headers = {
          "content-type": type,
          "idempotency-key": "é 1",
          "x-city": "Köln",
        };
        await until(async () => {
          const response = await fetch(`http://${listen}/a b/ü?c=d`, {
            method: "POST",
            headers,
            body,
          }).catch(() => {});
          await response?.text();
          return response?.ok === true;
        });
      }
      const { whole } = router.arrivals("hooks/in");
      assertEquals(whole.length, 6);
      // The release dropped the query. It must not change the keys or any other part.
      return whole.map((seen) => {
        const { query: _, "query.c": __, ...metadata } = seen.metadata;
        return { ...seen, metadata };
      });
    }),
);

testOrSkip(
  missing ?? natsMissing ?? redisMissing ?? pythonMissing,
  "sinks recognise the records that release 25c9b68 wrote",
  async () => {
    await using nats = await NatsServer.start();
    await using redis = await RedisServer.start();
    await using s3 = new PythonServer("s3_server.py");
    await s3.restart();
    const keys = JSON.parse(Deno.readTextFileSync(`${s3.folder}/keys.json`));
    const client = new AwsClient({
      accessKeyId: keys.access_key_id,
      secretAccessKey: keys.secret_access_key,
      service: "s3",
    });
    await nats.use(({ manager }) =>
      manager.streams.add({ name: "out", duplicate_window: 3_600e9 })
    );
    const requests: unknown[] = [];
    await using http = Deno.serve({
      hostname: "127.0.0.1",
      port: 0,
      onListen: () => {},
    }, async (request) => {
      requests.push([
        request.headers.get("idempotency-key"),
        (await request.bytes()).toHex(),
      ]);
      return new Response();
    });
    const sinks = Object.entries({
      nats: { servers: [nats.address], subject: "out" },
      redis: { url: redis.url, stream: "out" },
      s3: { ...keys, endpoint: s3.url, bucket: "shop", format: "text" },
      http: { url: `http://127.0.0.1:${http.addr.port}` },
    });
    await assertSame(async (router) => {
      await router.apply({
        id: "copies",
        enabled: true,
        stages: [
          shop,
          // NATS refuses the names in the odd metadata.
          {
            id: "split",
            function: "export default ({ bytes }) => [{ bytes }, { bytes }];",
          },
          ...sinks.map(([id, options]) => ({
            id,
            connector: { [id]: options },
            batch: { max_records: 4, linger: "10s" },
          })),
        ],
        edges: ["shop -> split", ...sinks.map(([id]) => `split -> ${id}`)],
      });
      await pushOddRecords(router.url, [3]);
      const listing = await client.fetch(
        `${s3.url}/shop?list-type=2&max-keys=100`,
      );
      const objects = (await listing.text()).match(/<Key>.*?</g)!;
      const counts = [
        (await nats.state("out")).messages,
        (await redis.entries("out")).length,
        4 * objects.length,
        requests.length,
      ];
      assertEquals(counts, sinks.map(() => 2 * oddRecords.length));
      return requests.splice(0);
    });
  },
);

testOrSkip(
  missing,
  "a pipeline of release 25c9b68 keeps its colliding keys until it sets own_keys",
  () =>
    withVersions("25c9b68", async ({ released, present }) => {
      const keys: string[] = [];
      await using http = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen: () => {} },
        async (request) => {
          await request.bytes();
          keys.push(request.headers.get("idempotency-key")!);
          return new Response();
        },
      );
      const connector = { http: { url: `http://127.0.0.1:${http.addr.port}` } };
      const pipeline = (more: object = {}) => ({
        id: "twice",
        enabled: true,
        stages: [shop, { id: "a", connector }, { id: "b", connector, ...more }],
        edges: ["shop -> a", "shop -> b"],
      });
      let sequenceNumber = 0n;
      const keysOf = async ({ url }: WatchedRouter): Promise<string[]> => {
        await using source = await SourceClient.connect(url, "shop");
        const id = {
          sequenceNumber: ++sequenceNumber,
          idempotencyKey: Uint8Array.of(1),
        };
        await source.pushAll([{ id }]);
        return [...new Set(keys.splice(0))].sort();
      };
      let first: string[];
      {
        await using router = await WatchedRouter.start(released);
        await router.apply(pipeline());
        first = await keysOf(router);
      }
      await using router = await WatchedRouter.start(present);
      for (const more of [{}, { parallelism: 2 }]) {
        await router.apply(pipeline(more));
        assertEquals(await keysOf(router), first);
      }
      for (const more of [{ own_keys: true }, {}]) {
        await router.apply(pipeline(more));
        const mended = await keysOf(router);
        assert(mended.length === 2 && mended.includes(first[0]!));
      }
      assertMatch(await router.apply(pipeline()), /unchanged/);
    }),
);

testOrSkip(
  missing ?? natsMissing,
  "this version reads the buffer of release 25c9b68 as that release does",
  () =>
    withVersions("25c9b68", async ({ folder, released, present }) => {
      const partitions = [0, 1, 2 ** 31 - 1];
      const results: Seen[][] = [];
      for (const reader of [released, present]) {
        await using nats = await NatsServer.start();
        const pipeline = (sink: string) => ({
          id: "buffered",
          enabled: true,
          buffer: {
            jetstream: {
              servers: [nats.address],
              stream: "buffer",
              partitions: 7,
              id_metadata: true,
            },
          },
          stages: [shop, { id: "out", sink }],
          edges: ["shop -> out"],
        });
        {
          await using router = await WatchedRouter.start(released);
          await router.apply(pipeline("absent"));
          for (const partition of partitions) {
            await pushOddRecords(router.url, [partition]);
          }
        }
        await Deno.remove(`${folder}/data`, { recursive: true });
        {
          await using router = await WatchedRouter.start(reader);
          await router.apply(pipeline("whole"));
          await until(async () => (await nats.state("buffer")).messages === 0);
          const { whole } = router.arrivals("buffered/shop.from-buffer");
          assertEquals(whole.length, partitions.length * oddRecords.length);
          assert(new Set(whole.map(({ partition }) => partition)).size > 3);
          results.push(whole.sort((a, b) => a.partition - b.partition));
        }
        await Deno.remove(`${folder}/data`, { recursive: true });
      }
      assertEquals(results[1], results[0]);
    }),
);
