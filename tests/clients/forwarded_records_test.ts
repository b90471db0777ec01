/** A record that a program has got, changed and passed on: what arrives behind each client and service. */
import { assertEquals, assertRejects } from "@std/assert";
import { deepStrictEqual } from "node:assert";
import { withPayload } from "../../clients/records.ts";
import { noNulls, onlyNulls } from "../../lib/core/records/cell_marks.ts";
import {
  asStageInput,
  isChangedInput,
  withViews,
} from "../../lib/core/records/plain_views.ts";
import { serveSink, serveSource, serveTransform } from "../../lib/sdk/mod.ts";
import {
  chain,
  Code,
  ConveyorError,
  DeadLetterClient,
  type FunctionRecord,
  type RecordInit,
  RouterServer,
  runOnce,
  SinkClient,
  TransformClient,
} from "../../mod.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { until } from "../fixtures/time/until.ts";

const at = { address: "127.0.0.1:0", signals: false };
const id = { sourceId: "shop", sequenceNumber: 1n };
const text = '{ "total": 3 }', changed = '{"total":4}';

function received(given = text): FunctionRecord {
  const payload = new TextEncoder().encode(given), key = new Uint8Array();
  const fullId = { ...id, partition: 0, idempotencyKey: key };
  return withViews({ id: fullId, recordType: "", key, payload, metadata: {} });
}

const changes: readonly [
  (record: FunctionRecord) => RecordInit & { text?: string },
  string,
][] = [
  [(it) => it, text],
  [(it) => (it.json, it.text, it), text],
  [(it) => (it.json.total++, it), changed],
  [(it) => (it.json.total++, { ...it, recordType: "copy" }), changed],
  [(it) => (it.json = { total: it.json.total + 1 }, it), changed],
  [(it) => ({ ...it, json: { total: it.json.total + 1 } }), changed],
  [(it) => ({ ...it, text: it.text.toUpperCase() }), '{ "TOTAL": 3 }'],
  [(it) => (it.json.total++, { ...it, payload: Uint8Array.of(49) }), "1"],
];

async function archive(stack: AsyncDisposableStack) {
  const texts: string[] = [];
  const server = await serveSink(({ text }) => void texts.push(text), at);
  const client = await SinkClient.connect(stack.use(server).url, "archive");
  return { texts, client: stack.use(client) };
}

Deno.test("a sink forwards its changes of json and text, and else the exact bytes", async () => {
  await using stack = new AsyncDisposableStack();
  const { texts, client } = await archive(stack);
  for (const [change, wanted] of changes) {
    await using relay = await serveSink(async (record) => {
      const records = [change(record)];
      await client.writeBatch({ records });
      await Array.fromAsync(client.writeStream(records));
    }, at);
    await using caller = await SinkClient.connect(relay.url, "relay");
    await caller.writeBatch({ records: [{ id, text }] });
    assertEquals(texts.splice(0), [wanted, wanted], `${change}`);
  }
  const record = received();
  record.json.total = NaN;
  await assertRejects(
    () => client.writeBatch({ records: [record] }),
    ConveyorError,
    "json.total",
  );
});

Deno.test("a transform and a closure can return a changed record that a client has got", async () => {
  const wanted = changes.map(([, wanted]) => wanted), got: string[] = [];
  const all = () => changes.map(([change]) => change(received()));
  await using server = await serveTransform(all, at);
  await using client = await TransformClient.connect(server.url, "t");
  const { results } = await client.processBatch({ records: [{ id, text }] });
  assertEquals(results[0]!.outputRecords.map(({ text }) => text), wanted);
  await runOnce(
    chain("a", [1]).through(all).into(({ text }) => got.push(text)),
  );
  assertEquals(got, wanted);
});

