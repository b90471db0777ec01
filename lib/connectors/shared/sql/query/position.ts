// Pure: no I/O, no clock, no randomness.
/** Where a query source resumes, and the stored form of that: `query:SOURCE:SENT:JSON`. */
import { type Span, spansIn, spansText } from "./spans.ts";

export interface Position {
  /** A digest of the database, the query and the cursor column. */
  readonly source: string;
  /** The number of rows that were sent. Without a cursor column, each pass counts from zero. */
  readonly sent: number;
  /** A value of the cursor column. All rows below it were sent, and are not read again. */
  readonly floor?: string | undefined;
  /** The rows that were sent and will be read again. */
  readonly spans: readonly Span[];
  /** Set in an unfinished pass with a cursor column: it has passed so many of the spans, and the others are older. */
  readonly passed?: number | undefined;
  readonly nextFloor?: NextFloor | undefined;
  /** Without a cursor column: the random name of an unfinished pass, or the time at which the pass ended. */
  readonly pass?: string | undefined;
  readonly endedMs?: number | undefined;
  /** A digest of the names of the columns for which the source has last gone back to the first row. */
  readonly refilled?: string | undefined;
  /** With a cursor column: the number of columns that the rows of `spans` had. A stored cursor can lack it. */
  readonly width?: number | undefined;
}

/** A floor that holds only after some transactions have ended. */
export interface NextFloor {
  readonly value: string;
  readonly writers: string;
}

export function firstPosition(source: string): Position {
  return { source, sent: 0, spans: [] };
}

/** `queryWords` reads the first member of the JSON. */
export function cursorOf(position: Position): string {
  const { source, sent, floor, endedMs, pass, nextFloor, refilled } = position;
  const spans = spansText(position.spans), { width, passed } = position;
  const rest = { floor, endedMs, pass, nextFloor, spans, refilled, width };
  return `query:${source}:${sent}:${JSON.stringify({ ...rest, passed })}`;
}

/** Undefined for the cursor of another kind of source. */
export function positionIn(cursor: string | undefined): Position | undefined {
  const [, source, sent, json] =
    /^query:(\w+):(\d+):(.*)$/s.exec(cursor ?? "") ?? [];
  if (source === undefined) return undefined;
  const rest = JSON.parse(json!);
  return { ...rest, source, sent: Number(sent), spans: spansIn(rest.spans) };
}
