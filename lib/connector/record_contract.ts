/** The contract of the drivers that still exchange records as objects. */
import { BatchBuilder } from "../data/batch_builder.ts";
import type { Driver, Listener, ReadStart } from "./contract.ts";
import type * as batches from "./contract.ts";
import type { CursorRecord } from "./kit/cursor_record.ts";
import type { SinkHandlers } from "./kit/serve_sink.ts";
import { sourceKey } from "./parts/source_key.ts";

export type SinkDriver<Options> = Driver<Options, OpenSink>;
export type SourceDriver<Options> = Driver<Options, Reader | Listener>;

export interface OpenSink {
  /**
   * Resolves when the records are durable. Each record has `id.idempotencyKey`. Each lane of the
   * stage makes one call at a time, but a call that timed out can overlap with its retry.
   */
  readonly writeBatch: NonNullable<SinkHandlers["writeBatch"]>;
  close?(): void | Promise<void>;
}

/** A source that fetches records. One router at a time reads each partition. */
export interface Reader {
  /** The number of partitions. Every router asks every few seconds. @default 1 */
  partitions?(): number | Promise<number>;
  /**
   * Yields the records after the cursor, in arrays of any size. If it throws or ends, the host
   * reads again after a pause, from the cursor of the last settled record. The first array, even
   * an empty one, clears the previous error from the status. A cursor must not lie beyond
   * a later record, and records that share a cursor need an `id.idempotencyKey` each.
   */
  read(start: ReadStart): AsyncIterable<readonly CursorRecord[]>;
  /**
   * The cluster has stored this cursor, so the server may forget the records up to it. After a
   * partition has moved between routers, `read` can still get an earlier cursor.
   */
  stored?(partition: number, cursor: string): void | Promise<void>;
  close?(): void | Promise<void>;
}

type Open = batches.Writer | batches.Reader | Listener;

/** Lets the host run such a driver. */
export function inBatches(
  open: Open | OpenSink | Reader,
  stage: batches.StageName,
): Open {
  if ("write" in open || "listen" in open) return open;
  const close = () => open.close?.();
  if ("writeBatch" in open) {
    return {
      close,
      write: async (batch, { signal, timeoutMs }) => {
        const records = Array.from(
          { length: batch.count },
          (_, i) => batch.record(i),
        );
        const options = {
          timeoutMs,
          requireAck: true,
          acceptsNotTried: true,
          guarantee: 2,
        };
        const results = await open.writeBatch(records, { signal, options }) ??
          [];
        return results.flatMap((error, from) =>
          error
            ? { from, to: from + 1, ...error instanceof Error && { error } }
            : []
        );
      },
    };
  }
  return {
    close,
    partitions: () => open.partitions?.() ?? 1,
    stored: (...at) => open.stored?.(...at),
    async *read(start) {
      for await (const item of open.read(start)) {
        if ("kind" in item) {
          yield item;
          continue;
        }
        const records = item.filter(({ skip }) => !skip);
        const batch = new BatchBuilder();
        for (const record of records) {
          batch.add({
            id: {
              idempotencyKey: sourceKey(
                stage,
                `${start.partition}/${record.cursor}`,
              ),
            },
            ...record,
          });
        }
        yield {
          kind: "records",
          batch,
          cursorAfter: (i) => records[i]!.cursor,
        };
        if (item.at(-1)?.skip) {
          yield {
            kind: "progress",
            cursor: item.at(-1)!.cursor,
          };
        }
      }
    },
  };
}
