/**
 * Goal: after a reset, a restore or a new pipeline, a record is no retry of one whose caller had left.
 * Method: a sink that keeps each repeat holds the first attempt until its caller has left.
 */
import { assertEquals, assertRejects } from "@std/assert";
import {
  AdminClient,
  BackupClient,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { eventCaller } from "../../fixtures/services/event_caller.ts";
import { until } from "../../fixtures/time/until.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { TwoSinks } from "../../fixtures/routers/two_sinks.ts";

/** Each attempt has the same idempotency key. */
type Send = (text: string, timeoutMs: number) => Promise<unknown>;

interface Caller {
  /** The source stage. */
  readonly input: object;
  readonly send: Send;
  readonly hasOffset?: boolean;
}

async function client(setup: RouterSetup, replays: boolean): Promise<Caller> {
  const source = await setup.source("numbers", { replays });
  return {
    input: { source: "numbers" },
    hasOffset: true,
    send: (text, timeoutMs) =>
      source.push({ id: { idempotencyKey: "a" }, text }, { timeoutMs }),
  };
}

const callers: Record<string, (setup: RouterSetup) => Promise<Caller>> = {
  "a client": (setup) => client(setup, false),
  "a client with replays": (setup) => client(setup, true),
  "a Push call": async (setup) => {
    const caller = setup.own(await eventCaller(setup.url));
    return {
      input: { source: "numbers" },
      hasOffset: true,
      send: (text, ms) => caller.push({ text, idempotencyKey: "a" }, ms),
    };
  },
  "a webhook": () => {
    const listen = `127.0.0.1:${freePort()}`;
    return Promise.resolve({
      input: { connector: { http: { listen, id_with_body: false } } },
      send: async (body, timeoutMs) => {
        const answer = await fetch(`http://${listen}`, {
          method: "POST",
          headers: { "idempotency-key": "a", connection: "close" },
          body,
          signal: AbortSignal.timeout(timeoutMs),
        });
        assertEquals(await answer.json(), { accepted: 1 });
      },
    });
  },
};

for (const [name, open] of Object.entries(callers)) {
  Deno.test(`the resend of ${name} is delivered after an ack, an edit, a new pipeline, a restore and a reset`, async () => {
    await using setup = await RouterSetup.start();
    const admin = await setup.admin();
    const backups = setup.own(await BackupClient.connect(setup.url));
    const { input, send, hasOffset } = await open(setup);
    const stages = [{ id: "in", ...input }, { id: "out", sink: "store" }];
    const pipeline = {
      id: "line",
      enabled: true,
      stages,
      edges: ["in -> out"],
    };
    const stored: string[] = [];
    let hold = Promise.withResolvers<void>();
    hold.resolve();
    await setup.sink("store", async ({ payload }) => {
      stored.push(new TextDecoder().decode(payload));
      await hold.promise;
    });
    await admin.apply(pipeline);

    // A port opens, and a sink returns, some time after the command.
    const deliver = (text: string) =>
      until(() => send(text, 60_000).then(() => true, () => false));
    const pending = async () =>
      (await admin.metrics()).conveyor_records_under_way;
    const countOf = (text: string) => stored.filter((it) => it === text).length;
    const resendAfter = async (
      text: string,
      step: () => Promise<unknown>,
      count = 2,
    ) => {
      await deliver(`before ${text}`);
      hold = Promise.withResolvers();
      const leave = () => assertRejects(() => send(text, 200));
      await until(async () => await leave() && countOf(text) > 0);
      await leave();
      // A later record in the flow shows that the router has seen the caller leave.
      const before = await pending();
      const behind = deliver(`behind ${text}`);
      await until(async () => await pending() > before);
      hold.resolve();
      await behind;
      await step();
      await deliver(text);
      assertEquals(countOf(text), count, text);
    };

    await resendAfter("retry", () => Promise.resolve(), 1);
    await resendAfter("same file", () => admin.apply(pipeline), 1);
    await resendAfter("ack", () => deliver("ack"));
    await resendAfter("edit", () =>
      admin.apply({
        ...pipeline,
        edges: [{
          from_stage: "in",
          to_stage: "out",
          condition: { expression: "true" },
        }],
      }));
    await resendAfter("apply", async () => {
      await admin.disablePipeline("line");
      await admin.deletePipeline("line");
      await admin.apply(pipeline);
    });
    await backups.create("one");
    await resendAfter("restore", () => backups.restore("one"));
    if (!hasOffset) return;
    const log = await setup.source("numbers", { replays: true });
    await log.push(numbers(1));
    await log.close();
    const checkpoints = await setup.checkpoints();
    await until(async () =>
      (await checkpoints.resumePositions("numbers")).size > 0
    );
    await resendAfter("reset", () => checkpoints.resetOffset("numbers", 0n));
  });
}

Deno.test("a sidecar delivers a resend after a restore", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  const backups = setup.own(await BackupClient.connect(setup.url));
  const stored: string[] = [];
  const hold = Promise.withResolvers<void>();
  const { url } = setup.ownDialed(
    await serveSink(async ({ payload }) => {
      stored.push(new TextDecoder().decode(payload));
      await hold.promise;
    }, { address: "127.0.0.1:0", signals: false }),
  );
  const sidecar = new Sidecar({
    sidecarId: "pod",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "numbers", type: "source" },
      { name: "signs", type: "source" },
      { name: "store", type: "sink", url },
    ],
  });
  await admin.createPipeline(line("store"));
  await admin.apply({
    id: "signs",
    enabled: true,
    stages: [{ id: "in", source: "signs" }, { id: "out", sink: "store" }],
    edges: ["in -> out"],
  });
  const { grpc } = await setup.own(sidecar).start();
  const caller = setup.own(await eventCaller(`http://${grpc}`));
  const send = (text: string, timeoutMs = 60_000) =>
    caller.push({ text, idempotencyKey: "a" }, timeoutMs);
  // The backup has the sidecar's registration, so that stays valid.
  await backups.create("one");
  await admin.disablePipeline("signs");

  const leave = () => assertRejects(() => send("1", 200));
  await until(async () => await leave() && stored.length > 0);
  await leave();
  hold.resolve();
  await send("2");
  await backups.restore("one");
  // The sidecar takes this record only when it has heard of the restore.
  await using signs = await SourceClient.connect(`http://${grpc}`, "signs");
  await signs.push({ text: "sign" });
  await send("1");
  assertEquals(stored, ["1", "2", "sign", "1"]);
});

