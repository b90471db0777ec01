/**
 * Goal: a backlog from each kind of source reaches Parquet in large files, and waits for no linger. Method: the linger
 * is a minute, and each backlog is a little larger than the window of its source.
 */
import { assertEquals, assertLess } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import {
  backlogs,
  lakeIds,
  lakePipeline,
  writtenBy,
} from "../../fixtures/routers/backlogs.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";

const batch = { max_records: 80_000, max_bytes: 24 << 20, linger: "1m" };

/** With a `step` above 1, a filter leaves room in the router, so only the source knows that it waits. */
const cases = [
  { kind: "push", total: 35_000, step: 10, firstMin: 1_900 },
  { kind: "pushAll", total: 25_000, step: 1, firstMin: 20_000 },
  { kind: "pulled", total: 25_000, step: 1, firstMin: 19_500 },
  { kind: "pulledBySidecar", total: 25_000, step: 10, firstMin: 1_900 },
  { kind: "pages", total: 3_000, step: 10, firstMin: 100 },
  { kind: "pagesBySidecar", total: 3_000, step: 10, firstMin: 100 },
  { kind: "router", total: 6_000, step: 1, firstMin: 500 },
  { kind: "routerWithFewRecords", total: 600, step: 1, firstMin: 100 },
  { kind: "routerWithFewBytes", total: 1_000, step: 1, firstMin: 50 },
  { kind: "routerWithRate", total: 400, step: 1, firstMin: 1 },
  { kind: "file", total: 130_000, step: 10, firstMin: 10_000 },
  { kind: "cursors", total: 105_000, step: 10, firstMin: 10_000 },
  { kind: "file", total: 110_000, step: 10, firstMin: 5_000, isBuffered: true },
] as const;

for (const { kind, total, step, firstMin, ...more } of cases) {
  const isBuffered = "isBuffered" in more;
  const name = isBuffered ? "a buffer" : kind;
  testOrSkip(
    isBuffered ? natsMissing : undefined,
    `a backlog of ${name} reaches Parquet before its linger ends`,
    async () => {
      await using nats = isBuffered ? await NatsServer.start() : undefined;
      await using router = await EmbeddedRouter.start();
      await using owned = new AsyncDisposableStack();
      const buffer = nats &&
        { jetstream: { servers: [nats.address], stream: "p" } };
      let startMs = 0;
      const apply = async (source: object): Promise<void> => {
        const pipeline = lakePipeline(router, source, step, batch);
        startMs = performance.now();
        await router.apply(JSON.stringify({ ...pipeline, buffer }));
      };
      await backlogs[kind]({ router, total, owned, apply });
      await until(async () => await writtenBy(router) > 0);
      assertLess(performance.now() - startMs, 60_000);
      const files = await lakeIds(router), ids = files.flat();
      assertLess(firstMin - 1, files[0]!.length);
      assertEquals(ids.findIndex((id, at) => id !== at * step), -1);
      if (kind.startsWith("push")) assertEquals(ids.length, total / step);
      // A service would wait for the acks of the rest, which lingers.
      assertEquals((await router.ctl("disable", "p")).code, 0);
    },
  );
}

testOrSkip(
  natsMissing,
  "a full buffer that is smaller than a batch ends the linger",
  async () => {
    await using nats = await NatsServer.start();
    await using router = await EmbeddedRouter.start();
    const servers = [nats.address];
    await router.apply(JSON.stringify({
      ...lakePipeline(router, { source: "app" }, 1, batch),
      buffer: { jetstream: { servers, stream: "p", max_bytes: 2 << 20 } },
    }));
    await using source = await SourceClient.connect(router.url, "app");
    const text = "x".repeat(10_000), startMs = performance.now();
    await source.pushAll(
      Array.from({ length: 250 }, (_, id) => ({ json: { id, text } })),
    );
    assertLess(performance.now() - startMs, 60_000);
    const [first = []] = await lakeIds(router);
    assertLess(99, first.length);
    assertEquals(first, [...first.keys()]);
  },
);
