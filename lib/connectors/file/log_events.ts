/**
 * Joins lines into events: the partial lines of a container runtime, and the lines that `multiline`
 * puts together. The two streams of a container are joined apart, so one event can end in the middle of
 * another. A bookmark therefore has the last line that was seen, and where the open events begin. A
 * resume reads from there, and takes only the lines of these events.
 */
import { Buffer, isUtf8 } from "node:buffer";
import { crc32 } from "node:zlib";
import type { Log } from "../../base/log.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import { bytesIn, type Line, type LineParser } from "../shared/formats/line.ts";
import type { Position, RowEnd, RowOutput } from "../shared/formats/row.ts";
import {
  eventBytesMax,
  eventLinesMax,
  fileCheckBytes,
  lastRowQuietMs,
} from "./limits.ts";
import {
  type ContainerLine,
  ContainerLines,
  podOf,
  startsAsCri,
  streams,
} from "./container_line.ts";
import type { FileSettings } from "./definition.ts";
import type { Bookmark, OpenEvents } from "./file_cursor.ts";

/** Lines of the file that belong together. */
interface Run<Text> {
  readonly from: Position;
  readonly head: ContainerLine | undefined;
  readonly texts: Text[];
  toByte: number;
}

/** A line that is not UTF-8 stays bytes. */
type Lines = Run<string | Buffer>;

interface Stream {
  /** Whole lines, which wait for the first line of the next event. */
  event?: Lines | undefined;
  eventBytes: number;
  /** The parts of the line after `event`. */
  parts?: Run<Buffer> | undefined;
  partsBytes: number;
  /** The first look that found no new line. Null until the look that found the last line has ended. */
  quietSinceMs?: number | null | undefined;
}

/** The search for the rest of a stream's open event in the next file. */
interface Search {
  readonly stream: number;
  /** The starts of the runs that began in this file. */
  readonly own: readonly (Position | undefined)[];
  /** The end of the last line of the next file that one of these runs has taken. */
  takenByte: number;
}

export interface EventOutput extends RowOutput {
  /** Ends a record of several lines. `seen` is the last line that was read, which can be a later one. */
  endEvent(
    seen: RowEnd,
    key: string,
    line: number,
    time: ContainerLine["eventTime"] | undefined,
  ): void;
}

const notOfContainer =
  'is no line of CRI or of Docker\'s json-file; set another "format"';

