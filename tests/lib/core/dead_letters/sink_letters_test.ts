/** A sink for dead letters with scripted answers. Dead letters that it has not accepted must be kept. */
import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { systemClock } from "../../../../lib/base/clock.ts";
import { letterEnvelopes } from "../../../../lib/router/dead_letters/letter_envelopes.ts";
import { SinkLetters } from "../../../../lib/core/dead_letters/sink_letters.ts";
import type {
  FailedRecord,
  ServiceDirectory,
} from "../../../../lib/core/flow/ports.ts";
import { codecOf, type MessageInit } from "../../../../proto/codec.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import {
  type WriteBatchRequest,
  type WriteBatchResponse,
  WriteStatus,
} from "../../../../proto/messages/sink.ts";
import { schema } from "../../../../proto/schema.ts";
import { letter } from "../../../fixtures/flow/letters.ts";

const record = codecOf<Record>(schema.lookupType("conveyor.common.Record"));
const request = codecOf<WriteBatchRequest>(
  schema.lookupType("conveyor.sink.WriteBatchRequest"),
);
const response = codecOf<WriteBatchResponse>(
  schema.lookupType("conveyor.sink.WriteBatchResponse"),
);
const { signal } = new AbortController();

type Answer = (records: readonly Record[]) => MessageInit<WriteBatchResponse>;

/** Runs a sink with these answers. Returns the record numbers of each call. */
function sinkOf(
  answer: Answer,
): { readonly calls: number[][]; readonly letters: SinkLetters } {
  const calls: number[][] = [];
  const instance = {
    id: "morgue-1",
    port: {
      call: async (bytes: Uint8Array) => {
        const { batch } = request.decode(await Promise.resolve(bytes));
        calls.push(batch!.records.map(numberOf));
        return response.encode(answer(batch!.records));
      },
    },
  };
  const services = { pick: () => instance, source: () => undefined };
  const letters = new SinkLetters(
    services as unknown as ServiceDirectory,
    letterEnvelopes(1, systemClock, { pipelines: new Map() }),
  );
  return { calls, letters };
}

function lettersOf(...numbers: number[]): FailedRecord[] {
  return numbers.map((number) =>
    letter(number, {
      record: record.encode({
        id: { sourceId: "orders", sequenceNumber: BigInt(number) },
      }),
    })
  );
}

function numberOf({ id }: Record): number {
  return Number(id!.sequenceNumber);
}

/** The numbers of the dead letters that the sink refused. */
async function refused(
  sink: SinkLetters,
  letters: readonly FailedRecord[],
): Promise<number[]> {
  const left = await sink.put("morgue", letters, signal);
  return left.map((each) => numberOf(record.decode(each.record)));
}

function results(
  records: readonly Record[],
  success: (number: number) => boolean,
  retryable = false,
): MessageInit<WriteBatchResponse>["results"] {
  return records.map((each) => ({
    recordId: each.id,
    success: success(numberOf(each)),
    retryable,
  }));
}

Deno.test("SinkLetters.put() uses the result of each record, whatever the status of the batch", async () => {
  const { letters } = sinkOf((records) => ({
    status: WriteStatus.Success,
    results: results(records, (number) => number !== 2),
  }));
  assertEquals(await refused(letters, lettersOf(1, 2, 3)), [2]);
});

Deno.test("SinkLetters.put() uses the status of a batch without results", async () => {
  const taken = sinkOf(() => ({ status: WriteStatus.Success }));
  assertEquals(await refused(taken.letters, lettersOf(1, 2)), []);
  const failed = sinkOf(() => ({ status: WriteStatus.Failed }));
  await assertRejects(
    () => refused(failed.letters, lettersOf(1)),
    ConveyorError,
    "accepted 0 of 1",
  );
});

Deno.test("SinkLetters.put() fails if results are missing, and then repeats only those dead letters", async () => {
  let answered = 1;
  const { calls, letters } = sinkOf((records) => ({
    status: WriteStatus.Success,
    results: [
      ...results(records.slice(0, answered++), () => true)!,
      { recordId: { sourceId: "unknown" }, success: true },
    ],
  }));
  const three = lettersOf(1, 2, 3);
  await assertRejects(() => refused(letters, three), ConveyorError, "1 of 3");
  assertEquals(await refused(letters, three), []);
  assertEquals(calls, [[1, 2, 3], [2, 3]]);
});

Deno.test("SinkLetters.put() finds the dead letter that makes a whole call fail", async () => {
  const { calls, letters } = sinkOf((records) => {
    if (records.some((each) => numberOf(each) === 3)) {
      throw new ConveyorError(Code.InvalidArgument, "not a third one");
    }
    return { status: WriteStatus.Success };
  });
  assertEquals(await refused(letters, lettersOf(1, 2, 3, 4)), [3]);
  assertEquals(calls, [[1, 2, 3, 4], [1, 2], [3, 4], [3], [4]]);
});

Deno.test("SinkLetters.put() does not count pending dead letters as accepted", async () => {
  const pending: Answer = () => ({ status: WriteStatus.Pending });
  await assertRejects(
    () => refused(sinkOf(pending).letters, lettersOf(1)),
    ConveyorError,
    "answered PENDING",
  );
});

Deno.test("SinkLetters.put() finds the refused one among dead letters with equal ids, with and without tags", async () => {
  for (const repeatsTags of [true, false]) {
    const parts = [0, 1, 2].map((part) =>
      letter(1, {
        record: record.encode({
          id: { sourceId: "orders", sequenceNumber: 1n },
          payload: Uint8Array.of(part),
        }),
      })
    );
    const { letters, calls } = sinkOf((records) => ({
      results: records.map(({ id, payload }) => ({
        recordId: repeatsTags ? id : { ...id, tag: undefined },
        success: payload[0] !== 0,
      })).reverse(),
    }));
    assertEquals(await letters.put("morgue", parts, signal), [parts[0]!]);
    assertEquals(calls.length, repeatsTags ? 1 : 4);
  }
});

Deno.test("SinkLetters.put() sends dead letters again after the sink has rolled their batch back", async () => {
  const { letters, calls } = sinkOf((records) => ({
    status: records.map(numberOf).includes(2) ? WriteStatus.Failed : 0,
    results: results(records, (number) => number !== 2),
  }));
  assertEquals(await refused(letters, lettersOf(1, 2, 3)), [2]);
  assertEquals(calls, [[1, 2, 3], [1], [3]]);
});
