/**
 * Calls a function at intervals, and turns its pages into records. The cursor of a page is stored when all
 * its records are settled. After a crash, the function gets the cursor of the last such page.
 */
import { createHash } from "node:crypto";
import { systemClock } from "../../../base/clock.ts";
import { asConveyorError } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { BatchBuilder } from "../../../data/batch_builder.ts";
import { BatchView } from "../../../data/batch_view.ts";
import { FunctionConsole } from "../../../function/function_console.ts";
import { functionIdleMsMax } from "../../../function/limits.ts";
import { NetworkProcess } from "../../../function/network_process.ts";
import type { PageRequest } from "../../../function/network_protocol.ts";
import type { PollOptions } from "../../../records/pipeline/types.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../../contract.ts";
import { sourceKey } from "../../parts/source_key.ts";

export const driver: SourceDriver<PollOptions> = {
  open: (options, stage) => new Poller(options, stage),
  check: async (options, stage) => {
    const process = processFor(options, stage);
    await process.load();
    await process.close();
    return [];
  },
};

/** The number of pages with records so far, and the function's own cursor as JSON. */
interface Position {
  readonly pages: number;
  readonly cursor: string;
}

class Poller implements Reader {
  readonly #options: PollOptions;
  readonly #stage: StageContext;
  #process: NetworkProcess | undefined;
  /** After a failure, the pause of the server and the rate still hold. */
  #notBeforeMs = 0;

  constructor(options: PollOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
  }

  async *read({ cursor, signal }: ReadStart): AsyncGenerator<ReadEvent> {
    const { everyMs, network: { rate } } = this.#options;
    const [, pages = 0, own = ""] =
      /^function:(\d+):(.*)$/s.exec(cursor ?? "") ??
        [];
    let position = { pages: Number(pages), cursor: own };
    let process: NetworkProcess | undefined;
    const end = (): void => void process?.close();
    signal.addEventListener("abort", end);
    try {
      for (let dueMs = this.#notBeforeMs;;) {
        await pause(Math.max(0, dueMs - systemClock.monotonicMs()), signal);
        if (signal.aborted) return;
        dueMs = systemClock.monotonicMs() + everyMs;
        if (process?.isClosed !== false) {
          process = this.#process = processFor(this.#options, this.#stage);
          await process.load();
        }
        position = yield* this.#poll(process, position);
        yield { kind: "idle" };
        if (everyMs > functionIdleMsMax) await process.close();
      }
    } catch (error) {
      if (signal.aborted) return;
      const { retryDelayMs = 0 } = asConveyorError(error);
      this.#notBeforeMs = systemClock.monotonicMs() +
        Math.max(retryDelayMs, rate && 1_000 / rate);
      throw error;
    } finally {
      signal.removeEventListener("abort", end);
      await process?.close();
    }
  }

  async close(): Promise<void> {
    await this.#process?.close();
  }

  async *#poll(
    process: NetworkProcess,
    from: Position,
  ): AsyncGenerator<ReadEvent, Position> {
    const { config } = this.#options;
    let request: PageRequest = { start: { cursor: from.cursor, config } };
    for (let position = from;; request = {}) {
      const { body, note } = await process.page(request);
      if (note.isDone) return position;
      const before = textOf(position);
      const batch = batchOf(new BatchView(body), before, this.#stage);
      const { count } = batch;
      position = {
        pages: position.pages + Math.sign(count),
        cursor: note.cursor ?? position.cursor,
      };
      const after = textOf(position);
      if (count > 0) {
        const cursorAfter = (i: number) => i === count - 1 ? after : before;
        yield { kind: "records", batch, cursorAfter };
      } else if (after !== before) yield { kind: "progress", cursor: after };
    }
  }
}

function textOf({ pages, cursor }: Position): string {
  return `function:${pages}:${cursor}`;
}

/**
 * A page can have other records when it is fetched again. So an idempotency key is made of the content of
 * its record, and not of its place in the page. Equal records of one page are counted.
 */
function batchOf(
  page: BatchView,
  before: string,
  stage: StageContext,
): BatchBuilder {
  const batch = new BatchBuilder();
  const ofPage = createHash("sha256").update(`${before}\0`);
  const repeats = new Map<string, number>();
  for (let i = 0; i < page.count; i++) {
    const record = page.record(i);
    const { key, payload } = record;
    const digest = ofPage.copy().update(`${key.length}:`).update(key)
      .update(payload).digest("hex").slice(0, 32);
    const repeat = repeats.get(digest) ?? 0;
    repeats.set(digest, repeat + 1);
    const idempotencyKey = sourceKey(stage, `0/function:${digest}:${repeat}`);
    batch.add({ ...record, id: { idempotencyKey } });
  }
  return batch;
}

function processFor(options: PollOptions, stage: StageContext): NetworkProcess {
  return new NetworkProcess(
    { ...options, code: decodeURIComponent(options.code) },
    { ...options.network, isSource: true },
    new FunctionConsole(`${stage.pipelineId}/${stage.stageId}`, stage.log),
  );
}
