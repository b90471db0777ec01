/** The roles of the bench without the library. They check nothing, and send nothing again. */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import {
  batches,
  batchRecords,
  byCallers,
  callers,
  each,
  play,
  type Round,
  type Send,
  sourceId,
  tally,
  tallyFare,
  timeoutMs,
  traceOf,
  type Trip,
  tripOf,
  withFare,
} from "./part.ts";
import {
  ask,
  connect,
  serve,
  streamed,
  unary,
  type Untyped,
} from "./plain_stubs.ts";

const transforms = "transform.TransformService", sinks = "sink.SinkService";
const lookups = "lookup.LookupService", sources = "source.SourceService";
/** The number of success in each enum of the contract. */
const status = 1;
const inFlight = 4_000;

function numbered(sequenceNumber: number): object {
  const trip = tripOf(sequenceNumber);
  return {
    id: { sourceId, sequenceNumber },
    key: Buffer.from(trip.rider),
    payload: Buffer.from(JSON.stringify(trip)),
  };
}

function ordered(number: number): object {
  const record: Untyped = numbered(number);
  record.id.idempotencyKey = Buffer.from(`trip-${number}`);
  record.metadata = traceOf(number);
  return record;
}

function tripIn(record: Untyped): Trip {
  return JSON.parse(record.payload.toString());
}

function transformed(record: Untyped): object {
  record.payload = Buffer.from(JSON.stringify(withFare(tripIn(record))));
  return { originalId: record.id, status, outputRecords: [record] };
}

function archived(record: Untyped): object {
  tally(tripIn(record).number);
  return { recordId: record.id, success: true };
}

/** Sends the records of one turn as a batch, as far as its credits allow. */
class Producer {
  readonly #stream: Untyped;
  readonly #queue: object[] = [];
  readonly #callers = new Map<number, () => void>();
  #credits = 0;
  #batches = 0;

  constructor(address: string) {
    this.#stream = connect("source.SourceRouter", address).PushRecords();
    this.#stream.on("data", (answer: Untyped) => this.#receive(answer));
  }

  readonly push = (number: number, make = numbered): Promise<void> => {
    if (this.#queue.length === 0) setImmediate(() => this.#send());
    this.#queue.push(make(number));
    return new Promise((resolve) => this.#callers.set(number, resolve));
  };

  #receive({ ack, credits }: Untyped): void {
    if (credits) {
      this.#credits += credits.credits.toNumber();
      this.#send();
    }
    for (const each of ack?.recordAcks ?? []) {
      const number = each.recordId.sequenceNumber.toNumber();
      this.#callers.get(number)!();
      this.#callers.delete(number);
    }
  }

  #send(): void {
    for (;;) {
      const count = Math.min(this.#queue.length, this.#credits, batchRecords);
      if (count === 0) return;
      this.#credits -= count;
      const records = this.#queue.splice(0, count);
      this.#stream.write({ batch: { batchId: `${++this.#batches}`, records } });
    }
  }
}

async function exchange(
  stream: Untyped,
  round: Round,
  take: (result: Untyped) => void,
): Promise<void> {
  stream.on("data", ({ result }: Untyped) => take(result));
  for (const record of each(round, numbered)) {
    if (!stream.write({ record })) await once(stream, "drain");
  }
  await once(stream.end(), "end");
}

function sink(address: string): Promise<object> {
  return serve(sinks, address, {
    WriteBatch: unary(({ batch }) => {
      for (const record of batch.records) tallyFare(tripIn(record));
      return { status };
    }),
  });
}

await play({
  backlog: (address) => byCallers(inFlight, new Producer(address).push),
  requests: (address) => byCallers(callers, new Producer(address).push),
  single: (address) => byCallers(1, new Producer(address).push),
  shop(address): Send {
    const { push } = new Producer(address);
    return byCallers(callers, (number) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(reject, timeoutMs);
        push(number, ordered).then(() => resolve(clearTimeout(timer)));
      }));
  },
  processBatch(address): Send {
    const client = connect(transforms, address);
    return async (round) => {
      for (const records of batches(round, numbered)) {
        const { results } = await ask(client, "ProcessBatch", {
          inputBatch: { records },
        });
        for (const result of results) {
          tallyFare(tripIn(result.outputRecords[0]));
        }
      }
    };
  },
  processStream(address): Send {
    const client = connect(transforms, address);
    return (round) =>
      exchange(
        client.ProcessStream(),
        round,
        (result) => tallyFare(tripIn(result.outputRecords[0])),
      );
  },
  writeBatch(address): Send {
    const client = connect(sinks, address);
    return async (round) => {
      for (const records of batches(round, numbered)) {
        await ask(client, "WriteBatch", { batch: { records } });
      }
    };
  },
  writeStream(address): Send {
    const client = connect(sinks, address);
    return (round) => exchange(client.WriteStream(), round, () => {});
  },
  batchLookup(address): Send {
    const client = connect(lookups, address);
    return async (round) => {
      for (const records of batches(round, numbered)) {
        const { results } = await ask(client, "BatchLookup", { records });
        for (const { lookupData } of results) {
          tally(Number(lookupData.ticket.toString()));
        }
      }
    };
  },
  pull(address): Send {
    const client = connect(sources, address);
    return async ({ first, end }) => {
      const start = [first, end].map((nextSequence, partition) => ({
        partition,
        nextSequence,
      }));
      const request = {
        sourceId,
        start,
        maxInFlight: inFlight,
        maxBatchRecords: batchRecords,
      };
      for await (const { records } of client.PullRecords(request)) {
        for (const record of records) tally(tripIn(record).number);
        const recordAcks = records.map(({ id }: Untyped) => ({
          recordId: id,
          status,
        }));
        await ask(client, "Acknowledge", { sourceId, recordAcks });
      }
    };
  },
  transform: (address) =>
    serve(transforms, address, {
      ProcessBatch: unary(({ inputBatch }) => ({
        results: inputBatch.records.map(transformed),
      })),
      ProcessStream: streamed(({ init, record }) => {
        if (record) return { result: transformed(record) };
        return init
          ? { ready: { bufferCapacity: inFlight } }
          : { completed: {} };
      }),
    }),
  sink,
  asyncSink: sink,
  // A client needs a result for each record, which a router does not.
  archive: (address) =>
    serve(sinks, address, {
      WriteBatch: unary(({ batch }) => ({
        status,
        results: batch.records.map(archived),
      })),
      WriteStream: streamed(({ init, record, commit }) => {
        if (record) return { result: archived(record) };
        if (init) return { ready: { initialCredits: inFlight } };
        return { commitAck: { committedSequence: commit.upToSequence } };
      }),
    }),
  lookup: (address) =>
    serve(lookups, address, {
      BatchLookup: unary(({ records }) => ({
        results: records.map((record: Untyped) => ({
          originalId: record.id,
          status,
          lookupData: { ticket: Buffer.from(`${tripIn(record).number}`) },
        })),
      })),
    }),
  source: (address) =>
    serve(sources, address, {
      async PullRecords(call: Untyped) {
        const [first, end] = call.request.start.map((at: Untyped) =>
          at.nextSequence.toNumber()
        );
        for (const records of batches({ first, end }, numbered)) {
          if (!call.write({ records })) await once(call, "drain");
        }
        call.end();
      },
      Acknowledge: unary(({ recordAcks }) => ({
        acknowledged: recordAcks.length,
      })),
    }),
});
