/** The roles of the bench, as a user writes them with the library. */
import {
  LookupClient,
  SinkClient,
  SourceClient,
  TransformClient,
} from "@conveyor/grpc/clients";
import {
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
} from "@conveyor/grpc/connector";
import {
  batches,
  byCallers,
  callers,
  each,
  play,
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

const decoder = new TextDecoder();

function fresh(number: number) {
  const json = tripOf(number);
  return { key: json.rider, json };
}

function numbered(number: number) {
  const json = tripOf(number);
  return {
    id: { sourceId, sequenceNumber: BigInt(number) },
    key: json.rider,
    json,
  };
}

function ordered(number: number) {
  const json = tripOf(number);
  const id = { idempotencyKey: `trip-${number}` };
  return { id, key: json.rider, metadata: traceOf(number), json };
}

async function producer(address: string, count: number): Promise<Send> {
  const client = await SourceClient.connect(`http://${address}`, sourceId);
  return byCallers(count, (number) => client.push([fresh(number)]));
}

await play({
  async backlog(address): Promise<Send> {
    const client = await SourceClient.connect(`http://${address}`, sourceId);
    return (round) => client.pushAll(each(round, fresh));
  },
  requests: (address) => producer(address, callers),
  single: (address) => producer(address, 1),
  async shop(address): Promise<Send> {
    const client = await SourceClient.connect(`http://${address}`, sourceId);
    return byCallers(
      callers,
      (number) => client.push(ordered(number), { timeoutMs }),
    );
  },
  async processBatch(address): Promise<Send> {
    const client = await TransformClient.connect(`http://${address}`, "fares");
    return async (round) => {
      for (const records of batches(round, numbered)) {
        const { results } = await client.processBatch({ records });
        for (const result of results) {
          tallyFare(result.outputRecords[0]!.json as Trip);
        }
      }
    };
  },
  async processStream(address): Promise<Send> {
    const client = await TransformClient.connect(`http://${address}`, "fares");
    return async (round) => {
      for await (const result of client.processStream(each(round, numbered))) {
        tallyFare(result.outputRecords[0]!.json as Trip);
      }
    };
  },
  async writeBatch(address): Promise<Send> {
    const client = await SinkClient.connect(`http://${address}`, "archive");
    return async (round) => {
      for (const records of batches(round, numbered)) {
        await client.writeBatch({ records });
      }
    };
  },
  async writeStream(address): Promise<Send> {
    const client = await SinkClient.connect(`http://${address}`, "archive");
    return async (round) => {
      for await (const result of client.writeStream(each(round, numbered))) {
        if (!result.success) throw new Error(result.error);
      }
    };
  },
  async batchLookup(address): Promise<Send> {
    const client = await LookupClient.connect(`http://${address}`, "tickets");
    return async (round) => {
      for (const records of batches(round, numbered)) {
        const { results } = await client.batchLookup(records);
        for (const { lookupData } of results) {
          tally(Number(decoder.decode(lookupData.ticket)));
        }
      }
    };
  },
  transform: (address) =>
    serveTransform((record) => ({ ...record, json: withFare(record.json) }), {
      address,
    }),
  sink: (address) => serveSink((record) => tallyFare(record.json), { address }),
  asyncSink: (address) =>
    serveSink((record) => Promise.resolve(tallyFare(record.json)), { address }),
  lookup: (address) =>
    serveLookup((record) => ({ ticket: `${record.json.number}` }), { address }),
  // The puller asks for a round by the positions of two partitions.
  source: (address) =>
    serveSource(async function* ({ positions }) {
      const end = Number(positions.get(1));
      for (let at = Number(positions.get(0)); at < end; at++) {
        yield numbered(at);
      }
    }, { address }),
});
