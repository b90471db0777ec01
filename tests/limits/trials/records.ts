/** The limits of records and functions. */
import { Buffer } from "node:buffer";
import { assert, assertEquals, assertRejects } from "@std/assert";
import { PushQueue } from "../../../clients/push_queue.ts";
import { type Log, log } from "../../../lib/base/log.ts";
import { pushedBytes } from "../../../clients/record_bytes.ts";
import { FunctionConsole } from "../../../lib/functions/function_console.ts";
import { LookupCalls } from "../../../lib/router/hosting/worker/lookup_calls.ts";
import { RecordSchema } from "../../../lib/sdk/record_schema.ts";
import { HeaderBlocks } from "../../../lib/core/net/http2/protocol/header_blocks.ts";
import { headOf } from "../../../lib/core/dead_letters/letter.ts";
import {
  compileExpression,
  failureText,
} from "../../../lib/core/topology/expressions/expression.ts";
import { RecordReader } from "../../../lib/core/topology/record_reader.ts";
import { readEvents } from "../../../lib/router/handlers/source/events/event_request.ts";
import { WaitingRoom } from "../../../lib/router/handlers/source/events/waiting_room.ts";
import {
  pushCallBytes,
  waitingPushBytesMax,
} from "../../../lib/router/limits.ts";
import { ByteWriter } from "../../../lib/core/records/byte_writer.ts";
import { pushService } from "../../../proto/services.ts";
import { Pages } from "../../../lib/functions/sandbox/network/pages.ts";
import { orders } from "../../fixtures/flow/world_source.ts";
import { batchOf } from "../../fixtures/drivers/batches.ts";
import { hosted, resultsOf } from "../../fixtures/drivers/function_calls.ts";
import { batches, straight } from "../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../fixtures/flow/flow_world.ts";
import { viewOf } from "../../fixtures/flow/pipelines.ts";
import {
  cut,
  letters,
  range,
  reached,
  refused,
  served,
  type Trial,
} from "./trial.ts";

function push(sourceId: string, count: number): void {
  const events = range(count).map(() => ({ text: "{}" }));
  readEvents(pushService.methods.push.request.encode({ sourceId, events }));
}

function pushBatch(count: number): void {
  const world = new FlowWorld();
  world.flow.setPipeline(straight());
  try {
    world.source().session.accept(
      Buffer.alloc(2 * count, Uint8Array.of(0x12, 0)),
    );
  } finally {
    world.flow.close();
  }
}

function decide(source: string, payload: unknown): void {
  const result = compileExpression(source), reader = new RecordReader([]);
  assert(result.kind === "compiled");
  reader.open(viewOf([{ payload: Buffer.from(JSON.stringify(payload)) }]));
  reader.seek(0);
  const value = result.expression.test(reader.expressionRecord);
  if (typeof value === "object") throw new Error(failureText(value));
  assertEquals(value, true);
}

/** With the list itself, it has so many values. */
function ones(values: number): number[] {
  return Array(values - 1).fill(1);
}

/** Each field has the name "x", and is a literal of HPACK. */
function headers(valueBytes: readonly number[]): void {
  const out = new ByteWriter();
  for (const size of valueBytes) {
    out.raw(Buffer.from("\0\x01x")).byte(Math.min(size, 127));
    if (size >= 127) out.varint(size - 127);
    out.text(letters(size));
  }
  const endHeaders = 4;
  const { fault } = new HeaderBlocks().begin(1, endHeaders, out.written)!;
  if (fault) throw fault;
}

/** A client abandons these records, and then pushes a further one. */
async function pushAfter(payloads: readonly Uint8Array[]): Promise<void> {
  const queue = new PushQueue(() => new Promise(() => {}));
  const add = (records: { payload: Uint8Array }[]) =>
    queue.add({ records, areFresh: false }, { signal: AbortSignal.abort() });
  await assertRejects(() => add(payloads.map((payload) => ({ payload }))));
  const error = await assertRejects(() => add([]), Error);
  if (error.message.includes("unsettled")) throw error;
}

/** How many calls of one source can wait. */
function waitingCalls(messageBytes: number): number {
  const room = new WaitingRoom();
  for (let calls = 0;; calls++) {
    try {
      room.enter("a", messageBytes);
    } catch {
      return calls;
    }
  }
}

async function lookUp(bytes: number): Promise<void> {
  const find = () => Promise.resolve([[["a", letters(bytes)] as const]]);
  const calls = new LookupCalls(
    { find, close() {} },
    { keyFields: ["key"], onMiss: "error" } as never,
    String,
  );
  const answer = Buffer.from(await calls.answer(batchOf([{}]), {} as never));
  if (!answer.includes(letters(bytes))) throw new Error(answer.toString());
}

async function printed(lines: readonly string[]): Promise<unknown[]> {
  const texts: unknown[] = [];
  const to: Log = {
    ...log,
    warn: () => {},
    info: (_, fields) => void texts.push(fields?.text),
  };
  await new FunctionConsole("f", to).forward(
    ReadableStream.from([Buffer.from(`${lines.join("\n")}\n`)]),
  );
  return texts;
}

async function returned(body: string, start: string): Promise<void> {
  await using it = hosted(
    `export default (record) => { ${body}; return record; }`,
    { memoryMib: 512 },
  );
  const [result] = await resultsOf(it, ["{}"]);
  if (!result!.startsWith(start)) throw new Error(result);
}