export class LogEvents implements LineParser, RowOutput {
  /** The open events after the last record. */
  lastOpen: OpenEvents | undefined;
  readonly #records: EventOutput;
  readonly #from: Bookmark;
  readonly #settings: FileSettings;
  readonly #container: ContainerLines | undefined;
  /** The end of each payload of a container. */
  readonly #podFields: string;
  readonly #streams: readonly Stream[] = streams.map(() => ({
    eventBytes: 0,
    partsBytes: 0,
  }));
  /** The open events after each record that was not taken yet. */
  #open: (OpenEvents | undefined)[] = [];
  /** The last line, with its first bytes. */
  #seen: RowEnd | undefined;
  readonly #seenBytes = new ByteWriter();
  /** A container's line up to its last CR, which does not end it. */
  #pieces: Line[] = [];
  #search: Search | undefined;
  readonly #path: string;
  readonly #log: Log | undefined;
  readonly #warningCounts = new Map<string, number>();

  constructor(
    records: EventOutput,
    from: Bookmark,
    path: string,
    settings: FileSettings,
    log?: Log,
  ) {
    this.#path = path;
    this.#log = log;
    this.#records = records;
    this.#from = from;
    this.#settings = settings;
    if (settings.format === "container") this.#container = new ContainerLines();
    const pod = podOf(path);
    this.#podFields = pod ? `,${JSON.stringify(pod).slice(1)}` : "}";
  }

  get payload(): ByteWriter {
    return this.#records.payload;
  }

  get isFull(): boolean {
    return this.#records.isFull;
  }

  get hasUnfinishedRow(): boolean {
    return this.#pieces.length > 0 ||
      this.#streams.some(({ event, parts }) => event ?? parts);
  }

  /** True if an event of whole lines waits for the time of `multiline`. */
  get hasOpenEvent(): boolean {
    return this.#streams.some(({ event, parts }) => event && !parts);
  }

  /** Returns the open events after each record since the last call. */
  takeOpen(): readonly (OpenEvents | undefined)[] {
    return this.#open.splice(0);
  }

  /** Ends an unreadable line. */
  endRow(end: RowEnd, fault?: string): void {
    this.#records.endRow(end, fault);
    this.#noteOpen();
  }

  knows(start: Uint8Array): boolean {
    return this.#container !== undefined && startsAsCri(start);
  }

  add(line: Line): void {
    if (this.#container === undefined) return this.#addText(line);
    const first = this.#pieces[0] ?? line;
    if (line.ending === "\r" && line.byte - first.start < eventBytesMax) {
      this.#pieces.push(line.copy());
    } else this.#addOfContainer(line);
  }

  finish(): void {
    const last = this.#pieces.pop();
    if (last) this.#addOfContainer(last);
    for (const stream of this.#streams) this.#end(stream);
  }

  /**
   * Ends the events that have waited long enough. The caller has just read the file to its end, which had
   * not changed for `ageMs` before. The time of a read under backpressure never counts.
   */
  flush(nowMs: number, ageMs: number): void {
    const { multiline, last_line_after = lastRowQuietMs } = this.#settings;
    for (const stream of this.#streams) {
      if (stream.quietSinceMs === null) stream.quietSinceMs = undefined;
      else stream.quietSinceMs ??= nowMs;
      const quietMs = ageMs + nowMs - (stream.quietSinceMs ?? nowMs);
      const dueMs = stream.parts ? last_line_after : multiline?.timeout ?? 0;
      if (quietMs >= dueMs) this.#end(stream);
    }
  }

  /**
   * Ends the open event of a stream after a rotation. `nextLines` passes the lines of the next file to
   * this object. Returns the end of the last line that the event has taken there, or zero.
   */
  endWith(index: number, nextLines: Iterable<void>): number {
    const stream = this.#streams[index]!;
    if (!(stream.event ?? stream.parts)) return 0;
    const own = [stream.event?.from, stream.parts?.from];
    const search = this.#search = { stream: index, own, takenByte: 0 };
    for (const _ of nextLines) if (!(stream.event ?? stream.parts)) break;
    if (stream.parts && !own.includes(stream.parts.from)) {
      [stream.parts, stream.partsBytes] = [undefined, 0];
    }
    [this.#search, this.#pieces] = [undefined, []];
    this.#end(stream);
    return search.takenByte;
  }

  #addText(line: Line): void {
    if (line.fault !== undefined) {
      // The lines after an unreadable first line must not join the event before it.
      if (this.#settings.beginsEvent!(line.toString())) {
        this.#end(this.#streams[0]!);
      }
      return this.#refuse(line, bytesIn(line.raw), line.fault);
    }
    this.#see(line);
    if (this.#isLeftOut(line, 0)) return;
    const from = { byte: line.start, line: line.line - 1 };
    const texts = [line.toString()], { start, end } = line.text;
    const run = { from, head: undefined, texts, toByte: line.byte };
    this.#addLine(this.#streams[0]!, run, end - start);
  }

  /** `last` ends the line that `#pieces` begin. */
  #addOfContainer(last: Line): void {
    const pieces = this.#pieces.splice(0), first = pieces[0] ?? last;
    const { view, start, end } = last.raw;
    let bytes = Buffer.from(view.buffer, view.byteOffset + start, end - start);
    if (last.start + bytes.length + last.ending.length < last.byte) {
      return this.#refuse(last, bytes, last.fault!);
    }
    if (pieces.length > 0) {
      const cr = Uint8Array.of(13);
      const before = pieces.flatMap(({ raw }) => [bytesIn(raw), cr]);
      bytes = Buffer.concat([...before, bytes]);
    }
    if (bytes.length === 0) return;
    const head = this.#container!.read(bytes, last.ending);
    if (head === undefined) return this.#refuse(last, bytes, notOfContainer);
    this.#see(last);
    if (this.#isLeftOut(last, head.stream)) return;
    const stream = this.#streams[head.stream]!;
    const from = { byte: first.start, line: first.line - 1 };
    const parts = stream.parts ??= { from, head, texts: [], toByte: 0 };
    parts.toByte = last.byte;
    if (this.#search?.own.includes(parts.from)) {
      this.#search.takenByte = last.byte;
    }
    stream.partsBytes += last.byte - first.start;
    stream.quietSinceMs = null;
    if (head.isPartial && stream.partsBytes < eventBytesMax) {
      parts.texts.push(Buffer.from(head.text));
    } else {
      parts.texts.push(head.text);
      this.#endParts(stream, head.isPartial);
    }
  }

  #endParts(stream: Stream, isCut: boolean): void {
    const { from, head, texts, toByte } = stream.parts!;
    if (isCut) this.#warn("Partial line sent without its end", from);
    const bytes = texts.length === 1 ? texts[0]! : Buffer.concat(texts);
    stream.parts = undefined;
    stream.partsBytes = 0;
    const text = bytes.toString();
    const isExact = !text.includes("\ufffd") || isUtf8(bytes);
    const own = isExact ? text : Buffer.from(bytes);
    const line = { from, head, texts: [own], toByte };
    this.#addLine(stream, line, bytes.length);
  }

  #addLine(stream: Stream, line: Lines, bytes: number): void {
    const { beginsEvent } = this.#settings, { event } = stream;
    if (beginsEvent === undefined) return this.#send(line);
    stream.quietSinceMs = null;
    stream.eventBytes += bytes + 1;
    const isFirst = beginsEvent(`${line.texts[0]}`), search = this.#search;
    const isOfNextFile = search && !search.own.includes(line.from);
    if (
      !isFirst && event && event.texts.length < eventLinesMax &&
      stream.eventBytes <= eventBytesMax
    ) {
      event.texts.push(line.texts[0]!);
      event.toByte = line.toByte;
      if (isOfNextFile) search.takenByte = line.toByte;
      return;
    }
    if (!isFirst && !isOfNextFile) {
      this.#warn("Event sent without its first line", line.from);
    }
    stream.event = isOfNextFile ? undefined : line;
    stream.eventBytes = bytes;
    if (event) this.#send(event);
  }

  #end(stream: Stream): void {
    if (stream.parts) this.#endParts(stream, true);
    const { event } = stream;
    stream.event = undefined;
    if (event) this.#send(event);
  }

  /** The key has both ends, because an event can have more lines when it is read again. */
  #send({ from, head, texts, toByte }: Lines): void {
    const text = texts.join("\n"), { payload } = this, start = payload.length;
    // The key leaves this out, because the fields of the pod depend on the path, which a rotation changes.
    const tail = head ? bytesField(texts) + this.#podFields : "";
    if (head === undefined) payload.text(text);
    else {
      const { time, stream, attrs } = head;
      const fields = { time, stream: streams[stream], message: text, attrs };
      payload.text(JSON.stringify(fields).slice(0, -1) + tail);
    }
    const end = payload.length - Buffer.byteLength(tail);
    const sum = crc32(payload.bytes.subarray(start, end));
    const key = `${from.byte}-${toByte}:${sum}`;
    this.#records.endEvent(this.#seen!, key, from.line + 1, head?.eventTime);
    this.#noteOpen();
  }

  #refuse(line: Line, bytes: Uint8Array, fault: string): void {
    this.#see(line);
    if (line.byte <= this.#from.byte || this.#search) return;
    this.payload.raw(bytes);
    this.endRow(line, `line ${line.line} ${fault}`);
  }

  /** A wrong pattern cuts every event, so only the 1st, 10th, 100th, … warning of a kind is logged. */
  #warn(message: string, { line }: Position): void {
    const count = (this.#warningCounts.get(message) ?? 0) + 1;
    this.#warningCounts.set(message, count);
    if (!Number.isInteger(Math.log10(count))) return;
    const fields = { file: this.#path, line: line + 1, count };
    this.#log?.warn(message, fields);
  }

  /** True for a line that belongs to no open event, and is before the bookmark or in the next file. */
  #isLeftOut({ byte }: Line, stream: number): boolean {
    const from = this.#from;
    if (this.#search) {
      const { event, parts } = this.#streams[stream]!;
      return stream !== this.#search.stream || !(event ?? parts);
    }
    return byte <= (from.open?.[stream] ?? from).byte;
  }

  #see({ byte, line, start, raw }: Line): void {
    if (this.#search) return;
    const bytes = this.#seenBytes;
    const end = Math.min(raw.end - raw.start, fileCheckBytes);
    bytes.length = 0;
    const { view } = bytes.range(raw.view, raw.start, raw.start + end);
    this.#seen = { byte, line, start, raw: { view, start: 0, end } };
  }

  #noteOpen(): void {
    const open = this.#streams.map(({ event, parts }, at) => {
      const sent = this.#from.open?.[at];
      const isAhead = sent && this.#seen && sent.byte > this.#seen.byte;
      return isAhead ? sent : (event ?? parts)?.from;
    });
    this.#open.push(this.lastOpen = open.some(Boolean) ? open : undefined);
  }
}

/** The JSON member with the exact bytes of lines that are not UTF-8. Empty for all others. */
function bytesField(lines: Lines["texts"]): string {
  if (lines.every((line) => typeof line === "string")) return "";
  const lineEnd = Buffer.from("\n");
  const parts = lines.flatMap((line) => [lineEnd, Buffer.from(line)]).slice(1);
  return `,"message_base64":"${Buffer.concat(parts).toString("base64")}"`;
}
