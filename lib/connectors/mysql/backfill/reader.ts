/** The reader of a source with `existing_rows`. It has the connections, the lag and the report of each read. */
import {
  firstState,
  progressOf,
} from "../../shared/mirror/backfill/progress.ts";
import { CopyReporter } from "../../shared/mirror/backfill/reporter.ts";
import type {
  Reader,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../../shared/contract/contract.ts";
import type { LagMeter } from "../../shared/contract/lag.ts";
import { whileHeld } from "../../shared/source/held.ts";
import { ChangeStream } from "../changes/change_stream.ts";
import { cursorIn } from "../changes/cursor.ts";
import { binlogDistance } from "../changes/server_log.ts";
import { Connection, withConnection } from "../connection.ts";
import { serverFault } from "../faults.ts";
import type { SourceOptions } from "../source_definition.ts";
import type { CopyState } from "./copy_state.ts";
import { MySqlRead } from "./mirror_read.ts";
import { keylessWarnings } from "./keyless.ts";
import { keylessName, pipelineName, rulesOf } from "./rules.ts";

export class MirrorReader implements Reader {
  readonly lag: LagMeter = {
    unit: "transactions",
    doubtsIdle: true,
    measure: async (cursors) => {
      const cursor = cursors.get(0);
      const { amount, end } = await withConnection(
        this.#options,
        (db) => binlogDistance(db, cursor),
      );
      return { amount: amount + dueCopies(progressOf(cursor)), end };
    },
  };
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  #reporter: CopyReporter | undefined;

  constructor(options: SourceOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
  }

  async *read(start: ReadStart): AsyncGenerator<SourceEvent> {
    const options = this.#options, stage = this.#stage, { signal } = start;
    const db = new Connection(options, {}, true);
    let mirror: MySqlRead | undefined;
    const close = (): void => {
      db.close();
      void mirror?.copier.close();
    };
    signal.addEventListener("abort", close);
    try {
      const { state, cursor } = await this.#resumed(start.cursor);
      await db.ready();
      mirror = new MySqlRead(
        state,
        db,
        options,
        await rulesOf(db, options, stage),
        stage,
        start,
      );
      using stream = new ChangeStream(options, stage, signal, mirror.observer);
      const { copier } = mirror;
      const reporter = this.#reporter = new CopyReporter({
        distance: async (cursor) => ({
          ...await binlogDistance(db, cursor),
          heldBytes: 0,
        }),
        rowsSettled: mirror.rowsSettled,
        tables: () =>
          Object.entries(copier.state.tables).flatMap(([id, it]) =>
            it.isLeftOut ? [] : {
              ...it,
              id: Number(id),
              rows: copier.known.get(Number(id))?.rows ?? 0,
            }
          ),
        leftOut: () => copier.leftOut,
        waitsFor: () => copier.waitsFor,
        warnings: () =>
          keylessWarnings(
            [...copier.known.values()]
              .filter(({ id }) => !copier.state.tables[id]?.isLeftOut),
          ),
      });
      reporter.cursor = cursor ?? "";
      const events = mirror.events(stream, { ...start, cursor });
      yield* reporter.during(
        whileHeld(events, start, stream.giveWay),
        stage.memory,
        signal,
      );
    } catch (error) {
      if (!signal.aborted) throw serverFault(options, error);
    } finally {
      signal.removeEventListener("abort", close);
      close();
    }
  }

  stored(_partition: number, cursor: string): void {
    if (this.#reporter) this.#reporter.cursor = cursor;
  }

  /** A cursor outlives its pipeline. The mirrors of a new one know nothing of its tables, so all are copied again. */
  async #resumed(
    cursor: string | undefined,
  ): Promise<{ state: CopyState; cursor?: string | undefined }> {
    const { memory } = this.#stage,
      random = (): string => crypto.getRandomValues(new Uint8Array(8)).toHex();
    if (!await memory?.load(pipelineName)) {
      await memory?.save(keylessName, "yes");
      await memory?.save(pipelineName, random());
    }
    const pipeline = await memory?.load(pipelineName),
      state = progressOf<CopyState>(cursor);
    return state && state.pipeline === pipeline && cursorIn(cursor)
      ? { state, cursor }
      : { state: { ...firstState(random()), pipeline } };
  }
}

/** Each counts as one transaction. */
function dueCopies(state: CopyState | undefined): number {
  return state
    ? state.queue.length + (state.stale?.length ?? 0) +
      (state.unswept?.length ?? 0) +
      (state.running || state.again[0] ? 1 : 0)
    : 1;
}
