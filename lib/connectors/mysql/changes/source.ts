/** Reads the changes of tables from the binlog. The source writes nothing to its server, and takes no lock. */
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../../shared/contract/contract.ts";
import type { LagMeter } from "../../shared/contract/lag.ts";
import { whileHeld } from "../../shared/source/held.ts";
import { ChangeStream, startName } from "./change_stream.ts";
import { checkSource } from "./check.ts";
import { binlogDistance } from "./server_log.ts";
import { withConnection } from "../connection.ts";
import {
  checkCopy,
  mirroredTables,
  requestCopy,
} from "../backfill/lifecycle.ts";
import { MirrorReader } from "../backfill/reader.ts";
import { mirrorsRule, pipelineName } from "../backfill/rules.ts";
import { serverFault } from "../faults.ts";
import { mysqlProgressMs } from "../limits.ts";
import type { SourceOptions } from "../source_definition.ts";

/** Pause between two looks of `apply` for the start of a new source. */
const mysqlKeptLookMs = 50;

export const driver: SourceDriver<SourceOptions> = {
  async check(options, stage) {
    const isFollowed = options.existing_rows && await mirrorsRule(stage);
    const { cascades = isFollowed ? "copy" : undefined } = options;
    const hasRun = Boolean(
      await stage.memory?.load(
        options.existing_rows ? pipelineName : startName,
      ),
    );
    return [
      ...await withConnection(
        options,
        (db) => checkSource(db, { ...options, cascades }, hasRun),
      ),
      ...options.existing_rows ? await checkCopy(options, stage) : [],
    ];
  },
  recopy: requestCopy,
  tables: mirroredTables,
  inspect: async (...request) => {
    const { MySqlSourceInspector } = await import("../backfill/inspector.ts");
    return new MySqlSourceInspector(...request);
  },
  open: (options, stage) =>
    options.existing_rows
      ? new MirrorReader(options, stage)
      : new ChangeReader(options, stage),
  async kept(_options, { memory }, waitMs) {
    const endMs = systemClock.monotonicMs() + waitMs;
    while (memory && !await memory.load(startName)) {
      if (systemClock.monotonicMs() >= endMs) {
        return "Changes are not read yet. The source starts at the end of the binlog when it first runs";
      }
      await pause(mysqlKeptLookMs);
    }
  },
};

class ChangeReader implements Reader {
  readonly lag: LagMeter = {
    unit: "transactions",
    measure: async (cursors) => {
      const cursor = cursors.get(0) ??
        await this.#stage.memory?.load(startName);
      return await withConnection(
        this.#options,
        (db) => binlogDistance(db, cursor),
      );
    },
  };
  readonly #options: SourceOptions;
  readonly #stage: StageContext;

  constructor(options: SourceOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
  }

  async *read(start: ReadStart): AsyncGenerator<ReadEvent> {
    const { signal } = start;
    using stream = new ChangeStream(this.#options, this.#stage, signal);
    try {
      yield* whileHeld(eventsOf(stream, start), start, stream.giveWay);
    } catch (error) {
      if (!signal.aborted) throw serverFault(this.#options, error);
    }
  }
}

async function* eventsOf(
  stream: ChangeStream,
  { cursor, signal, until }: ReadStart,
): AsyncGenerator<ReadEvent> {
  const end = yield* stream.open(cursor);
  for (let progressDueMs = 0; !signal.aborted;) {
    yield* stream.step();
    if (until && stream.hasPassed(end)) {
      yield stream.progress();
      return yield { kind: "end" };
    }
    if (systemClock.monotonicMs() >= progressDueMs) {
      progressDueMs = systemClock.monotonicMs() + mysqlProgressMs;
      yield stream.progress();
    }
  }
}
