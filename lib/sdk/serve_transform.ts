/**
 * Serves a function that changes records as a transform. Each record gets exactly one result. If
 * the function throws, the record failed and the rest of its batch continues, unless the error
 * means that the service cannot work now.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type { ConveyorRecord } from "../../clients/records.ts";
import {
  type ProcessStreamRequest,
  type ProcessStreamResponse,
  type TransformResult,
  type TransformServiceMethods,
  TransformStatus,
} from "../../proto/messages/transform.ts";
import type { Service } from "../../proto/service.ts";
import { transformService } from "../../proto/services.ts";
import { Code, hasCode, invalidArgument } from "../base/errors.ts";
import { log } from "../base/log.ts";
import {
  requiredFunction,
  requiredObject,
  requiredString,
} from "../base/options.ts";
import {
  blamesRecord,
  invalidOutput,
  permanent,
} from "../base/thrown_errors.ts";
import type { EventDate } from "../core/records/event_date.ts";
import type { PayloadViews } from "../core/records/payload_views.ts";
import type { CallContext, Handlers } from "../core/net/rpc/handler.ts";
import { overlapped } from "../core/net/rpc/overlapped.ts";
import { holdWaiting, throwIfOfCall, throwIfWaiting } from "./call_errors.ts";
import { type CallHeaders, headersOf } from "./call_headers.ts";
import { outcomeOfCall } from "./call_outcome.ts";
import { encodableResults } from "./encodable_results.ts";
import { describeException } from "./exceptions.ts";
import { asStageInput, type PlainRecord } from "../core/records/plain_views.ts";
import { heldBack, KeyedWork, notTried, workInOrder } from "./record_order.ts";
import { checkOptionNames } from "./option_names.ts";
import { type BatchFunction, RecordSchema } from "./record_schema.ts";
import { requireId, requireIds } from "./require_id.ts";
import { RunningWork } from "./running_work.ts";
import {
  type ConnectorOptions,
  resolveConnectorOptions,
  type ResolvedConnectorOptions,
  type RunningService,
  serveHandlers,
} from "./serve.ts";
import type { SchemaOption, StandardSchema } from "./standard_schema.ts";
import { resultOfOutput } from "./transform_output.ts";

const service: Service<TransformServiceMethods> = encodableResults(
  transformService,
);

/** What a transform function gets besides its record. Only a service has `headers`. */
export interface TransformContext extends Partial<CallHeaders> {
  /** Settings of the pipeline's stage. */
  readonly config: { readonly [name: string]: string };
  /** The values of the `secrets` of a `function` stage. Absent if it has none, and in a service. */
  readonly secrets?: { readonly [name: string]: string };
  /** Aborts when the caller no longer waits for the result. */
  readonly signal: AbortSignal;
}

/** A record as a function, a sink or a lookup gets it: with `json`, `text` and `bytes` as views of its payload. */
// deno-lint-ignore no-explicit-any
export interface FunctionRecord<Json = any>
  extends ConveyorRecord, PayloadViews<Json> {}

/** A record as a transform returns it. A changed view becomes the payload; two are an error. */
// deno-lint-ignore no-explicit-any
export interface ReturnedRecord<Json = any>
  extends
    Omit<MessageInit<ConveyorRecord>, "key" | "eventTime">,
    Partial<PayloadViews<Json>> {
  /** The key. A string is sent as UTF-8. */
  readonly key?: Uint8Array | string | undefined;
  /** When the event happened. */
  readonly eventTime?: MessageInit<ConveyorRecord>["eventTime"] | EventDate;
}

/**
 * A record replaces the original, an array splits it, and `null` filters it. A record without `id`
 * keeps the id of the original. Returning nothing, as a function without `return` does, is an
 * error: otherwise the record would be lost.
 */
export type TransformOutput<Out = MessageInit<ConveyorRecord>> =
  | Out
  | readonly Out[]
  | null;

/** The function or object that `serveTransform` serves. */
export type TransformFunction = (
  record: ConveyorRecord,
  context: TransformContext,
) => TransformOutput | Promise<TransformOutput>;

/** A `TransformFunction` that uses the views of the payload. A `function` stage exports one. `In` and `Out` are the types of `json`. */
// deno-lint-ignore no-explicit-any
export type RecordFunction<In = any, Out = In, Context = TransformContext> = (
  record: FunctionRecord<In>,
  context: Context,
) =>
  | TransformOutput<ReturnedRecord<Out>>
  | Promise<TransformOutput<ReturnedRecord<Out>>>;

/**
 * A transform of whole batches, for models and stores that are faster with many records at once.
 */