export const recordTrials: readonly Trial[] = [
  refused("pushedEventsMax", "Push", (n) => push("orders", n)),
  refused("pushedSourceCharsMax", "Push", (n) => push(letters(n), 1)),
  refused("batchRecordsMax", "a pushed batch", pushBatch),
  reached(
    "waitingPushBytesMax",
    "one source, which has half",
    () => 2 * 2 ** 20 * waitingCalls(2 ** 20 - pushCallBytes),
  ),
  reached(
    "pushCallBytes",
    "empty calls",
    () => waitingPushBytesMax / 2 / waitingCalls(0),
  ),
  // The further push is the last record.
  refused(
    "abandonedRecordsMax",
    "a client",
    (n) => pushAfter(Array(n - 1).fill(new Uint8Array())),
  ),
  refused(
    "abandonedBytesMax",
    "a client",
    (n) => pushAfter([new Uint8Array(n - 1)]),
    { words: "unsettled", framing: pushedBytes({}) },
  ),
  refused("headerFieldsMax", "a call", (n) => headers(Array(n).fill(1))),
  refused("headerListBytesMax", "a call", (n) => headers([n]), { framing: 33 }),
  refused(
    "payloadValuesMax",
    "a condition",
    (n) => decide("record.payload[0] == 1", ones(n)),
  ),
  refused(
    "loopValuesMax",
    "a condition",
    (n) => decide("record.payload.all(x, x == 1)", ones(n)),
  ),
  refused(
    "nestedLoopValuesMax",
    "a condition",
    (n) =>
      decide("record.payload.all(x, record.payload.all(y, x == y))", ones(n)),
  ),
  refused(
    "patternCharsMax",
    "a condition",
    (n) => decide("record.payload.matches(record.payload)", letters(n)),
  ),
  refused("lookupRowBytesMax", "a row", lookUp, { framing: 13 }),
  cut("schemaIssuesMax", "a service", async (n) => {
    const issues = range(n).map((at) => ({ message: `rule ${at + 1}` }));
    const schema = {
      "~standard": { version: 1, vendor: "a", validate: () => ({ issues }) },
    } as const;
    const take = new RecordSchema(schema, { passNotice() {} }).guard(() => {});
    const record = { payload: Buffer.from("{}"), metadata: {}, json: {} };
    const error = await assertRejects(() => take(record as never), Error);
    return error.message.includes(`rule ${n}`);
  }),
  cut(
    "letterMessageCharsMax",
    "a dead letter",
    (n) =>
      headOf({ errorMessage: letters(n) } as never, "id", 0).errorMessage ===
      letters(n),
  ),
  cut(
    "functionLinesPerSecondMax",
    "the log",
    async (n) => (await printed(Array(n).fill("a"))).length === n,
  ),
  cut(
    "functionLineCharsMax",
    "the log",
    async (n) => (await printed([letters(n)]))[0] === letters(n),
  ),
  refused(
    "records.jsonDepthMax",
    "a function's result",
    (n) =>
      returned(
        `record.json = JSON.parse("[".repeat(${n}) + "]".repeat(${n}))`,
        "[[",
      ),
  ),
  refused("functionCursorBytesMax", "a poll", async (n) => {
    const pages = new Pages(
      () => ({ records: [], cursor: letters(n - 2) }),
      { outageOf() {} } as never,
    );
    const { note } = await pages.run(Buffer.from('{"start":{"cursor":""}}'));
    assertEquals(note, { cursor: `"${letters(n - 2)}"` });
  }, { words: "at most 65536 bytes" }),
  cut("autoLanesMax", "replicas of a sink", (n) => {
    const world = new FlowWorld();
    let calls = 0;
    for (const _ of range(n)) {
      world.serve("archive", () => (calls++, { silent: true }));
    }
    world.flow.setPipeline(
      straight({ autoParallelism: true, ...batches(1, 0) }),
    );
    world.source().push(
      orders(1, 2_000).map((it, at) => ({ ...it, key: Buffer.from(`${at}`) })),
    );
    world.time.pass(100);
    world.flow.close();
    return calls === n;
  }),
  cut(
    "serverReasonCharsMax",
    "a function's request",
    (n) =>
      served(() => new Response(letters(n), { status: 503 }), async (url) => {
        const network = { hosts: [new URL(url).host], concurrency: 1, rate: 0 };
        await using it = hosted(`export default () => fetch("${url}")`, {
          network,
        });
        return Deno.inspect(await resultsOf(it, ["{}"]).catch(String), {
          strAbbreviateSize: 9_999,
        }).includes(letters(n));
      }),
  ),
];

export const largeRecordTrials: readonly Trial[] = [
  refused(
    "functionResultBytesMax",
    "a function",
    (n) => returned(`record.payload = new Uint8Array(${n}).fill(49)`, "11"),
    { framing: 100, step: 100 },
  ),
  refused("functionLoadTimeoutMs", "a function", async (ms) => {
    await using it = hosted(
      `for (const end = Date.now() + ${ms}; Date.now() < end;) await new Promise((go) => setTimeout(go, 50));
      export default (record) => record`,
    );
    assertEquals(await resultsOf(it, ["{}"]), ["{}"]);
  }, { framing: 4_000, step: 60_000 }),
];
