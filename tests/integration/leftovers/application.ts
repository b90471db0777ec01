/** A program with each service and client of the small package. It runs on Deno and on Node.js. */
import assert from "node:assert/strict";
import {
  Code,
  type ConnectorOptions,
  LookupClient,
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
  SinkClient,
  SourceClient,
  TransformClient,
} from "../../../lib/pack/client/mod.ts";
import { all, Level, repeat, site } from "./repeats.ts";

const runtime = "Deno" in globalThis ? "deno" : "node";
/** With a list, a client would open a second connection at some moment. */
const router = site.routers[runtime === "deno" ? 0 : 1];
/** An application gives the signal of its shutdown to each call. */
const lasting = { signal: new AbortController().signal };
const address = "127.0.0.1:0";
const due = new Level();
const arrived = {
  push: new Level(),
  visit: new Level(),
  pull: new Level(),
  cursor: new Level(),
  call: new Level(),
  stream: new Level(),
};
type Way = keyof typeof arrived;

function recordOf(way: Way, n: number) {
  const id = { sourceId: `${runtime}-${way}`, sequenceNumber: BigInt(n) };
  return { id, json: { way, n }, metadata: { n: `${n}` } };
}

function registered(
  role: string,
  heartbeatIntervalMs = 5_000,
): ConnectorOptions {
  const name = `${runtime}-${role}`;
  const service = { serviceId: name, name };
  const register = { router, service, heartbeatIntervalMs };
  return { address, register };
}

const pass = await serveTransform((record) => record, registered("pass"));
const names = await serveLookup(() => ({ name: "Ann" }), registered("names"));
const store = await serveSink<{ way: Way; n: number }>(
  ({ json }) => arrived[json.way].raise(json.n),
  registered("store"),
);
await serveSource(
  ({ positions }) =>
    due.follow((n) => recordOf("pull", n), Number(positions.get(0) ?? 1)),
  registered("pull"),
);
await serveSource({
  read: ({ cursor = "0" }) =>
    due.follow(
      (n) => ({ json: { way: "cursor", n }, cursor: `${n}` }),
      Number(cursor) + 1,
    ),
}, registered("cursor"));
// The operator pulls this source to its end.
await serveSource(async function* ({ sourceId }) {
  yield { id: { sourceId, sequenceNumber: 1n }, text: "only" };
}, registered("short", 1_000));

const transform = await TransformClient.connect(pass.url, "pass");
const lookup = await LookupClient.connect(names.url, "names");
const sink = await SinkClient.connect(store.url, "store");
const source = await SourceClient.connect(router, `${runtime}-push`);
const endless = () => due.follow((n) => recordOf("stream", n));
const transformed = transform.processStream(endless(), lasting);
const written = sink.writeStream(endless(), lasting);

await repeat({
  async "pulls and open streams"(n) {
    due.raise(n);
    assert.ok((await transformed.next()).value);
    assert.ok((await written.next()).value);
    await arrived.stream.reached(n);
    await arrived.pull.reached(n);
    await arrived.cursor.reached(n);
  },
  async "calls and short streams"(n) {
    const record = recordOf("call", n);
    const records = [record];
    await transform.getCapabilities(lasting);
    await transform.processBatch({ records }, {}, lasting);
    await all(transform.processStream(records, lasting));
    await lookup.getCapabilities(lasting);
    await lookup.lookup(record, ["n"], lasting);
    await lookup.batchLookup(records, ["n"], lasting);
    await sink.getCapacity(lasting);
    await sink.writeBatch({ records }, {}, lasting);
    await all(sink.writeStream(records, lasting));
    await sink.flush(true, lasting);
    await arrived.call.reached(n);
  },
  async pushes(n) {
    const { json, metadata } = recordOf("push", n);
    const [outcome] = await source.push({ json, metadata }, lasting);
    await source.giveUp([outcome!.id]);
    await source.pushAll([{ json, metadata }]);
    await source.resumePositions();
    await arrived.push.reached(n);
  },
  async "new connections"(n) {
    const id = `${runtime}-visit`;
    const first = await SourceClient.connect(router, id, lasting);
    await first.push(recordOf("visit", 2 * n - 1), lasting);
    await first.drain(lasting);
    const next = await SourceClient.connectToSidecar(site.sidecar, id, lasting);
    await next.push(recordOf("visit", 2 * n), lasting);
    await next.close();
    await arrived.visit.reached(2 * n);
  },
  async "retries at a service that has stopped"() {
    const service = await serveSink(() => {}, { address });
    const client = await SinkClient.connect(service.url, "gone", lasting);
    await service.close();
    await assert.rejects(
      client.getCapacity({ ...lasting, retry: { maxAttempts: 2 } }),
      { code: Code.Unavailable },
    );
    await client.close();
  },
});
