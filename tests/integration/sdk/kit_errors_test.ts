/** Goal: an error means the same in each handler. Method: a handler fails more often than a record may. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { runOnce, SinkClient, TransformClient } from "@conveyor/grpc";
import {
  Code,
  ConveyorError,
  serveLookup,
  serveSink,
  serveTransform,
  testRecord,
} from "@conveyor/grpc/connector";
import { kitLine, local } from "../../fixtures/routers/kit_line.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { responseIn } from "../../fixtures/services/write_response.ts";

const quota = new ConveyorError(Code.ResourceExhausted, "used up");
const waits = [
  quota,
  new ConveyorError(Code.Unavailable, "away"),
  Object.assign(new Error("slow down"), { status: 429 }),
];

/** Throws the queued errors, and then notes the records that pass. */
class Api {
  readonly errors: Error[] = [];
  readonly passed: string[] = [];

  readonly call = <R extends { text: string }>(record: R): R => {
    if (this.errors.length > 0) throw this.errors.shift();
    this.passed.push(record.text);
    return record;
  };
}

const services = {
  "a transform": async ({ call }: Api) => ({
    transform: await serveTransform(call, local),
  }),
  "a transformBatch that throws": async ({ call }: Api) => ({
    transform: await serveTransform({
      transformBatch: (all) => Promise.resolve(all.map(call)),
    }, local),
  }),
  "a transformBatch that returns errors": async ({ call, errors }: Api) => ({
    transform: await serveTransform({
      transformBatch: (all) =>
        Promise.resolve(all.map((each) => errors.shift() ?? call(each))),
    }, local),
  }),
  "a sink": async ({ call }: Api) => ({ sink: await serveSink(call, local) }),
  "a writeBatch that throws": async ({ call }: Api) => ({
    sink: await serveSink({ writeBatch: (all) => all.forEach(call) }, local),
  }),
  "a writeBatch that returns errors": async ({ call, errors }: Api) => ({
    sink: await serveSink({
      writeBatch: (all) => all.map((each) => errors.shift() ?? void call(each)),
    }, local),
  }),
  "a lookup": async ({ call }: Api) => ({
    lookup: await serveLookup((record) => ({ text: call(record).text }), local),
  }),
};

for (const [name, serve] of Object.entries(services)) {
  Deno.test(`${name}: records wait for a quota or an outage, but not for a permanent error`, async () => {
    const api = new Api();
    await using line = await kitLine(await serve(api));
    const bad = Object.assign(new Error("bad"), { permanent: true });
    api.errors.push(bad);
    await line.push("bad");
    for (const error of waits) {
      api.errors.push(error, error, error);
      await line.push(error.message);
    }
    assertEquals(api.passed, waits.map(({ message }) => message));
    assertEquals((await line.letters()).length, 1);
  });
}

Deno.test("a permanent error of a whole batch fails only the bad record", async () => {
  const stored: string[] = [];
  await using line = await kitLine({
    sink: await serveSink({
      writeBatch(records) {
        const texts = records.map(({ text }) => text);
        if (!texts.includes("bad")) return stored.push(...texts);
        throw Object.assign(new Error("bad"), { permanent: true });
      },
    }, local),
  });
  await line.push("1", "bad", "2");
  assertEquals(stored, ["1", "2"]);
});

Deno.test("a writeBatch that returns the rows of its driver gets advice", async () => {
  const writeBatch = () => JSON.parse('[{ "id": 1 }]');
  await using line = await kitLine({
    sink: await serveSink({ writeBatch }, local),
  });
  await line.push("1");
  assertStringIncludes((await line.letters()).join(), "return nothing");
});

Deno.test("the records of a closure wait too, and earlier ones do not run again", async () => {
  const errors = [...waits];
  const passed: number[] = [];
  const stored: number[] = [];
  await runOnce<{ n: number }>({
    id: "p",
    stages: [
      { id: "in", source: [{ n: 1 }, { n: 2 }, { n: 3 }] },
      {
        id: "call",
        function: (record) => {
          if (record.json.n === 2 && errors.length > 0) throw errors.shift();
          passed.push(record.json.n);
          return record;
        },
      },
      { id: "out", sink: ({ json }) => stored.push(json.n) },
    ],
    edges: ["in -> call -> out"],
  });
  assertEquals([passed, stored], [[1, 2, 3], [1, 2, 3]]);
});

Deno.test("a source is pulled again after a quota", async () => {
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  await (await setup.admin()).createPipeline(line("store"));
  const errors = [quota];
  await setup.pulled("numbers", async function* ({ sourceId }) {
    for (const record of numbers(2)) {
      yield { ...record, id: { ...record.id, sourceId } };
      if (errors.length > 0) throw errors.shift();
    }
  });
  await until(() => stored.includes(2));
  assertEquals(stored, [1, 2]);
});

Deno.test("a direct client gets a quota as the result of its record", async () => {
  const refuse = () => Promise.reject(quota);
  const batch = { records: [testRecord()] };
  await using transform = await serveTransform(refuse, local);
  await using sink = await serveSink(refuse, local);
  await using transforms = await TransformClient.connect(transform.url, "t");
  await using sinks = await SinkClient.connect(sink.url, "s");
  assertEquals(
    (await transforms.processBatch(batch)).results[0]!.errorMessage,
    "used up",
  );
  assertEquals(
    (await sinks.writeBatch(batch).catch(responseIn)).results[0]!.error,
    "used up",
  );
});