export interface TransformHandlers<
  R extends ConveyorRecord = ConveyorRecord,
  Returned = MessageInit<ConveyorRecord>,
  Context = TransformContext,
> {
  /**
   * Returns one output for each record, in order. An `Error` fails its record. `notTried` means
   * that the record was held back because an earlier record of the same key failed. A throw fails
   * every record of the batch. After `InvalidArgument`, an error with `permanent: true` or a wrong
   * number of outputs, the router sends the batch in halves until it has found the bad record.
   * After `Unavailable` or `ResourceExhausted`, it waits.
   */
  readonly transformBatch: (
    records: readonly R[],
    context: Context,
  ) => Promise<
    readonly (TransformOutput<Returned> | Error | typeof notTried)[]
  >;
}

/** The first argument of `serveTransform`. `In` and `Out` are the types of `json`. */
export type ServedTransform<In, Out> =
  | RecordFunction<In, Out, TransformContext & CallHeaders>
  | TransformHandlers<
    FunctionRecord<In>,
    ReturnedRecord<Out>,
    TransformContext & CallHeaders
  >;

/** Options of `serveTransform`. */
export interface TransformOptions extends ConnectorOptions {
  /** Record types that it accepts. The router makes dead letters of other records. @default all */
  readonly recordTypes?: readonly string[];
}

/** Serves a transform with a `schema`, which checks and types the `json` of its input. */
export function serveTransform<In, Out = unknown>(
  transform: ServedTransform<NoInfer<In>, NoInfer<Out>>,
  options: TransformOptions & { readonly schema: StandardSchema<In> },
): Promise<RunningService>;
/**
 * Serves `transform` as a transform service with health checks and reflection, until it is closed
 * or the process gets a signal. If the function throws, its record failed. A `ConveyorError` with
 * `Unavailable` or `ResourceExhausted` means that the service cannot work now: the router
 * waits and tries again. With `InvalidArgument`, `OutOfRange` or `DataLoss`, the record becomes a
 * dead letter at once. So does a record with an invalid output.
 *
 * Rejects with `InvalidArgument` for an invalid option and `Unavailable` if the address is in use.
 *
 * @example
 * ```ts
 * import { serveTransform } from "@conveyor/grpc/connector";
 *
 * await using server = await serveTransform((record) => {
 *   if (record.payload.length === 0) return null; // filtered
 *   return { ...record, recordType: record.recordType.toUpperCase() };
 * }, { address: "127.0.0.1:0" });
 * console.log(`transform on ${server.url}`);
 * ```
 */
// deno-lint-ignore no-explicit-any
export function serveTransform<In = any, Out = In>(
  transform: ServedTransform<NoInfer<In>, NoInfer<Out>>,
  options?: TransformOptions & SchemaOption<In>,
): Promise<RunningService>;
export async function serveTransform(
  transform: ServedTransform<unknown, unknown>,
  options: TransformOptions & SchemaOption = {},
): Promise<RunningService> {
  const resolved = resolveConnectorOptions(options);
  checkOptionNames("serveTransform", options, ["schema", "recordTypes"]);
  const { recordTypes = [] } = options;
  if (!Array.isArray(recordTypes)) {
    throw invalidArgument("recordTypes", "must be an array", recordTypes);
  }
  recordTypes.forEach((type, i) => requiredString(`recordTypes[${i}]`, type));
  const work = workOf(transform, schemaOf(options), resolved);
  // The records of a cancelled stream outlive its handler.
  const running = new RunningWork();
  const tracked: Work = (...call) => running.during(work(...call));
  return await serveHandlers(
    service,
    handlersOf(tracked, recordTypes, resolved),
    options,
    { running },
  );
}

type Result = MessageInit<TransformResult>;

/** One result for each record. Rejects only if the service cannot work at all. */
type Work = (
  records: readonly ConveyorRecord[],
  config: TransformContext["config"],
  call: CallContext,
  acceptsNotTried: boolean,
) => Promise<Result[]>;

type ServedContext = TransformContext & CallHeaders;

/** Many schemas remove unknown fields by default. In a transform, the later stages then lack them too. */
function schemaOf({ schema }: SchemaOption): RecordSchema | undefined {
  if (schema === undefined) return undefined;
  let hasWarned = false;
  const onRemoved = (field: string): void => {
    if (hasWarned) return;
    hasWarned = true;
    log.warn(
      "The schema of a transform removes a field, so later stages do not get it. To keep it, let the schema allow unknown fields, as z.looseObject does",
      { field },
    );
  };
  return new RecordSchema(schema, {
    passNotice: (record) => record,
    onRemoved,
  });
}

