/** `json` and `text` on the way from a client through a service and back, and their types. */
import { assertEquals, assertRejects, assertThrows } from "@std/assert";
import { deepStrictEqual } from "node:assert";
import { withPayload } from "../../clients/records.ts";
import { listenerUrl } from "../../lib/base/address_forms.ts";
import { serveLookup, serveSink, serveTransform } from "../../lib/sdk/mod.ts";
import {
  chain,
  ConveyorError,
  type ConveyorRecord,
  LookupClient,
  type OnceStage,
  type RecordInit,
  type RecordInput,
  type ReturnedRecord,
  RouterServer,
  runOnce,
  SinkClient,
  SourceClient,
  TransformClient,
} from "../../mod.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";

interface Order {
  total: number;
}

const at = { address: "127.0.0.1:0", signals: false };
const id = { sourceId: "shop", sequenceNumber: 1n };
const order = { id, json: { total: 3 } };

Deno.test("a sink reads the json and the text that a client sends", async () => {
  const texts: string[] = [], totals: number[] = [];
  await using each = await serveSink(({ text }) => void texts.push(text), at);
  await using client = await SinkClient.connect(each.url, "s");
  await client.writeBatch({ records: [{ id, json: { big: 2n ** 60n } }] });
  await Array.fromAsync(
    client.writeStream([{ id, text: "é" }, { id, json: null }]),
  );
  assertEquals(texts, ['{"big":1152921504606846976}', "é", "null"]);
  await using whole = await serveSink<Order>({
    writeBatch: (records) =>
      Promise.resolve(
        void totals.push(...records.map(({ json }) => json.total)),
      ),
  }, at);
  await using batches = await SinkClient.connect(whole.url, "s");
  await batches.writeBatch({ records: [order] });
  assertEquals(totals, [3]);
});

Deno.test("a lookup reads json", async () => {
  await using server = await serveLookup<Order>(
    ({ json }) => ({ total: json.total.toFixed() }),
    at,
  );
  await using client = await LookupClient.connect(server.url, "l");
  const { results } = await client.batchLookup([order]);
  for (const { lookupData } of [await client.lookup(order), results[0]!]) {
    assertEquals(new TextDecoder().decode(lookupData.total), "3");
  }
});

Deno.test("a batch transform changes json, and its client reads it", async () => {
  await using server = await serveTransform<Order, number>({
    transformBatch: (records) =>
      Promise.resolve(
        records.map((record) => ({ ...record, json: record.json.total * 2 })),
      ),
  }, at);
  await using client = await TransformClient.connect(server.url, "t");
  const { results } = await client.processBatch({ records: [order] });
  results.push(...await Array.fromAsync(client.processStream([order])));
  const records = results.flatMap(({ outputRecords }) => outputRecords);
  assertEquals(records.map(({ json, text }) => [json, text]), [
    [6, "6"],
    [6, "6"],
  ]);
  const plain: ConveyorRecord = { ...records[0]! };
  deepStrictEqual(records[0], plain);
});

Deno.test("a source pushes json to the url of a router", () =>
  inFolder(async (dataDir) => {
    await using router = new RouterServer({
      grpcAddr: at.address,
      httpAddr: "",
      dataDir,
    });
    assertThrows(() => router.url, ConveyorError, "call start() first");
    const { grpc } = await router.start();
    assertEquals(router.url, `http://${grpc}`);
    const arrived: unknown[] = [];
    await using sink = await serveSink(({ json }) => void arrived.push(json), {
      ...at,
      register: {
        router: router.url,
        service: { serviceId: "a", name: "archive" },
      },
    });
    assertEquals(sink.url, `http://${sink.address}`);
    await router.apply({
      id: "orders",
      enabled: true,
      stages: [{ id: "in", source: "shop" }, { id: "out", sink: "archive" }],
      edges: ["in -> out"],
    });
    await using source = await SourceClient.connect(router.url, "shop");
    await assertRejects(
      () => source.push([JSON.parse('{ "id": 7, "total": 3 }')]),
      ConveyorError,
      'no field "total"; to send data, write { json: data }',
    );
    const [outcome] = await source.push([order]);
    assertEquals(outcome?.error, "");
    assertEquals(arrived, [order.json]);
  }));

Deno.test("a url has the scheme of TLS, and a host that can be dialed", () => {
  assertEquals(listenerUrl("0.0.0.0:1", false), "http://127.0.0.1:1");
  assertEquals(listenerUrl("[::]:1", true), "https://[::1]:1");
  assertEquals(listenerUrl("unix:/a.sock", false), "unix:/a.sock");
});

