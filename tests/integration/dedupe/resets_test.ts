/**
 * Goal: a dedupe stage passes what a reset or a restore brings back, once, and keeps its other keys.
 * Method: sinks that keep each repeat. A last record shows that nothing more comes.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { CheckpointClient, SourceClient } from "@conveyor/grpc";
import { serveSource, serveTransform } from "@conveyor/grpc/connector";
import { abortable } from "../../../lib/base/abortable.ts";
import {
  deskPipeline,
  hook,
  taken,
} from "../../fixtures/routers/deduped_tickets.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { KeepingSink, TwoSinks } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";

const once = { id: "once", dedupe: { key: "json.n", within: "1h" } };
const forgets = /dedupe stage "once" of pipeline "\w+" forgets its keys/;

/** Resolves with the warnings. */
async function run(router: EmbeddedRouter, line: string): Promise<string> {
  const { code, stderr } = await router.ctl(...line.split(" "));
  assertEquals(code, 0, stderr);
  return stderr;
}

async function sinkAt(router: EmbeddedRouter): Promise<KeepingSink> {
  const sink = new KeepingSink();
  await sink.serve(router.dialed);
  return sink;
}

/** Resolves when the keys and the cursors are stored. */
async function settle(router: EmbeddedRouter): Promise<void> {
  await run(router, "disable desk --drain");
  await run(router, "enable desk");
}

for (const buffer of [undefined, { disk: { partitions: 1 } }]) {
  const how = buffer ? "behind a buffer" : "without a buffer";

  Deno.test(`${how}, a reset brings each polled ticket back once, and another source keeps its keys`, async () => {
    await using router = await EmbeddedRouter.start();
    const sink = await sinkAt(router);
    await router.apply(deskPipeline(sink, { last: 2, buffer }));
    assertEquals(await taken(sink, 2), [1, 2]);
    await hook(router.url, 2, 101);
    assertEquals(await taken(sink, 101), [101]);
    for (const fresh of [102, 103]) {
      await settle(router);
      const reset = "offsets reset desk/api --to earliest --yes";
      assertMatch(await run(router, reset), forgets);
      assertEquals(await taken(sink, 2), [1, 2]);
      await hook(router.url, 1, fresh - 1, 101, fresh);
      assertEquals(await taken(sink, fresh), [fresh]);
    }
  });

  Deno.test(`${how}, a restore forgets only the keys that came after its backup`, async () => {
    await using router = await EmbeddedRouter.start();
    const sink = await sinkAt(router);
    await router.apply(deskPipeline(sink, { last: 1, buffer }));
    await sink.gets(1);
    await hook(router.url, 101);
    await settle(router);
    await run(router, "backup create night");
    await hook(router.url, 102);
    await sink.gets(102);
    await router.apply(deskPipeline(sink, { last: 3, buffer }));
    assertEquals(await taken(sink, 3), [1, 101, 102, 2, 3]);
    for (const fresh of [103, 104]) {
      await settle(router);
      await run(router, "backup restore night");
      await router.apply(deskPipeline(sink, { last: 3, buffer }));
      await sink.gets(3);
      await hook(router.url, 1, 2, 101, 102, 102, 103, fresh);
      // A buffer goes back too, and sends the records of both sources that it still has.
      const got = (await taken(sink, fresh)).sort((a, b) => a - b);
      assertEquals(got, [...new Set([2, 3, 102, 103, fresh])]);
    }
  });

  Deno.test(`${how}, tickets that wait for the sink at a reset do not replace their resends`, async () => {
    await using router = await EmbeddedRouter.start();
    const sink = await sinkAt(router);
    await router.apply(deskPipeline(sink, { last: 1, buffer }));
    await taken(sink, 1);
    await settle(router);
    sink.isDown = true;
    await router.apply(deskPipeline(sink, { last: 2, buffer }));
    await until(() => sink.refusals > 0);
    await run(router, "offsets reset desk/api --to earliest --yes");
    sink.isDown = false;
    await sink.gets(1);
    await settle(router);
    assertEquals(sink.got.slice(sink.got.indexOf(1)), [1, 2]);
  });
}

