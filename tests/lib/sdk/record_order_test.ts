/**
 * Goal: functions for single records get the records of a key in order, also after a failure. Method:
 * services of the kit over loopback, called as a router calls them. The functions take longer for some
 * records than for others.
 */
import { assertEquals } from "@std/assert";
import { SinkClient } from "../../../clients/sink_client.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import {
  type ConnectorOptions,
  notTried,
  serveLookup,
  serveSink,
  serveTransform,
  type SinkFunction,
  type SinkHandlers,
} from "../../../lib/sdk/mod.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import {
  type LookupServiceMethods,
  LookupStatus,
} from "../../../proto/messages/lookup.ts";
import type { SinkServiceMethods } from "../../../proto/messages/sink.ts";
import { TransformStatus } from "../../../proto/messages/transform.ts";
import { type Service, serviceOf } from "../../../proto/service.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { transformService } from "../../fixtures/services/transform_server.ts";
import { Barrier } from "../../fixtures/time/barrier.ts";

const address = "127.0.0.1:0";
const sinkService: Service<SinkServiceMethods> = serviceOf(
  "conveyor.sink.SinkService",
);
const lookupService: Service<LookupServiceMethods> = serviceOf(
  "conveyor.lookup.LookupService",
);
const encoder = new TextEncoder();

/** Records numbered from 1, each with the key at its position. "" means no key. */
function keyed(...keys: readonly string[]): MessageInit<Record>[] {
  return keys.map((key, at) => ({
    id: { sourceId: "test", partition: 1, sequenceNumber: BigInt(at + 1) },
    key: encoder.encode(key),
  }));
}

const numberOf = ({ id }: Record): number => Number(id?.sequenceNumber);

/** Takes longer for odd numbers than for even ones. */
async function uneven(number: number): Promise<void> {
  for (let turn = 0; turn < (number % 2) * 10; turn++) {
    await new Promise((resolve) => setTimeout(resolve, 0));
  }
}

/** The results of a sink with this `write`: "written", "failed" or "not tried". */
async function answersOf(
  write: SinkFunction | SinkHandlers,
  records: readonly MessageInit<Record>[],
  { acceptsNotTried = true, timeoutMs = 10_000, ...options }:
    & ConnectorOptions
    & { readonly acceptsNotTried?: boolean; readonly timeoutMs?: number } = {},
): Promise<string[]> {
  await using server = await serveSink(write, { address, ...options });
  const channel = await Channel.connect(`http://${server.address}`);
  try {
    const { message } = await channel.unary(
      sinkService.methods.writeBatch,
      { batch: { records }, options: { acceptsNotTried } },
      { timeoutMs },
    );
    return message.results.map(({ success, notTried }) =>
      success ? "written" : notTried ? "not tried" : "failed"
    );
  } finally {
    await channel.close();
  }
}

Deno.test("serveSink() writes records of one key in order, or of one partition if they have no key", async () => {
  for (const key of ["customer 7", ""]) {
    const written: number[] = [];
    await answersOf(async (record) => {
      await uneven(numberOf(record));
      written.push(numberOf(record));
    }, keyed(...Array(8).fill(key)));
    assertEquals(written, [1, 2, 3, 4, 5, 6, 7, 8]);
  }
});

Deno.test("serveSink() writes records of different keys at the same time", async () => {
  // Passes only if all three are in flight at once.
  const barrier = new Barrier(3);
  const answers = await answersOf(() => barrier.arrive(), keyed("a", "b", ""));
  assertEquals(answers, ["written", "written", "written"]);
});

Deno.test("serveSink() does not try later records of a key after a failure, and writes all others", async () => {
  const written: number[] = [];
  const answers = await answersOf((record) => {
    if (numberOf(record) === 2) throw new Error("the disk is full");
    written.push(numberOf(record));
  }, keyed("a", "a", "b", "a", "b", ""));
  assertEquals(answers, [
    "written",
    "failed",
    "written",
    "not tried",
    "written",
    "written",
  ]);
  assertEquals(written.sort(), [1, 3, 5, 6]);
});

Deno.test("serveSink() continues after a record that failed permanently", async () => {
  const answers = await answersOf((record) => {
    if (numberOf(record) === 1) {
      throw new ConveyorError(Code.InvalidArgument, "no such column");
    }
  }, keyed("a", "a"));
  assertEquals(answers, ["failed", "written"]);
});