Deno.test("a client refuses a view that it cannot send", async () => {
  await using server = await serveSink(() => {}, at);
  await using client = await SinkClient.connect(server.url, "s");
  const faults = [
    [{ json: 1, text: "1" }, 'both "json" and "text"'],
    [{ json: 1, bytes: Uint8Array.of(49) }, 'both "json" and "bytes"'],
    [{ total: 3 }, 'a record has no field "total"'],
    [{ key: "a", total: 3 }, 'a record has no field "total"'],
    [{ key: "a", json: undefined }, '"record.json": must be a JSON value'],
    [{ key: "a", text: undefined }, '"record.text": must be a string'],
    [{ key: "a", bytes: "1" }, '"record.bytes": must be a Uint8Array'],
    [{ text: "\ud800" }, "record.text"],
    [{ key: "\ud800" }, "record.key"],
    [{ eventTime: new Date("soon") }, '"eventTime" must be a valid Date'],
    [{ json: { a: NaN } }, "record.json.a"],
  ] as const;
  for (const [views, message] of faults) {
    const records = [{ id, ...views }];
    await assertRejects(
      () => client.writeBatch({ records }),
      ConveyorError,
      message,
    );
    await assertRejects(
      () => Array.fromAsync(client.writeStream(records)),
      ConveyorError,
      message,
    );
  }
});

Deno.test("a client sends a key alone, and a transform passes it on", async () => {
  const arrived: string[] = [];
  await using server = await serveSink(
    ({ key, text }) => void arrived.push(`${key}=${text}`),
    at,
  );
  await using client = await SinkClient.connect(server.url, "s");
  await using same = await serveTransform(
    (it) => [it, { ...it }, { key: "a" }],
    at,
  );
  await using transform = await TransformClient.connect(same.url, "t");
  const records = [{ id, key: "a" }, { id, key: "a", payload: undefined }];
  const { results } = await transform.processBatch({ records: [records[0]!] });
  await Array.fromAsync(
    client.writeStream([...records, ...results[0]!.outputRecords]),
  );
  assertEquals(arrived, Array(5).fill("97="));
});

Deno.test("a client refuses json beside a payload, with advice that works", () => {
  const both = { payload: Uint8Array.of(49), json: 2 };
  for (const record of [both, { ...both, json: undefined }]) {
    assertThrows(
      () => withPayload(record),
      ConveyorError,
      'set "payload" to undefined',
    );
  }
  assertEquals(withPayload({ ...both, payload: undefined }), {
    payload: Uint8Array.of(50),
  });
});

Deno.test("json keeps its type from an iterable through a closure to a callback", async () => {
  const totals: number[] = [];
  await runOnce<Order>({
    id: "typed",
    stages: [
      { id: "in", source: [{ total: 3 }] },
      {
        id: "tax",
        function: ({ json }) => ({ json: { total: json.total + 1 } }),
      },
      { id: "out", sink: ({ json }) => totals.push(json.total) },
    ],
    edges: ["in -> tax -> out"],
  });
  assertEquals(totals, [4]);
  [
    // @ts-expect-error: an item is no order
    { id: "in", source: [{ sum: 3 }] },
    // @ts-expect-error: the closure returns no order
    { id: "tax", function: ({ json }) => ({ json: json.total }) },
    // @ts-expect-error: an order has no such field
    { id: "out", sink: ({ json }) => json.sum },
  ] satisfies OnceStage<Order>[];
});

Deno.test("a client, a service and a closure take a string as key and a Date as eventTime", async () => {
  const fields = { key: "é", eventTime: new Date(-1) };
  const arrived: unknown[] = [];
  const note = ({ key, eventTime }: ConveyorRecord) =>
    void arrived.push([[...key], eventTime]);
  await using sink = await serveSink(note, at);
  await using writer = await SinkClient.connect(sink.url, "s");
  await writer.writeBatch({ records: [{ ...order, ...fields }] });
  await Array.fromAsync(writer.writeStream([{ id, ...fields }]));
  await using transform = await serveTransform(
    (record) => ({ ...record, ...fields }),
    at,
  );
  await using client = await TransformClient.connect(transform.url, "t");
  const { results } = await client.processBatch({ records: [order] });
  note(results[0]!.outputRecords[0]!);
  await runOnce(
    chain("p", [1]).through(({ json }) => ({ json, ...fields })).into(note),
  );
  const expected = [[0xc3, 0xa9], { seconds: -1n, nanos: 999_000_000 }];
  assertEquals(arrived, Array(4).fill(expected));
});

/** The type check fails if a program can no longer read the records that it has built. */
export function partsOf(
  sent: RecordInit,
  returned: ReturnedRecord,
): [Uint8Array | undefined, bigint | undefined, number | undefined] {
  return [sent.key, sent.eventTime?.seconds, returned.eventTime?.nanos];
}

Deno.test("a string as the idempotency key is sent as UTF-8", () => {
  const sent: RecordInput = withPayload({ id: { ...id, idempotencyKey: "é" } });
  const bytes: Uint8Array | undefined = sent.id?.idempotencyKey;
  assertEquals(bytes, Uint8Array.of(0xc3, 0xa9));
  assertEquals(sent.id?.sequenceNumber, 1n);
  assertThrows(
    () => withPayload({ id: { idempotencyKey: "\ud800" } }),
    ConveyorError,
    "record.id.idempotencyKey",
  );
});
