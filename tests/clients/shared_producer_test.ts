/** One `SourceClient` with many callers, as in a web server, at a real router. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import {
  AckStatus,
  AdminClient,
  Code,
  ConveyorError,
  type RecordInput,
  SourceClient,
} from "@conveyor/grpc";
import { abandonedRecordsMax, pushBatchRecords } from "../../clients/limits.ts";
import { tokenLine } from "../../lib/core/net/access/tokens_file.ts";
import { TcpProxy } from "../fixtures/net/tcp_proxy.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../fixtures/routers/router_setup.ts";
import { until } from "../fixtures/time/until.ts";
import { outcomesIn } from "../../clients/push_error.ts";

const range = (length: number, first = 1) =>
  Array.from({ length }, (_, at) => first + at);
const failure = (push: Promise<unknown>) =>
  assertRejects(() => push, ConveyorError);

/** A pipeline whose sink stores numbers, once `gate` has resolved. */
async function pipeline(
  setup: RouterSetup,
  gate?: Promise<void>,
): Promise<number[]> {
  const stored: number[] = [];
  await setup.sink("store", async (record) => {
    await gate;
    stored.push(numberOf(record));
  });
  await (await setup.admin()).createPipeline(line("store"));
  return stored;
}

Deno.test("a bad record fails only its own push, and names its field", async () => {
  await using setup = await RouterSetup.start();
  const stored = await pipeline(setup);
  const source = await setup.source();
  const bad: Record<string, object> = {
    "metadata[a]": { metadata: { a: null } },
    "metadata": { metadata: "a" },
    "key": { key: 7 },
    "payload": { payload: "a" },
    "recordType": { recordType: 7 },
    "cells": { cells: 7 },
    "eventTime": { eventTime: "today" },
    "ingestionTime": { ingestionTime: new Date() },
    "id.partition": { id: { partition: -1 } },
    "id.idempotencyKey": { id: { idempotencyKey: 7 } },
    "id.sourceId": { id: { sourceId: "other" } },
  };
  await Promise.all(
    Object.entries(bad).map(async ([field, record], at) => {
      const refused = failure(
        source.push([{ json: -1 }, { payload: Uint8Array.of(50), ...record }]),
      );
      await source.push({ json: at, metadata: { referer: undefined } });
      assertEquals((await refused).details[0]?.field, `records[1].${field}`);
    }),
  );
  for (const other of [null, "a", new Set(), Promise.resolve(), new Array(1)]) {
    const { code } = await failure(source.push(other as RecordInput));
    assertEquals(code, Code.InvalidArgument);
  }
  await failure(source.push({ id: { sequenceNumber: 2n ** 64n } }));
  await failure(source.giveUp([{ sequenceNumber: -1n }]));
  await source.push({ json: 11 });
  assertEquals(stored, range(12, 0));
});

Deno.test("records above a client's message limit fail alone", async () => {
  await using setup = await RouterSetup.start();
  const stored = await pipeline(setup);
  await using source = await SourceClient.connect(setup.url, "numbers", {
    messageBytesMax: 10_000,
  });
  const padded = (n: number) => ({ text: `${n}`.padEnd(n ? 4_000 : 20_000) });
  const outcomes = await Promise.all(
    [[1, 2, 3], [0], [4]].map((each) =>
      source.push(each.map(padded)).catch(outcomesIn)
    ),
  );
  assertEquals(outcomes.flat().map(({ error }) => error !== ""), [
    false,
    false,
    false,
    true,
    false,
  ]);
  assertEquals(stored, [1, 2, 3, 4]);
});

Deno.test("no push passes earlier ones at a small buffer", async () => {
  await using setup = await RouterSetup.start({
    flow: { bufferBytesMax: 32_768 },
  });
  const stored = await pipeline(setup);
  const source = await setup.source();
  // The last pushes exceed the largest shared batch, and fit into the buffer.
  await Promise.all(
    range(70).map((n) => source.push({ key: "k", text: `${n}`.padEnd(1_000) })),
  );
  assertEquals(stored, range(70));
});

for (const kind of ["fresh", "numbered"]) {
  Deno.test(`a producer of ${kind} records recovers when its token is good again`, async () => {
    const tokens = (token: string) =>
      tokenLine("admin", { role: "operator", name: "admin" }) +
      tokenLine(token, { role: "source", name: token });
    await using setup = await RouterSetup.start({
      access: { tokens: tokens("first") },
    });
    const stored: number[] = [];
    const connect = { bearerToken: "admin" };
    await setup.sink("store", (record) => void stored.push(numberOf(record)), {
      register: {
        router: setup.url,
        service: { serviceId: "store-1", name: "store" },
        connect,
      },
    });
    await using admin = await AdminClient.connect(setup.url, connect);
    await admin.createPipeline(line("store"));
    let token = "";
    await using source = await SourceClient.connect(setup.url, "numbers", {
      bearerToken: () => token,
    });
    const push = (n: number) =>
      source.push(kind === "fresh" ? { json: n } : numbers(1, n));
    await failure(push(1));
    token = "first";
    await push(2);
    setup.router.renew({ tokens: tokens("second") });
    await failure(push(3));
    await failure(push(4));
    token = "second";
    await push(5);
    // The offset must not pass a number that has not arrived.
    assertEquals(stored, kind === "fresh" ? [2, 5] : range(5));
  });
}

