/**
 * One pass over the result of a query. It yields the rows that were not sent before, each with a position
 * from which a new pass goes on. No position needs to compare values, so only the server orders rows.
 */
import type { BatchBuilder } from "../../../../core/records/batch_builder.ts";
import type { DataType } from "../../column_types/data_type.ts";
import type { ReadRecords } from "../../contract/contract.ts";
import type { QuerySession } from "./dialect.ts";
import { KnownRows } from "./known_rows.ts";
import { queryEventBytes, queryEventRows } from "./limits.ts";
import { cursorOf, type Position } from "./position.ts";
import type { RowBuffer, RowMarks } from "./row_buffer.ts";
import { extended, rowsIn, type Span } from "./spans.ts";

/** Bytes of rows that wait until their span is complete. With more, the rows are sent again. */
const queryHeldBytesMax = 32 * 1024 * 1024;

export interface PassParts {
  readonly session: Pick<QuerySession, "select" | "fetch">;
  readonly rows: RowBuffer;
  readonly spansMax: number;
  readonly announce: (type: DataType) => Promise<void> | undefined;
  /** Applies `types`, after the rows have got their hashes. */
  readonly typed?: (batch: BatchBuilder) => BatchBuilder;
}

/** The rows that a pass has read from its floor on. */
interface Trail {
  readonly floor: string | undefined;
  readonly spans: readonly Span[];
}

/** The rows before the one with the number `row` are below `floor`. */
interface Rise {
  readonly row: number;
  readonly floor: string | undefined;
}

export class Pass {
  readonly #parts: PassParts;
  readonly #start: Position;
  readonly #known: KnownRows;
  /** The spans of the statements before the last `read`. */
  #earlier: readonly Span[] = [];
  #trail: Trail;
  #rise: Rise;
  #sent: number;

  constructor(start: Position, parts: PassParts) {
    this.#parts = parts;
    this.#start = start;
    this.#known = new KnownRows(start.spans, start.passed);
    this.#trail = { floor: start.floor, spans: [] };
    this.#rise = { row: 0, floor: start.floor };
    this.#sent = start.sent;
  }

  /** The position after the last `read`. */
  get end(): Position {
    const { floor } = this.#rise, spans = this.#earlier;
    return {
      ...this.#start,
      sent: this.#sent,
      floor,
      spans,
      passed: undefined,
    };
  }

  /** The number of rows in the spans of earlier passes that this pass has not found. */
  get missingRows(): number {
    return rowsIn(this.#known.missingAt(Infinity));
  }

  /** Reads the rows below a new floor, in the order of the cursor column. It comes before each `read`. */
  async *rise(clauses: string, floor: string): AsyncGenerator<ReadRecords> {
    const { rows } = this.#parts;
    this.#rise = { row: Infinity, floor };
    yield* this.#select(clauses);
    this.#rise = { row: rows.marks.first + rows.batch.count, floor };
  }

  /** Reads rows that the next pass reads again. Returns their number. */
  async *read(clauses: string): AsyncGenerator<ReadRecords, number> {
    yield* this.#select(clauses);
    yield* this.#send(false);
    const { floor, spans } = this.#trail;
    this.#earlier = [...this.#earlier, ...spans];
    this.#trail = { floor, spans: [] };
    return rowsIn(spans);
  }

  async *#select(clauses: string): AsyncGenerator<ReadRecords> {
    const { session, rows, announce } = this.#parts;
    await announce(await session.select(clauses));
    while (await session.fetch(rows)) {
      const { count, payload: { length } } = rows.batch;
      if (count < queryEventRows && length < queryEventBytes) continue;
      yield* this.#send(length < queryHeldBytesMax);
    }
  }

  *#send(mayWait: boolean): Generator<ReadRecords> {
    const { rows, spansMax, typed } = this.#parts,
      { marks, batch: { count } } = rows;
    const known = this.#known, start = this.#start, earlier = this.#earlier;
    const trail = this.#trail, rise = this.#rise, sent = this.#sent;
    const { end, unsent } = known.sort(
      marks.former,
      marks.first,
      count,
      mayWait,
    );
    if (end === 0 && count > 0) return;
    const batch = rows.take(end, unsent);
    this.#trail = trailAfter(trail, marks, end, rise, spansMax);
    this.#sent += unsent.length;
    if (unsent.length === 0) return batch.release();
    const cursorAfter = (i: number): string => {
      const to = unsent[i]! + 1;
      const { floor, spans } = trailAfter(trail, marks, to, rise, spansMax);
      const passed = [...earlier, ...spans];
      const older = known.missingAt(marks.first + to);
      // The rows of a whole result have no order.
      const hasBoth = !start.pass && passed.length > 0 && older.length > 0;
      return cursorOf({
        ...start,
        sent: sent + i + 1,
        floor,
        spans: [...passed, ...older],
        passed: hasBoth ? passed.length : undefined,
      });
    };
    yield { kind: "records", batch: typed?.(batch) ?? batch, cursorAfter };
  }
}

/** The trail after the first `to` rows of `marks`. Below the new floor, the floor follows each row. */
function trailAfter(
  trail: Trail,
  marks: RowMarks,
  to: number,
  rise: Rise,
  spansMax: number,
): Trail {
  const { hashes, first } = marks;
  if (first + to > rise.row) {
    const spans = first > rise.row ? trail.spans : [];
    const from = Math.max(0, rise.row - first);
    return {
      floor: rise.floor,
      spans: extended(spans, hashes, from, to, spansMax),
    };
  }
  if (first + to === rise.row) return { floor: rise.floor, spans: [] };
  const from = marks.groupStart(to - 1), floor = marks.cursor(from);
  const spans = from === 0 && floor === trail.floor ? trail.spans : [];
  return { floor, spans: extended(spans, hashes, from, to, spansMax) };
}
