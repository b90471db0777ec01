/**
 * SinkService from the functions of a sink, without a server. Each record gets exactly one result.
 * A failed record is sent again, unless the error blames the record itself.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type { Record } from "../../proto/messages/common.ts";
import {
  type RecordWriteResult,
  type SinkServiceMethods,
  type WriteOptions,
  WriteStatus,
  type WriteStreamRequest,
  type WriteStreamResponse,
} from "../../proto/messages/sink.ts";
import { sinkService } from "../../proto/services.ts";
import { abortable } from "../base/abortable.ts";
import { Code, ConveyorError, messageOf } from "../base/errors.ts";
import { blamesRecord, reasonToWait } from "../base/thrown_errors.ts";
import { isPlainObject } from "../core/records/payload_views.ts";
import { withViews } from "../core/records/plain_views.ts";
import type { CallContext, Handlers } from "../core/net/rpc/handler.ts";
import { overlapped } from "../core/net/rpc/overlapped.ts";
import { holdWaiting, throwIfOfCall, throwIfWaiting } from "./call_errors.ts";
import { type CallHeaders, headersOf } from "./call_headers.ts";
import { outcomeOfCall } from "./call_outcome.ts";
import type { DescribeError } from "./exceptions.ts";
import {
  type BatchWork,
  heldBack,
  KeyedWork,
  notTried,
  workInOrder,
} from "./record_order.ts";
import type { BatchFunction, RecordSchema } from "./record_schema.ts";
import { requireId, requireIds } from "./require_id.ts";
import type { ResolvedConnectorOptions } from "./serve.ts";
import type { ServedSink, SinkContext } from "./serve_sink.ts";
import type { FunctionRecord } from "./serve_transform.ts";
import { SinkFlush } from "./sink_flush.ts";

type Outcome = MessageInit<RecordWriteResult> & { readonly success: boolean };

type Context = SinkContext & CallHeaders;

interface SinkSettings
  extends
    Pick<ResolvedConnectorOptions, "id" | "concurrency" | "order" | "report"> {
  readonly schema?: RecordSchema | undefined;
  /** @default the error's message */
  readonly describe?: DescribeError;
}

export function sinkHandlers<Json>(
  sink: ServedSink<Json>,
  { id, concurrency, order, report, schema, describe = messageOf }:
    SinkSettings,
  exactlyOnce: boolean,
  flushes: SinkFlush = flushesOf(sink, report),
  viewed: typeof withViews = withViews,
): Handlers<SinkServiceMethods> {
  const storeOne = (record: FunctionRecord, context: Context): unknown =>
    flushes.between(() => sink.write!(record, context), context.signal);
  const storeAll: BatchFunction<Context> = async (records, context) => {
    const store = () => sink.writeBatch!(records, context);
    return errorsIn(
      await flushes.between(store, context.signal),
      records.length,
    );
  };
  const writeOne = schema?.guard(storeOne) ?? storeOne;
  const writeAll = schema?.guardBatch(storeAll) ?? storeAll;
  const write = (
    records: readonly Record[],
    options: WriteOptions | undefined,
    call: CallContext,
  ): Promise<Outcome[]> => {
    const context = { options, signal: call.signal, headers: headersOf(call) };
    if (sink.writeBatch) {
      const all = records.map(viewed);
      return flushes.during(writeTogether(writeAll, all, context, describe));
    }
    const acceptsNotTried = options?.acceptsNotTried ?? false;
    const how = { concurrency, order, acceptsNotTried, call };
    const one = (record: Record) => writeOne(viewed(record), context);
    return flushes.during(writeEach(one, records, how, describe));
  };
  /** The calls that need a flush. */
  const calls = { begun: 0, ended: 0 };
  /** Runs `work`. If the caller requires an ack, a flush must then cover the written records. */
  const durably = async (
    work: () => Promise<Outcome[]>,
    options: WriteOptions | undefined,
    { signal }: CallContext,
  ): Promise<Outcome[]> => {
    if (!sink.flush || !options?.requireAck) {
      flushes.defer();
      return await work();
    }
    const flush = flushes.cover();
    const endedBefore = calls.ended;
    calls.begun++;
    try {
      const outcomes = await work();
      if (!outcomes.some(({ success }) => success)) return outcomes;
      return await abortable(flush(), signal).then(() => outcomes, (error) => {
        const wasAlone = calls.begun === endedBefore + 1;
        return afterFailedFlush(outcomes, error, options, wasAlone, describe);
      });
    } finally {
      calls.ended++;
    }
  };
  return {
    writeBatch: async ({ batch, options }, call) => {
      const records = batch?.records ?? [];
      requireIds(records, "batch.records");
      const results = await durably(
        () => write(records, options, call),
        options,
        call,
      );
      return { batchId: batch?.batchId, status: statusOf(results), results };
    },
    writeStream: (requests, call) => {
      let options: WriteOptions | undefined;
      const inLine = new KeyedWork(order);
      return overlapped<WriteStreamRequest, MessageInit<WriteStreamResponse>>(
        requests,
        concurrency,
        ({ init, record, commit }) => {
          if (init) {
            options = init.options;
            const initialCredits = BigInt(concurrency);
            return () => ({
              ready: { streamId: init.streamId, initialCredits },
            });
          }
          if (record) {
            requireId(record, "record");
            // The next record of the key does not wait for the flush.
            const work = () =>
              inLine.run(record, () => write([record], options, call));
            const result = durably(work, options, call).then(
              ([result]) => result,
              (error) => failed(record, error, describe),
            );
            return async () => ({ result: await result });
          }
          if (!commit) return undefined;
          const { streamId, upToSequence: committedSequence } = commit;
          return async () => {
            await flushes.commit();
            return { commitAck: { streamId, committedSequence } };
          };
        },
      );
    },
    flush: async ({ waitForCompletion }) => {
      if (!waitForCompletion) {
        void flushes.begin();
        return { success: true };
      }
      return { success: true, flushedRecords: await flushes.complete() };
    },
    getCapacity: async () => ({
      sinkId: id,
      exactlyOnce,
      ...await sink.capacity?.(),
    }),
  };
}