Deno.test("a resend is delivered after its dead letter is discarded", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  const hold = Promise.withResolvers<void>();
  shop.mail.beforeAnswer = () => hold.promise;
  shop.book.blockedBy = 1;
  const retry = { max_attempts: 1 };
  await shop.apply(
    { source: "numbers" },
    {},
    { on_error: "dead_letter", retry },
  );
  await using caller = await eventCaller(router.url);
  const send = (text: string, ms = 60_000) =>
    caller.push({ text, idempotencyKey: text }, ms);
  await until(async () =>
    await assertRejects(() => send('{"n":1}', 200)) && shop.mail.got.length > 0
  );
  hold.resolve();
  await send('{"n":2}');
  const discarded = await router.ctl(
    "letters",
    "discard",
    "--pipeline",
    "shop",
    "--yes",
  );
  assertEquals(discarded.code, 0, discarded.stderr);
  shop.book.blockedBy = undefined;
  await send('{"n":1}');
  assertEquals(shop.book.got, [2, 1]);
});

Deno.test("the filtered events of a call are delivered, if the call fails after the filter is mended", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  const apply = (expression: string) =>
    router.apply(JSON.stringify({
      id: "shop",
      enabled: true,
      stages: [
        { id: "in", source: "numbers" },
        { id: "book", sink: { url: shop.book.url } },
      ],
      edges: [{
        from_stage: "in",
        to_stage: "book",
        condition: { expression },
      }],
    }));
  await apply("record.json.n > 1");
  const hold = Promise.withResolvers<void>();
  shop.book.beforeAnswer = () => hold.promise;
  const events = [1, 2].map((n) => ({
    text: `{"n":${n}}`,
    idempotencyKey: `${n}`,
  }));
  const first = await eventCaller(router.url);
  const failed = assertRejects(() => first.push(events));
  await shop.book.gets(2);
  await apply("true");
  await first[Symbol.asyncDispose]();
  await failed;
  await using second = await eventCaller(router.url);
  await using admin = await AdminClient.connect(router.url);
  const pushed = second.push(events);
  await until(async () =>
    (await admin.metrics()).conveyor_records_joined_total > 0
  );
  hold.resolve();
  await pushed;
  assertEquals(shop.book.got.toSorted(), [1, 2]);
});