function workOf(
  transform: ServedTransform<unknown, unknown>,
  schema: RecordSchema | undefined,
  options: ResolvedConnectorOptions,
): Work {
  if (typeof transform === "function") {
    return oneByOne(schema?.guard(transform) ?? transform, options);
  }
  requiredObject("transform", transform);
  requiredFunction("transform.transformBatch", transform.transformBatch);
  const counted: BatchFunction<ServedContext> = async (records, context) => {
    const outputs = await transform.transformBatch(records, context);
    const count = outputs?.length ?? 0;
    if (count === records.length) return outputs;
    throw permanent(
      new TypeError(
        `the transform returned ${count} outputs for ${records.length} records`,
      ),
    );
  };
  return together(schema?.guardBatch(counted) ?? counted);
}

function oneByOne(
  transform: (record: FunctionRecord, context: ServedContext) => unknown,
  { concurrency, order }: ResolvedConnectorOptions,
): Work {
  return async (records, config, call, acceptsNotTried) => {
    const context = { config, signal: call.signal, headers: headersOf(call) };
    const results = await workInOrder<Result>(
      records,
      { concurrency, order, acceptsNotTried, call },
      (record) => {
        const viewed = asStageInput(record);
        return outcomeOfCall(() => transform(viewed, context), (output) => {
          if (output instanceof Error) throwIfWaiting(output, acceptsNotTried);
          return resultOf(record, output, viewed);
        }, (error) => {
          throwIfWaiting(error, acceptsNotTried);
          // Every caller of a transform understands this code for a whole call.
          if (hasCode(error, Code.Unavailable)) throw error;
          return errorOf(record, error);
        });
      },
      ({ status }) => status === TransformStatus.Error,
    );
    return results.map((result, i) => result ?? leftOut(records[i]!));
  };
}

function together(transformBatch: BatchFunction<ServedContext>): Work {
  return async (records, config, call, acceptsNotTried) => {
    const context = { config, signal: call.signal, headers: headersOf(call) };
    try {
      const viewed = records.map(asStageInput);
      const outputs = holdWaiting(
        await transformBatch(viewed, context),
        acceptsNotTried,
      );
      return viewed.map((record, i) => {
        const output = outputs[i];
        if (output !== notTried) {
          return resultOf(records[i]!, output, record, viewed);
        }
        return acceptsNotTried ? leftOut(record) : errorOf(record, heldBack);
      });
    } catch (error) {
      throwIfOfCall(error, acceptsNotTried);
      return records.map((record) => errorOf(record, error));
    }
  };
}

function handlersOf(
  work: Work,
  recordTypes: readonly string[],
  { id, concurrency, order }: ResolvedConnectorOptions,
): Handlers<TransformServiceMethods> {
  return {
    processBatch: async (
      { inputBatch, transformConfig: config, acceptsNotTried },
      call,
    ) => {
      const { batchId, records = [] } = inputBatch ?? {};
      requireIds(records, "inputBatch.records");
      return {
        batchId,
        results: await work(records, config, call, acceptsNotTried),
      };
    },
    processStream: (requests, call) => {
      let config = {};
      let records = 0n;
      const inLine = new KeyedWork(order);
      return overlapped<
        ProcessStreamRequest,
        MessageInit<ProcessStreamResponse>
      >(requests, concurrency, ({ init, record, flush }) => {
        if (init) {
          config = init.config;
          const bufferCapacity = BigInt(concurrency);
          return () => ({
            ready: { streamId: init.streamId, bufferCapacity },
          });
        }
        if (record) {
          requireId(record, "record");
          records++;
          const result = inLine.run(
            record,
            () => work([record], config, call, false),
          ).then(([result]) => result, (error) => errorOf(record, error));
          return async () => ({ result: await result });
        }
        if (!flush) return undefined;
        const completed = {
          streamId: flush.streamId,
          recordsProcessed: records,
        };
        return () => ({ completed });
      });
    },
    getCapabilities: () => ({
      transformId: id,
      supportedRecordTypes: recordTypes,
      supportsStreaming: true,
      ...order === "none" && concurrency > 1 && { anyOrder: true },
    }),
  };
}

function resultOf(
  record: ConveyorRecord,
  output: unknown,
  viewed: PlainRecord,
  batch?: readonly PlainRecord[],
): Result {
  try {
    return resultOfOutput(record, output, viewed, batch);
  } catch (error) {
    return errorOf(record, invalidOutput(error, output));
  }
}

function leftOut(record: ConveyorRecord): Result {
  return { originalId: record.id, notTried: true };
}

function errorOf(record: ConveyorRecord, error: unknown): Result {
  return {
    originalId: record.id,
    status: TransformStatus.Error,
    errorMessage: describeException(error),
    recordAtFault: blamesRecord(error),
  };
}
