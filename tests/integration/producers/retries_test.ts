/** Goal: the retries of a caller that leaves make one record. Method: a sink that keeps each repeat holds its first call. */
import { assertEquals, assertRejects } from "@std/assert";
import { PushError } from "@conveyor/grpc";
import { freePort } from "../../fixtures/process/free_ports.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { eventCaller } from "../../fixtures/services/event_caller.ts";

/** Each attempt has the same idempotency key. */
type Send = (text: string, timeoutMs: number) => Promise<unknown>;

async function passOutage(setup: RouterSetup, send: Send): Promise<void> {
  const stored: string[] = [];
  const mended = Promise.withResolvers<void>();
  await setup.sink("store", async ({ payload }) => {
    stored.push(new TextDecoder().decode(payload));
    await mended.promise;
  });
  const leave = () => assertRejects(() => send("1", 300));
  await until(async () => await leave() && stored.length > 0);
  await leave();
  const admin = await setup.admin();
  const underWay = async () =>
    (await admin.metrics()).conveyor_records_under_way;
  // A later record in the router shows that it has seen the caller leave.
  const before = await underWay(), later = send("2", 60_000);
  await until(async () => await underWay() > before);
  const waiting = send("1", 60_000);
  mended.resolve();
  await Promise.all([waiting, later]);
  assertEquals(stored, ["1", "2"]);
  // The caller has had its ack, so it wants the record again.
  await send("1", 60_000);
  assertEquals(stored, ["1", "2", "1"]);
}

Deno.test("the retries of a Push call make one record", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  await using caller = await eventCaller(setup.url);
  await passOutage(
    setup,
    (text, timeoutMs) => caller.push({ text, idempotencyKey: "a" }, timeoutMs),
  );
});

Deno.test("the retries of two clients make one record", async () => {
  await using setup = await RouterSetup.start();
  await (await setup.admin()).createPipeline(line("store"));
  const stored: string[] = [];
  const mended = Promise.withResolvers<void>();
  await setup.sink("store", async ({ payload }) => {
    stored.push(new TextDecoder().decode(payload));
    await mended.promise;
  });
  const order = { id: { idempotencyKey: "a" }, text: "1" };
  const clients = [await setup.source(), await setup.source()];
  const pushes = clients.map((client) => client.push(order));
  const admin = await setup.admin();
  await until(async () =>
    (await admin.metrics()).conveyor_records_joined_total === 1
  );
  mended.resolve();
  await Promise.all(pushes);
  assertEquals(stored, ["1"]);
});

Deno.test("the retries of a webhook make one record", async () => {
  await using setup = await RouterSetup.start();
  const listen = `127.0.0.1:${freePort()}`;
  await (await setup.admin()).apply({
    id: "line",
    enabled: true,
    stages: [
      { id: "in", connector: { http: { listen, id_with_body: false } } },
      { id: "out", sink: "store" },
    ],
    edges: ["in -> out"],
  });
  await passOutage(setup, async (body, timeoutMs) => {
    const answer = await fetch(`http://${listen}`, {
      method: "POST",
      headers: { "idempotency-key": "a" },
      body,
      signal: AbortSignal.timeout(timeoutMs),
    });
    assertEquals(await answer.json(), { accepted: 1 });
  });
});

for (const isNumbered of [false, true]) {
  Deno.test(`pushAll keeps its order across a resume, ${isNumbered ? "with" : "without"} numbers`, async () => {
    await using setup = await RouterSetup.start();
    const admin = await setup.admin();
    await admin.createPipeline({ ...line("store"), enabled: false });
    const stored = await setup.store();
    const source = await setup.source();
    const resumed = Promise.withResolvers<void>();
    const second = Promise.withResolvers<void>();
    // The first rejection reaches `pushAll` only after the second batch is on its way.
    const push = source.push.bind(source);
    let batches = 0;
    source.push = (...call) => {
      if (++batches > 1) second.resolve();
      return push(...call).catch(async (error) => {
        await admin.enablePipeline("line");
        resumed.resolve();
        await second.promise;
        throw error;
      });
    };
    const [first, last] = numbers(2).map((record) =>
      isNumbered ? record : { ...record, id: undefined }
    );
    async function* input() {
      yield first;
      await resumed.promise;
      yield last;
    }
    const error = await assertRejects(() => source.pushAll(input()), PushError);
    await push(error.records);
    assertEquals(stored, [1, 2]);
  });
}

Deno.test("pushAll ends if an override of push repeats a rejected batch after a resume", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline({ ...line("store"), enabled: false });
  const stored = await setup.store();
  const source = await setup.source();
  const push = source.push.bind(source);
  source.push = (...call) =>
    push(...call).catch(async () => {
      await admin.enablePipeline("line");
      return await push(...call);
    });
  await source.pushAll(numbers(1));
  assertEquals(stored, [1]);
});