Deno.test("a client delivers the filtered events of a push in flight, after the filter is mended", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  const apply = (condition: string) =>
    router.apply(JSON.stringify({
      id: "shop",
      enabled: true,
      stages: [
        { id: "in", source: "numbers" },
        { id: "book", sink: { url: shop.book.url } },
      ],
      edges: [{
        from_stage: "in",
        to_stage: "book",
        condition: { expression: condition },
      }],
    }));
  await apply("record.json.n == 2");
  const hold = Promise.withResolvers<void>();
  shop.book.beforeAnswer = () => hold.promise;
  const event = (n: number) => ({
    id: { idempotencyKey: `${n}` },
    json: { n },
  });
  await using source = await SourceClient.connect(router.url, "numbers");
  const leaving = new AbortController();
  const left = assertRejects(() =>
    source.push([event(1), event(2)], { signal: leaving.signal })
  );
  await shop.book.gets(2);
  // The acks of one stream keep their order, so the client then has the one of event 1.
  await source.push(event(3));
  leaving.abort();
  await left;
  await apply("true");
  const pushed = source.push([event(1), event(2)]);
  hold.resolve();
  await pushed;
  await source.push(event(4));
  assertEquals(shop.book.got, [2, 1, 4]);
});

Deno.test("a sidecar delivers a resend after its dead letter is discarded, and none after its replay", async () => {
  await using router = await EmbeddedRouter.start();
  await using shop = await TwoSinks.start(router, "shop");
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: router.url,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "numbers", type: "source" },
      { name: "signs", type: "source" },
      { name: "mail", type: "sink", url: shop.mail.url },
      { name: "book", type: "sink", url: shop.book.url },
    ],
  });
  const retry = { max_attempts: 1 };
  await router.apply(JSON.stringify({
    id: "shop",
    enabled: true,
    stages: [
      { id: "in", source: "numbers" },
      { id: "mail", sink: "mail" },
      { id: "book", sink: "book", on_error: "dead_letter", retry },
    ],
    edges: ["in -> mail", "in -> book"],
  }));
  const { grpc } = await sidecar.start();
  await using caller = await eventCaller(`http://${grpc}`);
  const send = (n: number, ms = 60_000) =>
    caller.push({ text: `{"n":${n}}`, idempotencyKey: `${n}` }, ms);
  const deadLetterWithoutAck = async (n: number) => {
    const hold = Promise.withResolvers<void>();
    shop.mail.beforeAnswer = () => hold.promise;
    shop.book.blockedBy = n;
    const leave = () => assertRejects(() => send(n, 200));
    await until(async () => await leave() && shop.mail.got.includes(n));
    await leave();
    hold.resolve();
    await send(n + 1);
    shop.book.blockedBy = undefined;
  };
  const letters = async (line: string) => {
    const args = `letters ${line} --pipeline shop`.split(" ");
    const { code, stderr } = await router.ctl(...args);
    assertEquals(code, 0, stderr);
  };
  await deadLetterWithoutAck(1);
  await letters("replay");
  await send(1);
  assertEquals([shop.mail.got, shop.book.got], [[1, 2], [2, 1]]);

  await deadLetterWithoutAck(3);
  await letters("discard --yes");
  // The sidecar takes this record only when it has heard of the discard.
  await router.apply(JSON.stringify({
    id: "signs",
    enabled: true,
    stages: [{ id: "in", source: "signs" }, { id: "mail", sink: "mail" }],
    edges: ["in -> mail"],
  }));
  await using signs = await SourceClient.connect(`http://${grpc}`, "signs");
  await signs.push({ json: { n: 9 } });
  await send(3);
  assertEquals(shop.book.got, [2, 1, 4, 3]);
});
