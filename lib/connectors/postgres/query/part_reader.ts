/**
 * Reads the parts of a snapshot ahead on several connections, and passes their rows on in order. Each connection stops
 * reading its socket when its buffer is full.
 *
 *   part         0   1   2   3   4   5   6   7   8
 *   connection   A   A   A   B   C   A   B   C   A     A starts at once. B and C get ranges when they have joined.
 *
 * If the sink takes nothing for some seconds, it may be waiting for a connection of the same pooler. B and C then
 * close. If 10 rows of part 4 were taken, A skips its results of 5 and 8, and reads 4 with `offset 10`, 5, 6 and so on.
 */
import { systemScheduler } from "../../../base/scheduler.ts";
import { postgresRangesAhead } from "../limits.ts";
import type { ResultStream, RowTaker } from "./result_stream.ts";
import type { Part } from "./table_parts.ts";

/** Time for which the sink of a snapshot may take nothing. Then the further connections close for a while. */
const postgresSinkStallMs = 3_000;

/** A connection, and its way into the snapshot. */
export type Joiner = () => readonly [ResultStream, joined: Promise<unknown>];

interface Request {
  readonly part: Part;
  /** The rows that were taken. */
  rows: number;
}

export class PartReader {
  readonly #first: ResultStream;
  readonly #parts: Iterator<Part, undefined>;
  readonly #joiners: readonly Joiner[];
  /** The first connection, and those that have joined. They get ranges in turn. */
  #streams: ResultStream[];
  #turn = 0;
  /** Also those that have not joined yet. */
  readonly #further: ResultStream[] = [];
  /** These come before the rest of `#parts`. */
  #unsent: Request[] = [];
  /** A result without a request is skipped. */
  readonly #sent: { stream: ResultStream; request?: Request }[] = [];
  /** The parts that are read before further connections are opened, and that number after the next stall. */
  #partsAlone = 0;
  #nextPartsAlone = 8;
  #cancelStall = (): void => {};

  constructor(
    first: ResultStream,
    parts: Iterator<Part, undefined>,
    joiners: readonly Joiner[],
  ) {
    this.#first = first;
    this.#streams = [first];
    this.#parts = parts;
    this.#joiners = joiners;
    this.#advance();
  }

  /** Passes on some rows of the current table. Returns false at its end. */
  async read(take: RowTaker): Promise<boolean> {
    this.#cancelStall();
    const { stream, request } = this.#sent[0]!, { rows } = stream;
    const hasMore = await stream.read(request ? take : () => {});
    if (request) request.rows += stream.rows - rows;
    if (!hasMore) {
      this.#sent.shift();
      this.#advance();
    }
    if (this.#further.length > 0) {
      this.#cancelStall = systemScheduler
        .after(postgresSinkStallMs, () => this.#goOnAlone());
    }
    return hasMore || !request?.part.endsTable;
  }

  /** The first connection stays open. */
  async close(): Promise<void> {
    this.#cancelStall();
    this.#streams = [this.#first];
    await Promise.all(this.#further.splice(0).map((it) => it.close()));
  }

  #advance(): void {
    if (this.#partsAlone-- === 0 && !this.#first.ended.aborted) {
      for (const joiner of this.#joiners) void this.#join(joiner);
    }
    this.#send();
  }

  async #join(joiner: Joiner): Promise<void> {
    const [stream, joined] = joiner();
    this.#further.push(stream);
    if (!await joined.then(() => true, () => false)) return stream.close();
    if (stream.ended.aborted) return;
    this.#streams.push(stream);
    this.#send();
  }

  /** Small tables go out together, so that they share a round trip. */
  #send(): void {
    const statements = new Map<ResultStream, string[]>();
    for (
      let request;
      (request = this.#unsent.shift() ?? this.#nextRequest());
    ) {
      const { part: { select, kind, isCopy }, rows } = request;
      const stream = this.#streamFor(kind);
      if (!stream) {
        this.#unsent.unshift(request);
        break;
      }
      this.#sent.push({ stream, request });
      const rest = rows > 0 ? `${select} offset ${rows}` : select;
      statements.getOrInsert(stream, [])
        .push(isCopy ? `copy (${rest}) to stdout` : rest);
    }
    for (const [stream, texts] of statements) void stream.send(...texts);
  }

  #nextRequest(): Request | undefined {
    const part = this.#parts.next().value;
    return part && { part, rows: 0 };
  }

  /** Undefined if the part must wait. */
  #streamFor(kind: Part["kind"]): ResultStream | undefined {
    const first = this.#first, streams = this.#streams, sent = this.#sent;
    if (kind === "range") {
      const ranges = sent.filter((it) => it.request?.part.kind === "range");
      return ranges.length < postgresRangesAhead * streams.length
        ? streams[this.#turn++ % streams.length]
        : undefined;
    }
    // To skip a whole table could take hours.
    const mayBeSkipped = () => sent.some(({ stream }) => stream !== first);
    return kind === "whole" && mayBeSkipped() ? undefined : first;
  }

  #goOnAlone(): void {
    void this.close();
    this.#partsAlone = this.#nextPartsAlone;
    this.#nextPartsAlone *= 4;
    const first = this.#first, sent = this.#sent;
    const lost = sent.findIndex(({ stream }) => stream !== first);
    const again = lost < 0 ? [] : sent.splice(lost);
    this.#unsent = [...again.map((it) => it.request!), ...this.#unsent];
    for (const { stream } of again) if (stream === first) sent.push({ stream });
    this.#send();
  }
}
