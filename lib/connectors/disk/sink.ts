/** The writing side of the buffer `disk`. A record counts as written when its commit is flushed. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { processPermits } from "../../base/permissions.ts";
import { bufferMessageBytes } from "../shared/buffer/limits.ts";
import { bufferedSource, pack, sharesOf } from "../shared/buffer/messages.ts";
import {
  BufferWrite,
  requireUndrained,
  tooLargeForBuffer,
} from "../shared/buffer/write.ts";
import type {
  Failure,
  SinkDriver,
  StageContext,
  WriteCall,
  Writer,
} from "../shared/contract/contract.ts";
import { plural } from "../../sdk/cursors/words.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { type Appended, BufferFile, type Entry } from "./buffer_file.ts";
import type { DiskOptions } from "./definition.ts";

/** A write waits this long for room. Then it fails, and the ports of its source answer 503. */
const diskRoomWaitMs = 1_000;

export const driver: SinkDriver<DiskOptions> = {
  // deno-lint-ignore require-await -- the contract wants a rejection
  check: async () => {
    if (processPermits.query({ name: "sys", kind: "statfs" })) return [];
    throw new ConveyorError(
      Code.PermissionDenied,
      "The buffer must see the free space of its disk: start the router with --allow-sys=statfs",
    );
  },
  open: (options, stage) => new DiskWriter(options, stage),
  holds: (options, stage, cursors) =>
    BufferFile.lend(options, stage, (file) => {
      if (!file.exists) return undefined;
      return options.keep && !cursors ? keptIn(file) : heldIn(file, options);
    }),
  exists: (options, stage) =>
    BufferFile.lend(options, stage, (file) => file.exists),
  remove: (options, stage) =>
    BufferFile.lend(options, stage, (file) => file.remove(options.drain)),
};

/** A drain is over when the settled records are gone too. In other partitions, a reset would send them out of order. */
function heldIn(file: BufferFile, { drain }: DiskOptions): string | undefined {
  const unsettled = countFrom(file, "settled");
  if (unsettled > 0) return `the buffer holds ${plural(unsettled, "record")}`;
  if (!drain) return undefined;
  file.tidy();
  const kept = countFrom(file, "trimmed");
  if (kept === 0) return undefined;
  return `the buffer holds ${
    plural(kept, "settled record")
  }, which it deletes while the pipeline is enabled`;
}

function keptIn(file: BufferFile): string | undefined {
  const kept = countFrom(file, "trimmed");
  return kept > 0 ? `the buffer keeps ${plural(kept, "record")}` : undefined;
}

function countFrom(file: BufferFile, start: "settled" | "trimmed"): number {
  return file.readSettled(({ head }) =>
    head.logs.reduce((sum, log) => sum + log.end - log[start], 0)
  );
}

class DiskWriter implements Writer {
  readonly #options: DiskOptions;
  readonly #source: string;
  readonly #file: BufferFile;

  constructor(options: DiskOptions, stage: StageContext) {
    this.#options = options;
    this.#source = bufferedSource(stage.stageId);
    this.#file = BufferFile.open(options, stage, this);
  }

  async write(batch: BatchView, call: WriteCall): Promise<readonly Failure[]> {
    requireUndrained(this.#options);
    const write = new BufferWrite(batch);
    const entries = this.#entriesOf(write);
    const { count, error } = await this.#append(entries, call);
    for (const entry of entries.slice(0, count)) write.settle(entry);
    return write.failures(error);
  }

  close(): void {
    this.#file.release(this);
  }

  /** Senders are refused after a failure, so a short lack of room must not cause one. */
  async #append(
    entries: readonly Entry[],
    { signal }: WriteCall,
  ): Promise<Appended> {
    const endMs = systemClock.monotonicMs() + diskRoomWaitMs;
    for (;;) {
      const appended = await this.#file.append(entries);
      const isOver = systemClock.monotonicMs() >= endMs;
      if (appended.count > 0 || !appended.error || isOver) return appended;
      await this.#file.changed(signal);
      signal.throwIfAborted();
    }
  }

  #entriesOf(write: BufferWrite): Entry[] {
    const { batch } = write, entries: Entry[] = [];
    const shares = sharesOf(batch, this.#options.partitions);
    for (const [partition, share] of shares.entries()) {
      const log = { source: this.#source, partition };
      for (const message of pack(batch, share, bufferMessageBytes)) {
        const refusal = tooLargeForBuffer(message.bytes, this.#options);
        // Before a mirror, a refused record is sent again. No later record may overtake it.
        if (refusal) {
          write.settle(message, refusal);
          break;
        }
        entries.push({ ...message, log });
      }
    }
    return entries;
  }
}
