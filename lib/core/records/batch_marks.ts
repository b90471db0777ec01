/**
 * `SourceClient` marks the id of a batch with what it knows of the records, as in "7~series3~drawn". A router that
 * ignores the marks only returns the id in its acks. The router marks a write to a buffer alike.
 */

export interface BatchMarks {
  /** The client has drawn all idempotency keys. No retry can have such a key, so the router does not index them. */
  readonly isDrawn?: boolean;
  /** Some fresh events are retries, and have the numbers under which the client has got their acks. */
  readonly hasOldNumbers?: boolean;
  /** Shared by the batches of one call, whose records must stay in order. */
  readonly series?: number | undefined;
}

const drawnMark = "~drawn";
const oldMark = "~again";
const seriesMark = "~series";

/** The id of a client's batch with this number. */
export function batchIdOf(number: number, marks: BatchMarks): string {
  const series = marks.series === undefined ? "" : seriesMark + marks.series;
  const old = marks.hasOldNumbers ? oldMark : "";
  const drawn = marks.isDrawn ? drawnMark : "";
  return `${number}${series}${old}${drawn}`;
}

export function hasDrawnKeys(batchId: string): boolean {
  return batchId.endsWith(drawnMark);
}

export function hasOldNumbers(batchId: string): boolean {
  return batchId.endsWith(oldMark);
}

export function seriesOf(batchId: string): number | undefined {
  const at = batchId.indexOf(seriesMark);
  if (at < 0) return undefined;
  const series = parseInt(batchId.slice(at + seriesMark.length));
  return Number.isNaN(series) ? undefined : series;
}

/** A mark from here on belongs to one write. A stored mark can be lower: it is then the number of a reset. */
export const writeMarkMin = 2 ** 32;

/** The id of a write to a buffer. `mark` is that of `firstMarked`. */
export function withWriteMark(batchId: string, mark: number): string {
  return mark === 0 ? batchId : `${batchId}~write${mark}`;
}

/** The digits of that mark. Empty if there is none. */
export function writeMarkIn(batchId: string): string {
  return /~write(\d+)$/.exec(batchId)?.[1] ?? "";
}
