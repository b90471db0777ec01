/**
 * Goal: a buffer takes no record for a repeat that its source sends again on purpose.
 * Method: sinks that keep each repeat. A last record shows that nothing more comes.
 */
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { serveSource } from "@conveyor/grpc/connector";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { TwoSinks } from "../../fixtures/routers/two_sinks.ts";
import { until } from "../../fixtures/time/until.ts";
import { pushRaw, statuses } from "../../fixtures/services/raw_push.ts";

const buffer = { disk: {} };

async function run(router: EmbeddedRouter, line: string): Promise<void> {
  const { code, stderr } = await router.ctl(...line.split(" "));
  assertEquals(code, 0, stderr);
}

/** A new producer sends these orders as fresh events. */
async function send(router: EmbeddedRouter, ...orders: number[]) {
  await using source = await SourceClient.connect(router.url, "orders");
  await source.push(
    orders.map((n) => ({ id: { idempotencyKey: `order-${n}` }, json: { n } })),
  );
}

/** A producer sends the orders from 1 to `last` of its log. */
async function sendLog(router: EmbeddedRouter, last: number) {
  const options = { replays: true };
  await using source = await SourceClient.connect(
    router.url,
    "orders",
    options,
  );
  for (let n = 1; n <= last; n++) {
    await source.push({ id: { sequenceNumber: BigInt(n) }, json: { n } });
  }
  // This stores the offset, which a reset needs.
  await source.resumePositions();
}

Deno.test("a buffer delivers a producer's log again after each reset", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.apply({ source: "orders" }, { buffer });
  await sendLog(router, 2);
  for (const last of [3, 4]) {
    await run(router, "offsets reset orders --to earliest --yes");
    await sendLog(router, last);
  }
  await send(router, 5, 6);
  const [mail] = await shop.mended(6);
  assertEquals(mail, [1, 2, 1, 2, 3, 1, 2, 3, 4, 5, 6]);
});

Deno.test("a buffer delivers a resend after a restore", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.apply({ source: "orders" }, { buffer: { disk: { keep: "1h" } } });
  await send(router, 1);
  await shop.mended(1);
  await run(router, "backup create one");
  await send(router, 2, 3);
  await shop.mended(3);
  await run(router, "backup restore one");
  await until(() => send(router, 2).then(() => true, () => false));
  await send(router, 4);
  const [mail] = await shop.mended(4);
  // The buffer goes back too, to the cursor that the backup has.
  assertEquals(mail!.slice(-3), [3, 2, 4]);
});

Deno.test("a buffer delivers a file again whose records were in flight at the reset", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.apply(shop.file(), { buffer });
  shop.put(1);
  await shop.mended(1);
  await shop.apply(shop.file(), { buffer: { disk: { drain: true } } });
  shop.put(1);
  await until(async () =>
    (await router.stage("shop", "in.to-buffer"))?.recordsBuffered === 1n
  );
  await run(router, "offsets reset shop/in --to earliest --yes");
  await shop.apply(shop.file(), { buffer });
  shop.put(1);
  const [mail] = await shop.mended(3);
  assertEquals(mail, [1, 2, 1, 2, 3]);
});

Deno.test("a buffer delivers what a producer sends after its ack, as a pipeline without one does", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.apply({ source: "orders" }, { buffer });
  await send(router, 1);
  await send(router, 1, 2);
  // A job counts from 1 in each run.
  for (const n of [3, 4, 3]) {
    const records = [{
      id: { sourceId: "orders", sequenceNumber: 1n },
      payload: new TextEncoder().encode(JSON.stringify({ n })),
    }];
    const acks = await pushRaw(router.url, [{ batch: { records } }]);
    assertEquals(statuses(acks), { Accepted: 1 });
  }
  await using source = await SourceClient.connect(router.url, "orders");
  await source.push([1n, 2n].map((seconds) => ({
    id: { idempotencyKey: "door" },
    json: { n: 5 },
    eventTime: { seconds, nanos: 0 },
  })));
  await send(router, 6);
  const [mail] = await shop.mended(6);
  assertEquals(mail, [1, 1, 2, 3, 4, 3, 5, 5, 6]);
});

Deno.test("a buffer delivers a file that is read again after a reset, and after a restore", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.apply(shop.file(), { buffer: { disk: { keep: "1h" } } });
  await run(router, "backup create one");
  const gotAfter = async (line: string, last: number) => {
    const from = shop.mail.got.length;
    await run(router, line);
    shop.put(1);
    await shop.mended(last);
    return shop.mail.got.slice(from);
  };
  shop.put(2);
  await shop.mended(2);
  // The buffer goes back too, so it first sends what it keeps.
  assertEquals(await gotAfter("backup restore one", 3), [1, 2, 1, 2, 3]);
  assertEquals(
    await gotAfter("offsets reset shop/in.to-buffer --to earliest --yes", 4),
    [1, 2, 3, 4],
  );
});

Deno.test("behind a buffer, dedupe by the idempotency key drops what is sent again after its ack", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await shop.applyStages([
    { id: "in", source: "orders" },
    { id: "once", dedupe: { key: "idempotency_key", within: "1h" } },
  ], { buffer });
  await send(router, 1);
  await send(router, 1, 2);
  await shop.mended(2);
  await send(router, 2, 1, 3);
  assertEquals(await shop.mended(3), [[1, 2, 3], [1, 2, 3]]);
});

Deno.test("a buffer delivers a state that a source service reports again", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  const service = await serveSource(async function* ({ sourceId, positions }) {
    for (const [at, n] of [1, 2, 1, 3].entries()) {
      const sequenceNumber = BigInt(at + 1), idempotencyKey = Uint8Array.of(n);
      if (sequenceNumber < (positions.get(0) ?? 1n)) continue;
      yield { id: { sourceId, sequenceNumber, idempotencyKey }, json: { n } };
    }
  }, { address: "127.0.0.1:0", signals: false });
  const { url } = router.dialed.use(service);
  await shop.apply({ source: { url } }, { buffer });
  const [mail] = await shop.mended(3);
  assertEquals(mail, [1, 2, 1, 3]);
});