Deno.test("serveSink() writes all records at once with order none, or if the caller needs every result", async () => {
  for (
    const options of [{ order: "none" }, { acceptsNotTried: false }] as const
  ) {
    const barrier = new Barrier(3);
    const answers = await answersOf(
      async (record) => {
        await barrier.arrive();
        if (numberOf(record) === 1) throw new Error("the disk is full");
      },
      keyed("a", "a", "a"),
      options,
    );
    assertEquals(answers, ["failed", "written", "written"]);
  }
});

Deno.test("serveSink() returns the records that it wrote before its service failed", async () => {
  const write = (record: Record): void => {
    if (numberOf(record) < 3) return;
    throw new ConveyorError(Code.Unavailable, "the database restarts");
  };
  const records = keyed("a", "a", "a", "a");
  assertEquals(await answersOf(write, records), [
    "written",
    "written",
    "not tried",
    "not tried",
  ]);
  const error = await rejection(
    answersOf(write, records.slice(2)),
    Code.Unavailable,
  );
  assertEquals(error.message.includes("the database restarts"), true);
});

Deno.test("serveSink() answers before its deadline if a batch takes too long", async () => {
  const written: number[] = [];
  const answers = await answersOf(
    async (record) => {
      await new Promise((resolve) => setTimeout(resolve, 100));
      written.push(numberOf(record));
    },
    keyed(...Array(20).fill("a")),
    { timeoutMs: 1_000 },
  );
  const count = answers.filter((answer) => answer === "written").length;
  assertEquals(count >= 1 && count < 20, true);
  assertEquals(written.length, count);
  assertEquals(answers.slice(count), Array(20 - count).fill("not tried"));
});

Deno.test("a function for whole batches can report records as not tried", async () => {
  const records = keyed("a", "a", "a");
  const full = new Error("the disk is full");
  const sink: SinkHandlers = {
    writeBatch: () => Promise.resolve([undefined, full, notTried]),
  };
  assertEquals(await answersOf(sink, records), [
    "written",
    "failed",
    "not tried",
  ]);
  assertEquals(await answersOf(sink, records, { acceptsNotTried: false }), [
    "written",
    "failed",
    "failed",
  ]);
  await using transform = await serveTransform(
    { transformBatch: ([first]) => Promise.resolve([first!, full, notTried]) },
    { address },
  );
  const channel = await Channel.connect(`http://${transform.address}`);
  const { message } = await channel.unary(
    transformService.methods.processBatch,
    { inputBatch: { records }, acceptsNotTried: true },
  ).finally(() => channel.close());
  assertEquals(message.results.map((result) => result.notTried), [
    false,
    false,
    true,
  ]);
});

Deno.test("serveSink() keeps the order of a key on a stream", async () => {
  const written: number[] = [];
  await using server = await serveSink(async (record) => {
    await uneven(numberOf(record));
    written.push(numberOf(record));
  }, { address });
  await using client = await SinkClient.connect(
    `http://${server.address}`,
    "s",
  );
  const results = client.writeStream(keyed("a", "a", "a", "a", "a", "a"));
  assertEquals((await Array.fromAsync(results)).length, 6);
  assertEquals(written, [1, 2, 3, 4, 5, 6]);
});

Deno.test("serveLookup() looks up records of one key at the same time by default", async () => {
  // Passes only if all three are in flight at once.
  const barrier = new Barrier(3);
  await using lookup = await serveLookup(async () => {
    await barrier.arrive();
    return null;
  }, { address });
  const channel = await Channel.connect(`http://${lookup.address}`);
  const { message } = await channel.unary(lookupService.methods.batchLookup, {
    records: keyed("a", "a", "a"),
    acceptsNotTried: true,
  }).finally(() => channel.close());
  assertEquals(
    message.results.map(({ status }) => LookupStatus[status]),
    ["NotFound", "NotFound", "NotFound"],
  );
});