Deno.test("a client refuses the changed input of a stage, with advice that works", async () => {
  await using stack = new AsyncDisposableStack();
  const { texts, client } = await archive(stack);
  const audit = async (record: FunctionRecord) => {
    record.json.total++;
    const advised = { ...record, payload: undefined, json: record.json };
    for (const each of [record, { ...record }, { ...record, json: 1 }]) {
      await assertRejects(
        () => client.writeBatch({ records: [each] }),
        ConveyorError,
        "payload",
      );
    }
    const original = { ...record, payload: record.payload.slice() };
    for (const each of [original, advised]) {
      await client.writeBatch({ records: [each] });
    }
    return record;
  };
  await using server = await serveTransform(audit, at);
  await using caller = await TransformClient.connect(server.url, "t");
  await caller.processBatch({ records: [{ id, text }] });
  await runOnce(chain("a", [{ total: 3 }]).through(audit).into(audit));
  assertEquals(texts.map((each) => JSON.parse(each).total), [3, 4, 3, 4, 4, 5]);
});

Deno.test("a change of an empty payload is sent, and only for its own record", () => {
  const plain = { ...received("") };
  const [changed, same] = [withViews(plain), asStageInput(plain)];
  const sent = [{ ...changed, text: `${changed.text}1` }, { ...same }];
  assertEquals(same.text, "");
  assertEquals(sent.map((it) => [...withPayload(it).payload!]), [[49], []]);
});

Deno.test("a client sends bytes, and json beside a null payload", () => {
  const payload = Uint8Array.of(49);
  for (const record of [{ bytes: payload }, { payload: null, json: 1 }]) {
    assertEquals(withPayload(record as RecordInit).payload, payload);
  }
});

Deno.test("a batch transform can return a copy of another input that it has changed", async () => {
  await using server = await serveTransform({
    transformBatch([first, second]) {
      first!.json.total += second!.json.total;
      const copies = [{ ...first! }, { ...first!, id: second!.id }];
      return Promise.resolve([null, copies]);
    },
  }, at);
  await using client = await TransformClient.connect(server.url, "t");
  const { results } = await client.processBatch({
    records: [{ id, text }, { id: { ...id, sequenceNumber: 2n }, text }],
  });
  assertEquals(
    results[1]!.outputRecords.map(({ text }) => text),
    ['{"total":6}', '{"total":6}'],
  );
});

Deno.test("a client notices a change in a copy of a closure's input", async () => {
  const seen: boolean[] = [];
  await runOnce(
    chain("a", [{ total: 3 }]).through((record) => {
      seen.push(isChangedInput({ ...record }));
      record.json.total++;
      seen.push(isChangedInput({ ...record }));
      return record;
    }).into(() => {}),
  );
  assertEquals(seen, [false, true]);
});

Deno.test("a forwarded row keeps the meaning of its empty cells", () => {
  const record = Object.assign(received('{"a":""}'), { cells: onlyNulls });
  record.json.a = "x";
  record.json.made = "";
  assertEquals(withPayload(record).cells, noNulls);
});

Deno.test("sources yield json and text, and a dead letter shows them", () =>
  inFolder(async (dataDir) => {
    const options = { grpcAddr: at.address, httpAddr: "", dataDir };
    await using router = new RouterServer(options);
    await router.start();
    const as = (name: string) => ({
      ...at,
      register: { router: router.url, service: { serviceId: name, name } },
    });
    await using _sink = await serveSink(() => {
      throw new ConveyorError(Code.InvalidArgument, "refused");
    }, as("archive"));
    await using _numbered = await serveSource(async function* (start) {
      if ((start.positions.get(0) ?? 0n) > 1n) return;
      yield { id: { ...id, sourceId: start.sourceId }, json: { total: 1 } };
    }, as("shop"));
    await using _cursors = await serveSource({
      async *read({ cursor }) {
        if (!cursor) yield { cursor: "a", text: '{"total":2}' };
      },
    }, as("feed"));
    await router.apply({
      id: "orders",
      enabled: true,
      stages: [
        { id: "a", source: "shop" },
        { id: "b", source: "feed" },
        { id: "out", sink: "archive" },
      ],
      edges: ["a -> out", "b -> out"],
    });
    await using letters = await DeadLetterClient.connect(router.url);
    const list = () => Array.fromAsync(letters.list());
    await until(async () => (await list()).length === 2);
    const all = await list();
    assertEquals(all.map(({ record }) => record!.json.total).sort(), [1, 2]);
    const { record } = await letters.get(all[0]!.deadLetterId);
    assertEquals(record!.text, all[0]!.record!.text);
    deepStrictEqual(record, { ...record });
  }));