Deno.test("a push ends at its timeout or signal, and the others go on", async () => {
  await using setup = await RouterSetup.start();
  const gate = Promise.withResolvers<void>();
  const stored = await pipeline(setup, gate.promise);
  const source = await setup.source();
  const left = new AbortController();
  const { signal } = left;
  const patient = source.push({ json: 1 });
  const aborted = [2, 3].map((json) =>
    failure(source.push({ json }, { signal }))
  );
  const late = await failure(source.push({ json: 4 }, { timeoutMs: 20 }));
  assertEquals(late.code, Code.DeadlineExceeded);
  assertStringIncludes(late.message, "may still arrive");
  left.abort();
  aborted.push(failure(source.push({ json: -1 }, { signal })));
  for (const { code } of await Promise.all(aborted)) {
    assertEquals(code, Code.Canceled);
  }
  gate.resolve();
  await patient;
  await source.push({ json: 5 }, { timeoutMs: 60_000 });
  assertEquals(stored, range(5));
});

Deno.test("a higher number does not pass a push whose signal had aborted before", async () => {
  await using setup = await RouterSetup.start();
  const stored = await pipeline(setup);
  const source = await setup.source();
  await failure(source.push(numbers(1), { signal: AbortSignal.abort() }));
  await source.push(numbers(1, 2));
  await source.push(numbers(1));
  assertEquals(stored, [1, 2]);
});

Deno.test("the headers of a request arrive as metadata, and a missing body is refused", async () => {
  await using setup = await RouterSetup.start();
  const stored: unknown[] = [];
  await setup.sink("store", ({ metadata }) => void stored.push(metadata.a));
  await (await setup.admin()).createPipeline(line("store"));
  const source = await setup.source();
  for (const metadata of [new Headers({ a: "1" }), new Map([["a", "2"]])]) {
    const { message } = await failure(
      source.push({ json: undefined, metadata } as object),
    );
    assertStringIncludes(message, "record.json");
    await source.push({ metadata } as object);
  }
  assertEquals(stored, ["1", "2"]);
});

Deno.test("abandoned pushes do not pile up while the router is away", async () => {
  await using setup = await RouterSetup.start();
  const stored = await pipeline(setup);
  await using proxy = new TcpProxy(Number(new URL(setup.url).port));
  await using source = await SourceClient.connect(proxy.url, "numbers");
  proxy.hold();
  await Promise.all(
    range(2_000).map((json) =>
      failure(source.push({ json }, { timeoutMs: 1 }))
    ),
  );
  const patient = source.push({ json: 0 });
  proxy.release();
  await patient;
  assertEquals(stored, [...range(pushBatchRecords), 0]);
});

Deno.test("abandoned records with numbers are kept up to a bound, so a retry loses none", async () => {
  await using setup = await RouterSetup.start();
  const gate = Promise.withResolvers<void>();
  const stored = await pipeline(setup, gate.promise);
  const source = await setup.source();
  for (let first = 1; first < abandonedRecordsMax; first += 1_000) {
    await failure(source.push(numbers(1_000, first), { timeoutMs: 1 }));
  }
  const last = numbers(1, abandonedRecordsMax + 1);
  assertEquals((await failure(source.push(last))).code, Code.ResourceExhausted);
  gate.resolve();
  await until(() => stored.length === abandonedRecordsMax);
  await source.push(last);
  assertEquals(stored, range(abandonedRecordsMax + 1));
});

Deno.test("drain() waits for open pushes, refuses new ones, and closes", async () => {
  await using setup = await RouterSetup.start();
  const stored = await pipeline(setup);
  const source = await setup.source();
  const one = source.push({ json: 0 });
  const all = source.pushAll(range(1_200).map((json) => ({ json })));
  const drained = source.drain();
  assertEquals((await failure(source.push({ json: -1 }))).code, Code.Canceled);
  await Promise.all([drained, source.drain()]);
  assertEquals(stored, range(1_201, 0));
  assertEquals((await one)[0]?.status, AckStatus.Accepted);
  assertEquals((await all).accepted, 1_200);
  await failure(source.resumePositions());
});

Deno.test("drain() does not wait for abandoned pushes, or beyond its own limit", async () => {
  await using setup = await RouterSetup.start();
  const gate = Promise.withResolvers<void>();
  await pipeline(setup, gate.promise);
  const impatient = await setup.source();
  const late = failure(impatient.push({ json: 1 }, { timeoutMs: 20 }));
  await impatient.drain();
  assertEquals((await late).code, Code.DeadlineExceeded);
  for (const limit of [{ timeoutMs: 20 }, { signal: AbortSignal.abort() }]) {
    const source = await setup.source();
    const open = failure(source.push({ json: 2 }));
    await source.drain(limit);
    assertStringIncludes((await open).message, "may still arrive");
  }
  gate.resolve();
});

Deno.test("pushAll() sends nothing after a bad record", async () => {
  await using setup = await RouterSetup.start();
  const stored = await pipeline(setup);
  const source = await setup.source();
  const records = numbers(2_000);
  Object.assign(records[pushBatchRecords]!, { key: 7 });
  await failure(source.pushAll(records));
  await source.drain();
  assertEquals(stored, range(pushBatchRecords));
});
