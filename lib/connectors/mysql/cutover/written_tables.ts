/**
 * Counts the writes of each table in the binlog, from a fixed start on. So a cutover knows what was written without
 * reading a row, and the writes to other databases do not disturb it.
 */
import type { StageContext } from "../../shared/contract/contract.ts";
import type { MoveEnd, Snapshot } from "../../shared/cutover/move.ts";
import { alterationOf } from "../binlog/alteration.ts";
import { ChangeStream } from "../changes/change_stream.ts";
import { cursorIn, cursorText } from "../changes/cursor.ts";
import { firstCursor } from "../changes/gaps.ts";
import { serverLogOf } from "../changes/server_log.ts";
import type { Connection } from "../connection.ts";
import { logEnd } from "../backfill/log_marks.ts";
import type { SourceOptions } from "../source_definition.ts";

/** The entry of a snapshot that has the cursor of the start. Seals store it. */
const startName = "the start in the binlog";
const silent = (): void => {};

export class WrittenTables {
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  readonly #signal: AbortSignal;
  readonly #counts = new Map<string, number>();
  #start: string | undefined;
  #cursor: string | undefined;

  constructor({ options, stage }: MoveEnd<SourceOptions>, signal: AbortSignal) {
    const log = { debug: silent, info: silent, warn: silent, error: silent };
    this.#options = options;
    this.#stage = { ...stage, nodeId: 0, log, countValues: silent };
    this.#signal = signal;
  }

  /** Makes later counts comparable with those of an earlier run. */
  countAs(earlier: Snapshot): void {
    this.#start = this.#cursor = earlier[startName];
    this.#counts.clear();
  }

  async counts(
    db: Connection,
    schemas: ReadonlySet<string>,
  ): Promise<Snapshot> {
    this.#cursor ??= this.#start = cursorText(
      firstCursor(await serverLogOf(db)),
    );
    const end = await logEnd(db, true), counts = this.#counts;
    const count = (name: string): false => {
      counts.set(name, (counts.get(name) ?? 0) + 1);
      return false;
    };
    if (`${cursorIn(this.#cursor)!.done}` !== `${end}`) {
      // The server would drop a reader that waits between two calls.
      using stream = new ChangeStream(
        this.#options,
        this.#stage,
        this.#signal,
        {
          server: db.serverId,
          rowWatcher: (table) => {
            const name = `table ${table.schema}.${table.name}`;
            return schemas.has(table.schema) ? () => count(name) : undefined;
          },
          statement: (words) => {
            const { rewritten } = alterationOf(words);
            if (rewritten.some(({ schema }) => schemas.has(schema))) {
              count(`a statement ${words.verb}`);
            }
          },
          pausesAt: (done) => done.covers(end),
          describe: () => undefined,
          keyWatcher: () => undefined,
          finish: silent,
        },
      );
      const events = await Array.fromAsync(stream.open(this.#cursor));
      while (!stream.cursor.done.covers(end)) {
        for await (const event of stream.step()) {
          if (event.kind === "gap") events.push(event);
        }
      }
      if (events[0]) count(`perhaps any table (${events[0].what})`);
      this.#cursor = cursorText(stream.cursor);
    }
    const texts = counts.entries().map(([name, n]) => [name, `${n}`]);
    return { ...Object.fromEntries(texts), [startName]: this.#start! };
  }
}