Deno.test("serveTransform() and serveLookup() keep the order of a key, and do not try records after a failure", async () => {
  const records = keyed("a", "a", "a", "b");
  const seen: number[] = [];
  const work = async (record: Record): Promise<void> => {
    await uneven(numberOf(record));
    seen.push(numberOf(record));
    if (numberOf(record) === 2) throw new Error("not now");
  };
  await using transform = await serveTransform(async (record) => {
    await work(record);
    return record;
  }, { address });
  await using lookup = await serveLookup(async (record) => {
    await work(record);
    return { city: "Seattle" };
  }, { address, order: "key" });
  const transforms = await Channel.connect(`http://${transform.address}`);
  const transformed = await transforms.unary(
    transformService.methods.processBatch,
    { inputBatch: { records }, acceptsNotTried: true },
  ).finally(() => transforms.close());
  assertEquals(
    transformed.message.results.map(({ status, notTried }) =>
      notTried ? "not tried" : TransformStatus[status]
    ),
    ["Success", "Error", "not tried", "Success"],
  );
  assertEquals(seen.filter((number) => number < 4), [1, 2]);

  seen.length = 0;
  const lookups = await Channel.connect(`http://${lookup.address}`);
  const found = await lookups.unary(lookupService.methods.batchLookup, {
    records,
    acceptsNotTried: true,
  }).finally(() => lookups.close());
  assertEquals(
    found.message.results.map(({ status, notTried }) =>
      notTried ? "not tried" : LookupStatus[status]
    ),
    ["Found", "Error", "not tried", "Found"],
  );
  assertEquals(seen.filter((number) => number < 4), [1, 2]);
});

Deno.test("a service refuses an unknown order", async () => {
  const error = await rejection(
    serveSink(() => {}, { address, order: "partition" as never }),
    Code.InvalidArgument,
  );
  assertEquals(error.details[0]?.field, "order");
});

Deno.test("serveSink() gives a function that never waits all records in the order of their batch", async () => {
  const records = keyed(..."aabacbbdaa".repeat(20));
  const seen: number[] = [];
  const note = (record: Record): void => void seen.push(numberOf(record));
  for (
    const write of [note, (record: Record) => Promise.resolve(note(record))]
  ) {
    await answersOf(write, records);
    assertEquals(seen.splice(0), records.map((_, at) => at + 1));
  }
});

Deno.test("serveSink() keeps the order of each key if a function begins to wait within a batch", async () => {
  const written: number[] = [];
  const barrier = new Barrier(2);
  const answers = await answersOf(async (record) => {
    const number = numberOf(record);
    if (number === 1) throw new Error("the disk is full");
    if (number === 3 || number === 6) await barrier.arrive();
    written.push(number);
  }, keyed("a", "b", "b", "b", "a", "c"));
  assertEquals([answers[0], answers[4]], ["failed", "not tried"]);
  assertEquals(written.filter((number) => number !== 6), [2, 3, 4]);
});

Deno.test("serveSink() keeps the order if a function returns values, promises and other thenables", async () => {
  const written: number[] = [];
  const answers = await answersOf((record) => {
    const number = numberOf(record);
    const write = (): void => {
      if (number === 7) throw new Error("the disk is full");
      written.push(number);
    };
    if (number === 2) return Promise.resolve().then(write);
    if (number !== 5 && number !== 7) return write();
    const query: PromiseLike<void> = {
      then: (onDone, onError) => uneven(1).then(write).then(onDone, onError),
    };
    return query as Promise<void>;
  }, keyed(...Array(8).fill("a")));
  assertEquals(written, [1, 2, 3, 4, 5, 6]);
  assertEquals(answers.slice(5), ["written", "failed", "not tried"]);
});

Deno.test("serveSink() holds a key back even if the function has overwritten it", async () => {
  const write = (record: Record): void => {
    record.key.fill(0);
    if (numberOf(record) === 2) throw new Error("the disk is full");
  };
  const slowly = (record: Record) => uneven(1).then(() => write(record));
  for (const sink of [write, slowly]) {
    assertEquals(
      await answersOf(sink, keyed("a", "a", "a", "b")),
      ["written", "failed", "not tried", "written"],
    );
  }
});

Deno.test("serveSink() keeps its results if a function moves the buffer of the batch to a Worker", async () => {
  const payload = new Uint8Array(100_000);
  const records = keyed("a", "b").map((record) => ({ ...record, payload }));
  const sizes: number[] = [];
  const answers = await answersOf(({ payload }) => {
    const transfer = [payload.buffer as ArrayBuffer];
    sizes.push(structuredClone(payload, { transfer }).length);
  }, records);
  assertEquals([answers, sizes], [["written", "not tried"], [100_000]]);
});

Deno.test("serveSink() understands notTried from another copy of the library", async () => {
  const other = await import(
    `${import.meta.resolve("../../../lib/sdk/record_order.ts")}?copy`
  );
  const writeBatch = () =>
    Promise.resolve([new Error("the disk is full"), other.notTried]);
  assertEquals(
    await answersOf({ writeBatch }, keyed("a", "a")),
    ["failed", "not tried"],
  );
});