Deno.test("tickets that wait before the stage at a reset do not replace their resends", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  const gate = Promise.withResolvers<void>(), reached = new Set<number>();
  const slow = router.dialed.use(
    await serveTransform(async (record) => {
      const { n } = JSON.parse(new TextDecoder().decode(record.payload));
      reached.add(n);
      if (n === 2) await gate.promise;
      return record;
    }, { address: "127.0.0.1:0", signals: false }),
  );
  const code =
    "export default (n = 0) => ({ records: n < 2 ? [{ json: { n: n + 1 } }] : [], cursor: Math.min(n + 1, 2) })";
  await shop.applyStages([
    { id: "in", function: { every: "100ms", code } },
    { id: "slow", transform: { url: slow.url } },
    once,
  ]);
  await until(() => reached.has(2));
  await shop.mail.gets(1);
  await run(router, "offsets reset shop/in --to earliest --yes");
  gate.resolve();
  await until(() => shop.mail.got.length >= 4);
  assertEquals(shop.mail.got, [1, 2, 1, 2]);
});

Deno.test("a reset of a shared producer reaches each reader, and a reset to its end keeps the keys", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await using audit = await TwoSinks.start(router, "audit");
  const chain = [{ id: "in", source: "orders" }, once];
  await shop.applyStages(chain);
  await audit.applyStages(chain, { buffer: { disk: { partitions: 1 } } });
  const send = async (first: number, ...orders: number[]) => {
    await using source = await SourceClient.connect(router.url, "orders", {
      replays: true,
    });
    await source.push(orders.map((n, at) => ({
      id: { sequenceNumber: BigInt(first + at), idempotencyKey: `order-${n}` },
      json: { n },
    })));
    const last = orders.at(-1)!;
    const got = [await taken(shop.mail, last), await taken(audit.mail, last)];
    assertEquals(got[0], got[1]);
    return got[0];
  };
  assertEquals(await send(1, 1, 2, 2, 3), [1, 2, 3]);
  const toEnd = await run(router, "offsets reset orders --to 5 --yes");
  assertEquals(toEnd, "");
  assertEquals(await send(5, 1, 3, 4), [4]);
  const back = await run(router, "offsets reset orders --to 3 --yes");
  assertMatch(back, /"audit" forgets[^]*"shop" forgets/);
  assertEquals(await send(3, 2, 3, 1, 3, 4), [2, 3, 1, 4]);
  await run(router, "offsets reset orders --to 8 --yes");
  assertEquals(await send(8, 4, 2, 5), [5]);
});

Deno.test("a reset reaches the dedupe stage behind a service that is away", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.applyStages([{ id: "in", source: "ticks" }, once]);
  // The numbers differ in each run, so the stage cannot know a record by them.
  const serve = (first: number, ticks: readonly number[]) =>
    serveSource(async function* ({ sourceId, signal }) {
      for (const [at, n] of ticks.entries()) {
        const sequenceNumber = BigInt(first + at);
        yield { id: { sourceId, sequenceNumber }, json: { n } };
      }
      await abortable(new Promise(() => {}), signal).catch(() => {});
    }, {
      address: "127.0.0.1:0",
      signals: false,
      register: {
        router: router.url,
        service: { serviceId: "ticks-1", name: "ticks" },
      },
    });
  {
    await using _ticks = await serve(1, [1, 1, 2]);
    assertEquals(await taken(shop.mail, 2), [1, 2]);
    await using checkpoints = await CheckpointClient.connect(router.url);
    await until(async () =>
      (await checkpoints.resumePositions("ticks-1")).get(0) === 4n
    );
  }
  await run(router, "offsets reset ticks-1 --to earliest --yes");
  await using _ticks = await serve(11, [1, 1, 2, 3]);
  assertEquals(await taken(shop.mail, 3), [1, 2, 3]);
});

Deno.test("behind a buffer, the reset of another pipeline's source costs no keys without a warning", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await using log = await TwoSinks.start(router, "log");
  await using audit = await TwoSinks.start(router, "audit");
  await shop.applyStages([{ id: "in", source: "hook" }, once], {
    buffer: { disk: { partitions: 1 } },
  });
  await log.apply(log.file());
  await audit.apply({ source: "orders" });
  log.put(1);
  await log.mail.gets(1);
  await using checkpoints = await CheckpointClient.connect(router.url);
  const ofAudit = "orders (pipeline audit)";
  for (const id of ["orders", ofAudit]) {
    await checkpoints.commitOffset(id, 0, 1n);
  }
  await hook(router.url, 1);
  assertEquals(await taken(shop.mail, 1), [1]);

  assertEquals(
    await run(router, "offsets reset log/in --to earliest --yes"),
    "",
  );
  assertEquals((await checkpoints.resetToStart(ofAudit)).warnings, []);
  await hook(router.url, 1, 2);
  assertEquals(await taken(shop.mail, 2), [2]);

  // "orders" can be the id of a service with the name "hook" that is away.
  assertMatch(
    await run(router, "offsets reset orders --to earliest --yes"),
    forgets,
  );
});
