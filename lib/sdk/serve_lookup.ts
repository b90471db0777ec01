/**
 * Serves a function as a lookup. It returns what is known about a record, and each record gets
 * exactly one answer.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type { ConveyorRecord } from "../../clients/records.ts";
import { bytesWrittenBy } from "../../clients/small_bytes.ts";
import { setEntry } from "../../proto/message_codec.ts";
import {
  type LookupResponse,
  type LookupServiceMethods,
  LookupStatus,
} from "../../proto/messages/lookup.ts";
import { lookupService } from "../../proto/services.ts";
import { systemClock } from "../base/clock.ts";
import { invalidArgument, quote } from "../base/errors.ts";
import { booleanOption, requiredFunction } from "../base/options.ts";
import { blamesRecord, invalidOutput } from "../base/thrown_errors.ts";
import { withViews } from "../core/records/plain_views.ts";
import type { Handlers } from "../core/net/rpc/handler.ts";
import { throwIfWaiting } from "./call_errors.ts";
import { type CallHeaders, headersOf } from "./call_headers.ts";
import { outcomeOfCall } from "./call_outcome.ts";
import { describeException } from "./exceptions.ts";
import { checkOptionNames } from "./option_names.ts";
import { workInOrder } from "./record_order.ts";
import { RecordSchema, SchemaMismatch } from "./record_schema.ts";
import { requireId, requireIds } from "./require_id.ts";
import {
  type ConnectorOptions,
  resolveConnectorOptions,
  type ResolvedConnectorOptions,
  type RunningService,
  serveHandlers,
} from "./serve.ts";
import type { FunctionRecord } from "./serve_transform.ts";
import type { SchemaOption } from "./standard_schema.ts";

/** The data found, by name. `null` or `undefined` if nothing was found. */
export type LookupOutput =
  | { readonly [name: string]: string | Uint8Array }
  | null
  | undefined;

/**
 * The function that `serveLookup` serves. `keyFields` are the metadata fields that the pipeline
 * looks up by. With `FunctionRecord` as `R`, it can read `json` and `text`.
 */
export type LookupFunction<R extends ConveyorRecord = ConveyorRecord> = (
  record: R,
  keyFields: readonly string[],
  signal: AbortSignal,
) => LookupOutput | Promise<LookupOutput>;

/** A `LookupFunction` that can also read the headers of its call. */
export type ServedLookup<Json> = (
  record: FunctionRecord<Json>,
  keyFields: readonly string[],
  signal: AbortSignal,
  context: CallHeaders,
) => LookupOutput | Promise<LookupOutput>;

/** The options of `serveLookup`. */
export interface LookupOptions extends ConnectorOptions {
  /**
   * Whether an error that the function throws can make its record a dead letter, as in a transform.
   * Set `false` if the function passes on the `InvalidArgument` of another service.
   * @default true
   */
  readonly blamesRecords?: boolean | undefined;
}

type LookupCall = [
  keyFields: readonly string[],
  signal: AbortSignal,
  context: CallHeaders,
];

interface Lookup {
  readonly find: (record: FunctionRecord, ...call: LookupCall) => unknown;
  readonly blamesRecords: boolean;
}

/**
 * Serves `lookup` as a lookup service with health checks and reflection, until it is closed or the
 * process gets a signal.
 *
 * Rejects with `InvalidArgument` for an invalid option and `Unavailable` if the address is in use.
 *
 * @example
 * ```ts
 * import { serveLookup } from "@conveyor/grpc/connector";
 *
 * const cities = new Map([["SEA", "Seattle"]]);
 * await using server = await serveLookup((record) => {
 *   const city = cities.get(record.metadata.airport ?? "");
 *   return city === undefined ? null : { city };
 * }, { address: "127.0.0.1:0" });
 * console.log(`lookup on ${server.url}`);
 * ```
 */
// deno-lint-ignore no-explicit-any
export async function serveLookup<Json = any>(
  lookup: ServedLookup<Json>,
  options: LookupOptions & SchemaOption<Json> = {},
): Promise<RunningService> {
  requiredFunction("lookup", lookup);
  const resolved = resolveConnectorOptions({
    ...options,
    // A lookup changes nothing, and the router keeps the order of the records. So they can run in
    // parallel.
    order: options.order ?? "none",
  });
  checkOptionNames("serveLookup", options, ["schema", "blamesRecords"]);
  const blamesRecords = booleanOption(
    "blamesRecords",
    options.blamesRecords,
    true,
  );
  const find = options.schema === undefined
    ? lookup
    : new RecordSchema(options.schema, { passNotice: () => ({}) }).guard(
      lookup,
    );
  return await serveHandlers(
    lookupService,
    handlersOf({ find, blamesRecords }, resolved),
    options,
  );
}