export function flushesOf(
  sink: Pick<ServedSink, "flush">,
  report: ResolvedConnectorOptions["report"],
): SinkFlush {
  return new SinkFlush(
    async () => countIn(await sink.flush?.()),
    (error) => report(sinkService.methods.flush.path, error),
  );
}

/** The number of records in the value that `flush` returned. */
function countIn(returned: unknown): bigint {
  const isCount = typeof returned === "bigint" ||
    Number.isSafeInteger(returned);
  return isCount && Number(returned) > 0 ? BigInt(returned as number) : 0n;
}

/** The error of each record, from the value that `writeBatch` returned. */
function errorsIn(returned: unknown, count: number): readonly unknown[] {
  if (returned instanceof Error) throw returned;
  if (!Array.isArray(returned)) return Array(count).fill(undefined);
  if (returned.length === count) return returned.map(explained);
  throw new TypeError(
    `the sink returned ${returned.length} results for ${count} records, so ` +
      "it is not known which were written",
  );
}

/** A row of a database driver may or may not mean success, so it fails with advice. */
function explained(result: unknown): unknown {
  if (!isPlainObject(result) || messageOf(result) !== "[object Object]") {
    return result;
  }
  const message =
    "writeBatch returned an array of objects, and each counts as the error of its record. If all records are stored, return nothing";
  return Object.assign(new TypeError(message), result);
}

async function writeEach(
  write: (record: Record) => unknown,
  records: readonly Record[],
  how: BatchWork,
  describe: DescribeError,
): Promise<Outcome[]> {
  const outcomes = await workInOrder<Outcome>(
    records,
    how,
    (record) =>
      outcomeOfCall(
        () => write(record),
        () => written(record),
        (error) => {
          throwIfWaiting(error, how.acceptsNotTried);
          return failed(record, error, describe);
        },
      ),
    ({ success, retryable }) => !success && retryable === true,
  );
  return outcomes.map((outcome, i) => outcome ?? leftOut(records[i]!));
}

async function writeTogether(
  writeBatch: BatchFunction<Context>,
  records: readonly FunctionRecord[],
  context: Context,
  describe: DescribeError,
): Promise<Outcome[]> {
  const acceptsNotTried = context.options?.acceptsNotTried ?? false;
  try {
    const errors = holdWaiting(
      await writeBatch(records, context),
      acceptsNotTried,
    );
    return records.map((record, i) => {
      const error = errors[i] ?? undefined;
      if (error === undefined) return written(record);
      if (error !== notTried) return failed(record, error, describe);
      return acceptsNotTried
        ? leftOut(record)
        : failed(record, heldBack, describe);
    });
  } catch (error) {
    throwIfOfCall(error, acceptsNotTried);
    return records.map((record) => failed(record, error, describe));
  }
}

/** A flush can have records of several calls. So its error can blame only a call that was alone. Otherwise a router waits. */
function afterFailedFlush(
  outcomes: readonly Outcome[],
  cause: unknown,
  { acceptsNotTried }: WriteOptions,
  wasAlone: boolean,
  describe: DescribeError,
): Outcome[] {
  const error = `The flush of the sink failed: ${describe(cause)}`;
  if (acceptsNotTried) {
    if (wasAlone && blamesRecord(cause)) throwIfOfCall(cause, true);
    throw reasonToWait(cause) ??
      new ConveyorError(Code.Unavailable, error, { cause });
  }
  return outcomes.map((outcome) =>
    outcome.success
      ? { ...outcome, success: false, error, retryable: true }
      : outcome
  );
}

function written(record: Record): Outcome {
  return { recordId: record.id, success: true };
}

function leftOut(record: Record): Outcome {
  return { recordId: record.id, success: false, notTried: true };
}

/** `error` may be any thrown value, even `undefined`. */
function failed(
  record: Record,
  error: unknown,
  describe: DescribeError,
): Outcome {
  return {
    recordId: record.id,
    success: false,
    error: describe(error),
    retryable: !blamesRecord(error),
  };
}

function statusOf(results: readonly Outcome[]): WriteStatus {
  const written = results.filter(({ success }) => success).length;
  if (written === results.length) return WriteStatus.Success;
  return written === 0 ? WriteStatus.Failed : WriteStatus.Partial;
}
