/** The drivers of `kafka` for the situations of this folder, which share one broker. */
import {
  AclOperations,
  AclPermissionTypes,
  ResourcePatternTypes,
  ResourceTypes,
} from "@platformatic/kafka";
import { assertEquals } from "@std/assert";
import { specOf } from "../../../lib/connectors/connectors.ts";
import {
  kafkaSink,
  kafkaSource,
} from "../../../lib/connectors/kafka/definition.ts";
import { driver as source } from "../../../lib/connectors/kafka/source.ts";
import type {
  SinkDriver,
  StageContext,
} from "../../../lib/connectors/shared/contract/contract.ts";
import type {
  Reader,
  ReadStart,
} from "../../../lib/connectors/shared/contract/contract.ts";
import { loadDriver } from "../../../lib/router/hosting/worker/load_driver.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../fixtures/drivers/open_reader.ts";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";

export type Situations = Record<string, (server: KafkaServer) => Promise<void>>;

export const keyed = (key: string, value: string) => ({
  key: bytesOf(key),
  payload: bytesOf(value),
});

/** Opens drivers for one stage, and closes its readers. */
export class Drivers implements AsyncDisposable {
  readonly stage = stageOf();
  readonly #server: KafkaServer;
  readonly #readers = new AsyncDisposableStack();

  constructor(server: KafkaServer) {
    this.#server = server;
  }

  sink(topic: string, given = {}) {
    return sinkOf(this.#server, { topic, ...given }, this.stage);
  }

  reader(topic: string, given = {}): Reader {
    const brokers = [this.#server.address];
    const options = optionsOf(kafkaSource, { brokers, topic, ...given });
    return this.#readers.adopt(
      source.open(options, this.stage) as Reader,
      (reader) => reader.close!(),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#readers.disposeAsync();
  }
}

/** Reads the next records, which must follow no gap. */
export async function take(
  reader: Reader,
  count: number,
  cursor?: string,
  partition?: number,
) {
  await using reading = new Reading(reader, cursor, partition);
  const records = await reading.take(count);
  assertEquals(reading.gaps, []);
  return records;
}

/** The broker applies the rule a moment later. */
export async function allowOnlyDescribe(
  { admin }: KafkaServer,
  resourceName: string,
  type: "TOPIC" | "GROUP" = "TOPIC",
  principal = "User:*",
): Promise<void> {
  await admin.createAcls({
    creations: [{
      resourceType: ResourceTypes[type],
      resourceName,
      resourcePatternType: ResourcePatternTypes.LITERAL,
      principal,
      host: "*",
      operation: AclOperations.DESCRIBE,
      permissionType: AclPermissionTypes.ALLOW,
    }],
  });
}

export function readerOf(
  { address }: KafkaServer,
  given: object,
  stage?: StageContext,
) {
  const options = optionsOf(kafkaSource, { brokers: [address], ...given });
  return openReader(source, options, stage);
}

export function checkSource({ address }: KafkaServer, given: object) {
  const options = optionsOf(kafkaSource, { brokers: [address], ...given });
  return source.check!(options, stageOf());
}

/** With the encoder of a schema, if the options have one. */
export async function sinkOf(
  { address }: KafkaServer,
  given: object,
  context = stageOf(),
) {
  const options = optionsOf(kafkaSink, { brokers: [address], ...given });
  const stage = {
    name: "kafka",
    role: "sink",
    options: "",
    ...context,
  } as const;
  const driver = await loadDriver(specOf(stage)!, stage, options);
  return await openSink(driver as SinkDriver<unknown>, options, context);
}

/** Reads a partition until now. The payloads are sorted, because topics take turns. */
export async function readToEnd(
  reader: Reader,
  start: Partial<ReadStart> = {},
) {
  const ending = new AbortController(), { signal } = ending;
  const events = await Array.fromAsync(
    reader.read({
      partition: 0,
      cursor: undefined,
      until: "now",
      signal,
      ...start,
    }),
  );
  ending.abort();
  if (events.at(-1)?.kind !== "end") throw new Error("the read has no end");
  const all = events.flatMap((event) => recordsOf(event));
  const records = all.filter(({ skip }) => !skip);
  return {
    records,
    payloads: records.map(({ payload }) => textOf(payload)).sort(),
    gaps: events.flatMap((event) => event.kind === "gap" ? [event.what] : []),
    cursor: all.at(-1)?.cursor ?? start.cursor,
  };
}
