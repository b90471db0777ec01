/**
 * Writes several tables at the same time, for a server that needs requests for each table.
 *
 * A batch has records of the tables a, b, a, c, then a cascade, then b. The lanes get the indexes [0, 2], [1] and
 * [3], so each table keeps its order. The engine takes the cascade and the rest in turn. If a lane meets something
 * that depends on the order of all tables, such as a loss, the engine takes all records again, in turn.
 */
import { messageOf } from "../../../base/errors.ts";
import type { SourceTable } from "../../../core/records/table_change.ts";
import { ChangeCursor } from "./cursor.ts";
import { TableWait } from "./stops.ts";
import type { MirrorTarget } from "./target.ts";

/** A lane has failed. The server may lack the room for several requests, so a new session takes the tables in turn. */
export class LaneFailure extends Error {
  constructor(cause: unknown) {
    super(messageOf(cause), { cause });
  }
}

/** A cursor that comes only to the records of one place at the target. */
export class Lane extends ChangeCursor {
  readonly indexes: number[] = [];
  /** The indexes and positions of the copies that have begun. The history gets them when all lanes have ended. */
  readonly copies: (readonly [number, string])[] = [];
  #at = 0;

  override advance(): void {
    this.index = this.indexes[++this.#at] ?? this.batch.count;
  }
}

/**
 * Writes the records from the cursor on in lanes, up to the first record that `mustWait`, and moves the cursor there.
 * `mustWait` is asked for the first record of each table, and for notices. If `write` leaves a lane unfinished, the
 * cursor stays. Resolves with the positions of the copies that have begun. After an error, the cursor is at its record.
 */
export async function inLanes(
  target: MirrorTarget,
  changes: ChangeCursor,
  mustWait: (next: ChangeCursor) => Promise<boolean>,
  write: (lane: Lane) => Promise<void>,
): Promise<readonly string[]> {
  const { batch, timeoutMs } = changes, { origin } = changes.table;
  const next = new ChangeCursor(batch, timeoutMs);
  const byLabel = new Map<string, Lane>(),
    laneOf = new Map<SourceTable, Lane>();
  let end = changes.index;
  for (; end < batch.count && next.read(next.index = end); end++) {
    const { table, notice } = next;
    if (notice?.kind === "commit") continue;
    let lane = laneOf.get(table);
    if (next.cascade || table.origin !== origin) break;
    if ((notice || !lane) && await mustWait(next)) break;
    if (!lane) {
      const label = target.labelOf(table);
      lane = byLabel.get(label) ?? new Lane(batch, timeoutMs);
      byLabel.set(label, lane);
      laneOf.set(table, lane);
    }
    lane.indexes.push(end);
  }
  if (byLabel.size < 2) return [];

  const lanes = [...byLabel.values()], waiting = lanes.values();
  const stops: { lane: Lane; error?: unknown }[] = [];
  const work = async (): Promise<void> => {
    for (const lane of waiting) {
      if (stops.length > 0) return;
      await write(lane.moveTo(lane.indexes[0]!)).then(
        () => lane.index < batch.count && stops.push({ lane }),
        (error) => stops.push({ lane, error }),
      );
    }
  };
  await Promise.all(Array.from({ length: target.lanes! }, work));
  stops.sort((a, b) => a.lane.index - b.lane.index);
  const failure = stops.find(({ error }) => error);
  if (failure) {
    changes.moveTo(Math.min(failure.lane.index, batch.count - 1));
    const { error } = failure;
    throw error instanceof TableWait ? error : new LaneFailure(error);
  }
  if (stops.length > 0) return [];
  changes.index = end;
  return lanes.flatMap(({ copies }) => copies).sort(([a], [b]) => a - b)
    .map(([, position]) => position);
}
