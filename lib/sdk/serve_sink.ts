/** Serves a function that stores records as a sink. */
import type { MessageInit } from "../../proto/codec.ts";
import type { ConveyorRecord } from "../../clients/records.ts";
import type {
  CapacityResponse,
  WriteOptions,
} from "../../proto/messages/sink.ts";
import { sinkService } from "../../proto/services.ts";
import { invalidArgument } from "../base/errors.ts";
import { optionalFunctions, requiredObject } from "../base/options.ts";
import type { CallHeaders } from "./call_headers.ts";
import { describeException } from "./exceptions.ts";
import { checkOptionNames } from "./option_names.ts";
import type { notTried } from "./record_order.ts";
import { RecordSchema } from "./record_schema.ts";
import {
  type ConnectorOptions,
  resolveConnectorOptions,
  type RunningService,
  serveHandlers,
} from "./serve.ts";
import type { FunctionRecord } from "./serve_transform.ts";
import { flushesOf, sinkHandlers } from "./sink_service.ts";
import type { SchemaOption } from "./standard_schema.ts";

/** What a sink function gets besides its records. */
export interface SinkContext extends Partial<CallHeaders> {
  /** Options of the router: guarantee and timeout. */
  readonly options: WriteOptions | undefined;
  /** Aborts when the caller no longer waits for the result. */
  readonly signal: AbortSignal;
}

/** Stores one record. When it resolves, the record counts as written. Its value is ignored. With `FunctionRecord` as `R`, it can read `json` and `text`. */
export type SinkFunction<
  R extends ConveyorRecord = ConveyorRecord,
  Context = SinkContext,
> = (
  record: R,
  context: Context,
  // deno-lint-ignore no-explicit-any
) => any;

/** A sink with more than one function. It has either `write` or `writeBatch`. */
export interface SinkHandlers<R extends ConveyorRecord = ConveyorRecord> {
  /** Stores one record. */
  readonly write?: SinkFunction<R>;
  /**
   * Stores a whole batch. If only some records fail, resolve with one element per record:
   * `undefined` if it was written, an error if it failed, or `notTried` if it was held back because
   * an earlier record of the same key failed. A throw fails every record. A thrown `ConveyorError`
   * fails the call, and its code decides what the router does. `InvalidArgument`: it sends the
   * batch in halves until it has found the bad record. `Unavailable` or `ResourceExhausted`: it waits.
   */
  readonly writeBatch?: (
    records: readonly R[],
    context: SinkContext,
  ) => Promise<readonly (Error | typeof notTried | undefined)[] | void>;
  /**
   * Makes held records durable. Resolves with their number. A record is acked only after a flush
   * has covered it. If the flush throws, the router sends the records again. While a flush runs, no
   * other flush and no write begins. Also called for the commit or the flush of a client, and when
   * the server closes with records that no flush has covered.
   * @default nothing is held
   */
  readonly flush?: () => Promise<bigint>;
  /**
   * What the sink can accept now. With `exactlyOnce` it says that the sink drops records whose
   * `idempotencyKey` it already has: sidecars that discover the sink then send these keys.
   * @default no limit
   */
  readonly capacity?: () =>
    | MessageInit<CapacityResponse>
    | Promise<MessageInit<CapacityResponse>>;
}

/** The handlers that `serveSink` takes: `SinkHandlers` whose functions may return more kinds of values. */
export interface ServedSink<Json = unknown>
  extends Pick<SinkHandlers, "capacity"> {
  /** See {@link SinkHandlers.write}. */
  readonly write?: SinkFunction<
    FunctionRecord<Json>,
    SinkContext & CallHeaders
  >;
  /** See {@link SinkHandlers.writeBatch}. */
  readonly writeBatch?: (
    records: readonly FunctionRecord<Json>[],
    context: SinkContext & CallHeaders,
  ) => SinkBatchOutput | PromiseLike<SinkBatchOutput>;
  /** See {@link SinkHandlers.flush}. A value that is no count of records is ignored. */
  readonly flush?: () => unknown;
}

/** An array has one result for each record, and an `Error` fails them all. Any other value is ignored. */
export type SinkBatchOutput =
  | readonly (Error | typeof notTried | void)[]
  | object & { readonly length?: never; readonly then?: never }
  | string
  | number
  | bigint
  | boolean
  | null
  | void;

/**
 * Serves `sink` as a sink service with health checks and reflection, until it is closed or the
 * process gets a signal. If the function throws, the record is sent again, unless a `ConveyorError`
 * blames the record by its code (`InvalidArgument`, `OutOfRange`, `DataLoss`).
 *
 * Rejects with `InvalidArgument` for an invalid option and `Unavailable` if the address is in use.
 *
 * @example
 * ```ts
 * import { serveSink } from "@conveyor/grpc/connector";
 *
 * const lines: string[] = [];
 * await using server = await serveSink((record) => {
 *   lines.push(record.text);
 * }, { address: "127.0.0.1:0" });
 * console.log(`sink on ${server.url}`);
 * ```
 */
// deno-lint-ignore no-explicit-any
export async function serveSink<Json = any>(
  sink:
    | SinkFunction<FunctionRecord<Json>, SinkContext & CallHeaders>
    | ServedSink<Json>,
  options: ConnectorOptions & SchemaOption<Json> = {},
): Promise<RunningService> {
  const resolved = resolveConnectorOptions(options);
  checkOptionNames("serveSink", options, ["schema"]);
  const handlers = typeof sink === "function"
    ? { write: sink }
    : requiredObject("sink", sink);
  if (Boolean(handlers.write) === Boolean(handlers.writeBatch)) {
    throw invalidArgument(
      "sink",
      'must have either "write" or "writeBatch"',
      handlers,
    );
  }
  optionalFunctions(
    "sink",
    handlers,
    "write",
    "writeBatch",
    "flush",
    "capacity",
  );
  // Tells sidecars that discover the sink what routers learn from its registration.
  const { capabilities = [] } = options.register?.service ?? {};
  const exactlyOnce = capabilities.includes("exactly_once");
  const schema = options.schema === undefined
    ? undefined
    : new RecordSchema(options.schema, { passNotice: () => undefined });
  const flushes = flushesOf(handlers, resolved.report);
  return await serveHandlers(
    sinkService,
    sinkHandlers(
      handlers,
      { ...resolved, schema, describe: describeException },
      exactlyOnce,
      flushes,
    ),
    options,
    { finish: () => flushes.close() },
  );
}
