/**
 * Calls a function on its schedule, and turns its pages into records. The cursor of a page is stored when all
 * its records are settled. After a crash, the function gets the cursor of the last such page.
 */
import { createHash } from "node:crypto";
import { systemClock } from "../../base/clock.ts";
import { asConveyorError } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { systemRandom } from "../../base/random.ts";
import { backoffMs } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import { BatchBuilder } from "../../core/records/batch_builder.ts";
import { BatchView } from "../../core/records/batch_view.ts";
import { FunctionConsole } from "../../functions/function_console.ts";
import { functionIdleMsMax } from "../../functions/limits.ts";
import { NetworkProcess } from "../../functions/network_process.ts";
import type { PageRequest } from "../../functions/network_protocol.ts";
import type { PollOptions } from "../../core/topology/types.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../shared/contract/contract.ts";
import type { RunEnd } from "../shared/schedule/last_run.ts";
import { RunTimer } from "../shared/schedule/run_timer.ts";
import { scheduleOf } from "../shared/schedule/schedule.ts";
import { sourceKey } from "../shared/source/source_key.ts";
import { joinedConfig } from "../../core/topology/config_references.ts";

/** The pause after failed polls grows up to this time, or to the interval of the source if that is shorter. */
const functionPollBackoffMsMax = 30_000;

export const driver: SourceDriver<PollOptions> = {
  open: (options, stage) => new Poller(options, stage),
  check: async (options, stage) => {
    await scheduleOf(options);
    const process = processFor(options, stage);
    await process.load();
    await process.close();
    return [];
  },
};

const retries = resolveRetryPolicy({ maxBackoffMs: functionPollBackoffMsMax });

interface Position {
  /** Rises with each move, so that a later poll with the same records gives them other idempotency keys. */
  readonly step: number;
  /** The function's own cursor, as JSON. */
  readonly cursor: string;
}

/** What one read keeps between its polls. */
interface Polling {
  position: Position;
  process?: NetworkProcess;
}

class Poller implements Reader {
  readonly #options: PollOptions;
  readonly #stage: StageContext;
  #process: NetworkProcess | undefined;
  /** After a failure, the pause of the server and the rate still hold. */
  #notBeforeMs = 0;
  /** Polls that have failed since the cursor moved. */
  #failures = 0;

  constructor(options: PollOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
  }

  async *read(start: ReadStart): AsyncGenerator<ReadEvent> {
    const { cursor, signal } = start;
    const { everyMs = Infinity, network: { rate } } = this.#options;
    const [, step = 0, own = ""] =
      /^function:(\d+):(.*)$/s.exec(cursor ?? "") ??
        [];
    const polling: Polling = { position: { step: Number(step), cursor: own } };
    const end = (): void => void polling.process?.close();
    signal.addEventListener("abort", end);
    try {
      const waitMs = this.#notBeforeMs - systemClock.monotonicMs();
      await pause(Math.max(0, waitMs), signal);
      const schedule = await scheduleOf(this.#options);
      yield* new RunTimer(schedule!, {
        run: () => this.#run(polling, signal),
        rest: async (ms) => {
          if (ms > functionIdleMsMax) await polling.process?.close();
        },
      }, this.#stage).read(start);
    } catch (error) {
      if (signal.aborted) return;
      const { retryDelayMs = 0 } = asConveyorError(error);
      const backoff = backoffMs(retries, ++this.#failures, systemRandom);
      this.#notBeforeMs = systemClock.monotonicMs() +
        Math.max(
          retryDelayMs,
          rate && 1_000 / rate,
          Math.min(backoff, everyMs),
        );
      throw error;
    } finally {
      signal.removeEventListener("abort", end);
      await polling.process?.close();
    }
  }

  async close(): Promise<void> {
    await this.#process?.close();
  }

  async *#run(
    polling: Polling,
    signal: AbortSignal,
  ): AsyncGenerator<ReadEvent, RunEnd> {
    signal.throwIfAborted();
    if (polling.process?.isClosed !== false) {
      polling.process = this.#process = processFor(this.#options, this.#stage);
      await polling.process.load();
    }
    polling.position = yield* this.#poll(polling.process, polling.position);
    this.#failures = 0;
    return {};
  }

  async *#poll(
    process: NetworkProcess,
    from: Position,
  ): AsyncGenerator<ReadEvent, Position> {
    const config = joinedConfig(this.#options.config);
    let request: PageRequest = { start: { cursor: from.cursor, config } };
    // Pages without a cursor come again after a failure, so the position stays until the poll ends.
    for (let position = from, open = 0;; request = {}) {
      const { body, note: { cursor, isDone } } = await process.page(request);
      const before = textOf(position);
      const page = new BatchView(body), { count } = page;
      const batch = batchOf(page, `${open}:${before}`, this.#stage);
      if (count > 0) open++;
      const hasMoved = cursor !== undefined && cursor !== position.cursor;
      if (hasMoved || isDone && open > 0) {
        position = moved(position, cursor ?? position.cursor);
        open = this.#failures = 0;
      }
      const after = textOf(position);
      if (count > 0) {
        const cursorAfter = (i: number) => i === count - 1 ? after : before;
        yield { kind: "records", batch, cursorAfter };
      } else if (after !== before) yield { kind: "progress", cursor: after };
      if (isDone) return position;
    }
  }
}

/**
 * Without a cursor, only the step tells two polls apart. A restore of the router takes a count back, so that step is
 * a time in ms. With a cursor, a page that is fetched again must get the same step.
 */
function moved({ step }: Position, cursor: string): Position {
  const least = cursor === "" ? Math.floor(systemClock.nowMs()) : 0;
  return { step: Math.max(step + 1, least), cursor };
}

function textOf({ step, cursor }: Position): string {
  return `function:${step}:${cursor}`;
}

/**
 * A page can have other records when it is fetched again. So an idempotency key is made of the content of
 * its record, and not of its place in the page. Equal records of one page are counted.
 */
function batchOf(
  page: BatchView,
  name: string,
  stage: StageContext,
): BatchBuilder {
  const batch = new BatchBuilder();
  const ofPage = createHash("sha256").update(`${name}\0`);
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
