/**
 * Goal: a producer behind a proxy delivers each record once and in order, without a warning.
 * Method: nginx with its defaults, or a proxy with the habits of others, stands before a router. A sink
 * of the kit keeps the numbers of what it gets.
 */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { SourceClient } from "../../../clients/source_client.ts";
import { ConveyorError } from "../../../lib/base/errors.ts";
import { onWarning } from "../../../lib/base/log.ts";
import { serveSink } from "../../../lib/sdk/mod.ts";
import { AckStatus } from "../../../proto/messages/source.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { cuts, cuttingProxy } from "../../fixtures/net/cutting_proxy.ts";
import { Nginx, nginxMissing } from "../../fixtures/net/nginx.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";
import { outcomesIn } from "../../../clients/push_error.ts";

const test = testOrSkip.bind(undefined, nginxMissing());

async function shop() {
  const stack = new AsyncDisposableStack();
  const router = stack.use(await EmbeddedRouter.start());
  const state = {
    router,
    stored: [] as number[],
    warnings: [] as string[],
    /** Each write waits for this. */
    gate: Promise.resolve(),
    nginx: async (more = "") =>
      stack.use(
        await Nginx.start(
          `${more} location / { grpc_pass ${
            router.url.replace("http", "grpc")
          }; }`,
        ),
      ),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
  stack.use(
    await serveSink({
      writeBatch: async (records) => {
        await state.gate;
        for (const { key } of records) {
          state.stored.push(Number(new TextDecoder().decode(key)));
        }
      },
    }, registered(router.url, "store")),
  );
  await router.apply(
    "{ id: p, enabled: true, stages: [{ id: shop, source: shop }, { id: store, sink: store }], edges: [shop -> store] }",
  );
  stack.defer(onWarning((text) => state.warnings.push(text)));
  return state;
}

const upTo = (count: number, from = 1) =>
  Array.from({ length: count }, (_, at) => from + at);
const unnumbered = (n: number, bytes: number) => ({
  key: new TextEncoder().encode(`${n}`),
  payload: new Uint8Array(bytes),
});
const record = (n: number, bytes: number) => ({
  ...unnumbered(n, bytes),
  id: { sequenceNumber: BigInt(n) },
});

for (const kind of ["numbered", "unnumbered", "sidecar"]) {
  test(`${kind} records pass nginx while far more than its 1 MiB is in flight`, async () => {
    await using state = await shop();
    const { url } = await state.nginx("keepalive_requests 3;");
    await using source = kind === "sidecar"
      ? await SourceClient.connectToSidecar(url, "shop")
      : await SourceClient.connect(url, "shop");
    const make = kind === "unnumbered" ? unnumbered : record;
    const { rejected } = await source.pushAll(
      upTo(3_000).map((n) => make(n, 4_000)),
    );
    assertEquals([rejected, state.warnings], [0, []]);
    assertEquals(state.stored, upTo(3_000));
  });
}

test("a record above nginx's limit is rejected with the reason, and passes after the advice", async () => {
  await using state = await shop();
  const records = upTo(5).map((n) => record(n, n === 3 ? 1_500_000 : 100));
  {
    const { url } = await state.nginx();
    await using source = await SourceClient.connect(url, "shop");
    const outcomes = await source.push(records).catch(outcomesIn);
    assertEquals(state.stored, [1, 2, 4, 5]);
    assertEquals(outcomes[2]!.status, AckStatus.Rejected);
    assertMatch(outcomes[2]!.error, /15000\d\d bytes.*client_max_body_size 0/);
  }
  const advised = await blockUnder(
    "docs/reference/services.md",
    "Behind a proxy",
    "nginx",
  );
  await using nginx = await Nginx.start(
    advised.replace("127.0.0.1:50051", new URL(state.router.url).host),
  );
  await using source = await SourceClient.connect(nginx.url, "shop");
  await source.push([record(6, 1_500_000)]);
  assertEquals(state.stored.at(-1), 6);
});

test("a large record that waits for its sink outlasts nginx's read timeouts", async () => {
  await using state = await shop();
  const gate = Promise.withResolvers<void>();
  state.gate = gate.promise;
  const nginx = await state.nginx("grpc_read_timeout 600ms;");
  await using source = await SourceClient.connect(nginx.url, "shop");
  const pushed = source.push([record(1, 500_000)]);
  await until(async () => await nginx.errors("timed out") >= 7);
  gate.resolve();
  assertEquals((await pushed)[0]!.error, "");
  assertEquals([state.stored, state.warnings], [[1], []]);
});

test("a proxy that denies the stream fails the push", async () => {
  await using nginx = await Nginx.start("location / { return 403; }");
  await using source = await SourceClient.connect(nginx.url, "shop");
  await assertRejects(() => source.push([record(1, 1)]), ConveyorError, "403");
});

Deno.test("a push outlasts each way in which a proxy ends a stream", async (t) => {
  await using state = await shop();
  let from = 1;
  for (const [name, cut] of Object.entries(cuts)) {
    await t.step(name, async () => {
      await using proxy = await cuttingProxy(state.router.url, 50_000, cut);
      await using source = await SourceClient.connect(proxy.url, "shop");
      const numbers = upTo(100, from);
      from += numbers.length;
      const outcomes = await source.push(numbers.map((n) => record(n, 1_000)));
      assertEquals(outcomes.filter(({ error }) => error), []);
      assertEquals([state.stored.splice(0), state.warnings], [numbers, []]);
      assert(proxy.cuts > 0 && proxy.cuts < 8, `${proxy.cuts} cuts`);
    });
  }
});
