/**
 * Puts schemas around the driver of any connector of messages. The driver itself sees only bytes. The
 * host loads this file only for a stage that has a schema or a registry.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { RecordField } from "../../../core/records/field.ts";
import { payloadBytes } from "../contract/backlog.ts";
import type {
  Driver,
  PipelineTypes,
  Reader,
  SinkDriver,
  StageContext,
  Writer,
} from "../contract/contract.ts";
import type { Listener } from "../contract/listener_contract.ts";
import {
  DecodedRecords,
  type Decoders,
  type SubjectFacts,
} from "./decoded_records.ts";
import { EncodedBatch } from "./encoded_batch.ts";
import type { SchemaChoice, SchemaOptions } from "./options.ts";
import { PartDecoder } from "./part_decoder.ts";
import { PartEncoder } from "./part_encoder.ts";
import { Registry } from "./registry.ts";
import { type PartName, subjectFinder, type SubjectOf } from "./subjects.ts";

type Options = SchemaOptions & {
  readonly key?: RecordField | undefined;
  readonly deletes?: RecordField | false;
};

/** `lagMs` replaces `registryLagMs`. */
export function withDecoding<Source extends Reader | Listener>(
  driver: Driver<Options, Source>,
  facts: SubjectFacts,
  lagMs?: number,
): Driver<Options, Source> {
  const decodersOf = async (
    options: Options,
    registry: Registry | undefined,
    stage: StageContext,
    types?: PipelineTypes,
  ): Promise<Decoders> => {
    const [key, value] = partsOf(driver, options, registry, stage);
    const shared = { registry, stage, lagMs };
    return {
      key: key && await PartDecoder.open({ ...key, ...shared }),
      value: value && await PartDecoder.open({ ...value, ...shared, types }),
    };
  };
  return {
    ...driver,
    check: (options, stage, ...rest) =>
      checked(options, driver.check?.(options, stage, ...rest), async (at) => {
        const { key, value } = await decodersOf(options, at, stage);
        const topic = facts.subjectStart ?? "";
        await key?.check(topic);
        await value?.check(topic);
        return [];
      }),
    open: (options, stage) =>
      withRegistry(options, async (registry) => {
        const decoders = await decodersOf(
          options,
          registry,
          stage,
          stage.types,
        );
        const records = new DecodedRecords(decoders, stage.log, facts);
        const source = await driver.open(options, stage);
        decodeAll(source, records);
        return source;
      }),
  };
}

export function withEncoding(
  driver: SinkDriver<Options>,
  { subjectStart = "" }: SubjectFacts,
): SinkDriver<Options> {
  const encodersOf = (
    options: Options,
    registry: Registry | undefined,
    stage: StageContext,
  ): readonly (PartEncoder | undefined)[] =>
    partsOf(driver, options, registry, stage).map((part) =>
      part &&
      new PartEncoder(
        part.choice,
        () => part.subjectOf(subjectStart),
        registry,
        stage,
      )
    );
  return {
    ...driver,
    check: (options, stage, ...rest) =>
      checked(options, driver.check?.(options, stage, ...rest), async (at) => {
        for (const each of encodersOf(options, at, stage)) await each?.check();
        return [];
      }),
    open: (options, stage) =>
      withRegistry(options, async (registry) => {
        const parts = encodersOf(options, registry, stage);
        const writer = await driver.open(innerOptions(options), stage);
        writer.write = encoding(writer.write.bind(writer), parts, options);
        return writer;
      }),
  };
}

/** Changes the source itself, so that it keeps its other members. */
function decodeAll(source: Reader | Listener, records: DecodedRecords): void {
  if ("listen" in source) {
    const listen = source.listen.bind(source);
    source.listen = (deliver, backlog, open) =>
      listen(
        (given) => {
          // The records can wait for the registry.
          const bytes = payloadBytes(given);
          backlog.add(bytes);
          return records.list(given).finally(() => backlog.add(-bytes)).then(
            deliver,
          );
        },
        backlog,
        open,
      );
  } else {
    const read = source.read.bind(source);
    source.read = (start) => records.events(read(start), start.signal);
  }
}

/** The key and the value. A part without a schema is undefined. */
function partsOf(
  { clusterId }: Driver<Options, unknown>,
  options: Options,
  registry: Registry | undefined,
  stage: StageContext,
): readonly ({ choice: SchemaChoice; subjectOf: SubjectOf } | undefined)[] {
  const cluster = clusterId && (() => clusterId(options, stage));
  const partOf = (part: PartName, choice: SchemaChoice | undefined) =>
    choice &&
    {
      choice,
      subjectOf: subjectFinder(part, choice.subject, registry, cluster),
    };
  return [
    partOf("key", options.key_schema),
    partOf("value", options.value_schema ?? (registry && {})),
  ];
}

function encoding(
  write: Writer["write"],
  parts: readonly (PartEncoder | undefined)[],
  { key: keyField, deletes }: Options,
): Writer["write"] {
  return async (batch, call) => {
    for (let isRenewed = false;; isRenewed = true) {
      const used = await Promise.all(parts.map((each) => each?.current()));
      const [key, value] = used;
      const copy = new EncodedBatch(batch, { key, value, keyField, deletes });
      if (copy.hasMisfit && !isRenewed) {
        const changes = parts.map((each, n) => each?.renew(used[n]!));
        if ((await Promise.all(changes)).includes(true)) continue;
      }
      // The retry of a call that has timed out may have been written already.
      if (call.signal.aborted) {
        throw new ConveyorError(
          Code.Unavailable,
          "The schema registry did not answer in time",
        );
      }
      const isEmpty = copy.batch.count === 0;
      return copy.allFailures(isEmpty ? [] : await write(copy.batch, call));
    }
  };
}

/** The only options that are functions name a part of the record. */
function innerOptions(options: Options): Options {
  const entries = Object.entries(options).map(([name, value]) => [
    name,
    typeof value === "function" ? EncodedBatch.ofOriginal(value) : value,
  ]);
  return {
    ...Object.fromEntries(entries),
    ...options.key_schema && { key: undefined },
  };
}

/** The registry is closed with the result of `open`. */
async function withRegistry<T extends Pick<Writer, "close">>(
  options: Options,
  open: (registry: Registry | undefined) => Promise<T>,
): Promise<T> {
  const registry = options.registry && new Registry(options.registry);
  try {
    const opened = await open(registry), close = opened.close?.bind(opened);
    opened.close = () => {
      registry?.close();
      return close?.();
    };
    return opened;
  } catch (error) {
    registry?.close();
    throw error;
  }
}

/** A server that is down only causes a warning, so it must not hide a reason to refuse. */
export async function checked(
  options: SchemaOptions,
  ofDriver: Promise<readonly string[]> | undefined,
  check?: (registry: Registry | undefined) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  using registry = options.registry && new Registry(options.registry);
  const ofSchemas = check?.(registry);
  const results = await Promise.allSettled([
    ofDriver,
    registry?.check(),
    ofSchemas,
  ]);
  const errors = results.flatMap((each) =>
    each.status === "rejected" ? [each.reason] : []
  );
  if (errors.length === 0) {
    return [...await ofDriver ?? [], ...await ofSchemas ?? []];
  }
  throw errors.find(({ code }) => code !== Code.Unavailable) ?? errors[0];
}