function handlersOf(
  lookup: Lookup,
  { id, concurrency, order }: ResolvedConnectorOptions,
): Handlers<LookupServiceMethods> {
  return {
    lookup: ({ inputRecord, keyFields }, call) => {
      if (!inputRecord) {
        throw invalidArgument("inputRecord", "must be set", inputRecord);
      }
      requireId(inputRecord, "inputRecord");
      const context = { headers: headersOf(call) };
      return answerOf(lookup, inputRecord, [keyFields, call.signal, context]);
    },
    batchLookup: async (
      { records, keyFields, acceptsNotTried },
      call,
    ) => {
      requireIds(records, "records");
      const context = { headers: headersOf(call) };
      const answers = await workInOrder(
        records,
        { concurrency, order, acceptsNotTried, call },
        (record) =>
          answerOf(
            lookup,
            record,
            [keyFields, call.signal, context],
            acceptsNotTried,
          ),
        ({ status }) => status === LookupStatus.Error,
      );
      return {
        results: answers.map((answer, i) =>
          answer ?? { originalId: records[i]!.id, notTried: true }
        ),
        stats: statsOf(answers.filter((answer) => answer !== undefined)),
      };
    },
    getCapabilities: () => ({
      lookupId: id,
      supportsBatch: true,
      ...order === "none" && concurrency > 1 && { anyOrder: true },
    }),
  };
}

/** What the function's result means for a record. */
type Finding =
  & Pick<
    MessageInit<LookupResponse>,
    "lookupData" | "errorMessage" | "recordAtFault"
  >
  & { readonly status: LookupStatus };

type Answered = MessageInit<LookupResponse> & {
  readonly status: LookupStatus;
  readonly latencyUs: bigint;
};

/**
 * Answers one record. Fails if the service cannot work now and the caller understands that
 * (`throwsOutage`).
 */
function answerOf(
  { find, blamesRecords }: Lookup,
  record: ConveyorRecord,
  call: LookupCall,
  throwsOutage = false,
): Answered | Promise<Answered> {
  const startMs = systemClock.monotonicMs();
  const answered = (finding: Finding): Answered => ({
    originalId: record.id,
    status: finding.status,
    lookupData: finding.lookupData,
    errorMessage: finding.errorMessage,
    recordAtFault: finding.recordAtFault,
    latencyUs: BigInt(
      Math.round((systemClock.monotonicMs() - startMs) * 1_000),
    ),
  });
  return outcomeOfCall(
    () => find(withViews(record), ...call),
    (found) => answered(findingOf(found)),
    (error) => {
      throwIfWaiting(error, throwsOutage);
      const mayBlame = blamesRecords || error instanceof SchemaMismatch;
      return answered(failureOf(error, mayBlame));
    },
  );
}

function failureOf(error: unknown, mayBlame = true): Finding {
  return {
    status: LookupStatus.Error,
    errorMessage: describeException(error),
    ...mayBlame && blamesRecord(error) && { recordAtFault: true },
  };
}

function findingOf(found: unknown): Finding {
  try {
    return validFinding(found);
  } catch (error) {
    return failureOf(invalidOutput(error, found));
  }
}

function validFinding(found: unknown): Finding {
  if (found === null || found === undefined) {
    return { status: LookupStatus.NotFound };
  }
  if (typeof found !== "object") {
    throw new TypeError(
      `a lookup must return an object or null, but returned ${quote(found)}`,
    );
  }
  const lookupData = {};
  for (const [name, value] of Object.entries(found)) {
    setEntry(lookupData, name, bytesOf(value));
  }
  return { status: LookupStatus.Found, lookupData };
}

function bytesOf(value: string | Uint8Array): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === "string") {
    return bytesWrittenBy((out, text) => out.text(text), value);
  }
  throw new TypeError(
    `a lookup must return strings and bytes, but returned ${quote(value)}`,
  );
}

function statsOf(results: readonly Answered[]): object {
  const count = (status: LookupStatus): number =>
    results.filter((result) => result.status === status).length;
  const totalUs = results.reduce((sum, { latencyUs }) => sum + latencyUs, 0n);
  return {
    found: count(LookupStatus.Found),
    notFound: count(LookupStatus.NotFound),
    errors: count(LookupStatus.Error),
    avgLatencyUs: results.length === 0 ? 0n : totalUs / BigInt(results.length),
  };
}
