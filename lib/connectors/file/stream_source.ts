/**
 * Reads a stream: standard input, a pipe or a download. The flow holds each record until it is settled, so an
 * outage of a sink only slows the stream down. A second read could not go on where the first has ended, so it fails.
 */
import { crc32 } from "node:zlib";
import { Code, ConveyorError, hasCode, messageOf } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import { guess, ofSource } from "../../base/problem.ts";
import { binaryNameOf, binaryReader } from "../shared/formats/binary_format.ts";
import { magicBytes } from "../shared/formats/compression.ts";
import { JsonOutline } from "../shared/formats/json_outline.ts";
import {
  keptContentBytesMax,
  readChunkBytes,
} from "../shared/formats/limits.ts";
import type { Reached } from "../shared/formats/row.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import { readWholeFile } from "../shared/formats/whole_file.ts";
import type {
  Reader,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../shared/contract/contract.ts";
import { FileRecords, type RowKeys } from "../shared/files/file_records.ts";
import { wantsBlocks } from "../shared/source/blocks.ts";
import { type FileSettings, hasEvents } from "./definition.ts";
import type { TakesError } from "./download_check.ts";
import { fitsTarget } from "./error_answers.ts";
import { download, NoPage } from "./download.ts";
import { PageTrail } from "./download_pages.ts";
import { firstBookmark } from "./file_cursor.ts";
import { LogEvents } from "./log_events.ts";
import {
  hasNullForRows,
  longestTable,
  mayLeadOn,
  memberFacts,
} from "./page_facts.ts";
import { firstPage, laterPage } from "./page_request.ts";
import { openPipe, type Stream, StreamBytes } from "./stream_bytes.ts";
import { statedEncoding, streamFormat } from "./stream_format.ts";
import { isUrl, streamName } from "./stream_path.ts";

/** Time without new bytes after which the rows of a stream go on without a full batch. */
const streamLingerMs = 50;

/** The name of the stage's text with the id of the last run that has begun to read. */
const lastRun = "stream run";

export class StreamReader implements Reader {
  readonly #options: FileSettings;
  readonly #stage: StageContext;
  readonly #open: typeof openStream;
  #name: string;
  #failure: ConveyorError | undefined;

  /** Throws FailedPrecondition if the stage cannot read a stream. */
  constructor(options: FileSettings, stage: StageContext, open = openStream) {
    this.#open = open;
    // Most streams have no name that shows their format.
    this.#options = { ...options, format: options.format ?? "auto" };
    this.#stage = stage;
    this.#name = streamName(options.path);
    if (!stage.run) {
      throw this.#error(
        'a pipe or a download can be read only once, so a router could not go on after a restart. Use "conveyor once" or "conveyor copy"',
      );
    }
    if (options.when_done || options.start === "end") {
      const option = options.when_done ? "when_done" : "start";
      throw this.#error(`"${option}" is not for a pipe or a download`);
    }
  }

  async *read({ signal }: ReadStart): AsyncGenerator<SourceEvent> {
    if (this.#failure) throw this.#failure;
    const { memory, run, log } = this.#stage;
    using stack = new DisposableStack();
    const ending = stack.adopt(new AbortController(), (it) => it.abort());
    const closing = AbortSignal.any([signal, ending.signal]);
    let stream: Stream | undefined;
    try {
      const earlier = await memory?.load(lastRun);
      if (earlier === run!.id) {
        throw new Error(
          "the stage has restarted, and cannot read the rest. Only a part has arrived, so run it again",
        );
      }
      stream = await this.#open(this.#options, closing);
      await memory?.save(lastRun, run!.id);
      if (earlier) {
        log.warn(
          "Input read from its start: --data-dir keeps no position in a pipe or a download, so rows of earlier runs can repeat",
          { file: this.#name },
        );
      }
      yield* this.#pages(stream, closing);
    } catch (error) {
      if (!stream && hasCode(error, Code.Unavailable)) {
        throw this.#error(error.message, error.code);
      }
      throw this.#failure = this.#error(messageOf(error));
    }
    yield { kind: "end" };
  }

  async *#pages(
    stream: Stream,
    signal: AbortSignal,
  ): AsyncGenerator<SourceEvent> {
    const { encoding, records_at } = this.#options, name = this.#name;
    const { id, input } = this.#stage.run!;
    const { log, table, setLog = log } = this.#stage;
    const trail = new PageTrail(this.#options, setLog);
    let before: JsonOutline | undefined;
    for (let number = 1;; number++) {
      const { page, read } = stream;
      let checksum = 0;
      if (number === 1 && !page?.next) input.expect(stream.size ?? 0);
      const bytes = await new StreamBytes(read).unpacked();
      const empty = before && await this.#nullPage(bytes, before);
      const outline = before = empty ?? new JsonOutline(encoding, mayLeadOn);
      if (page) {
        bytes.onRead = (chunk) => {
          checksum = crc32(chunk, checksum);
          if (records_at) outline.push(chunk);
        };
      }
      // Another run can have other rows at the same positions, and a sink must not take them for repeats.
      const keys = { name: number > 1 ? `${id}.${number}` : id };
      const own = empty ? undefined : yield* this.#records(stream, bytes, keys);
      if (!page) return yield* own?.rest ?? [];
      const ofTables = table ? longestTable(outline.tables) : 0;
      const rows = Math.max(own?.count ?? 0, ofTables);
      const facts = [
        ...memberFacts(outline.members, records_at),
        ...page.facts,
      ];
      const last = { ...page, facts, rows, checksum };
      // If that fails, a page that fits into one batch has written nothing.
      const next = trail.after(last);
      yield* own?.rest ?? [];
      if (!next) return;
      this.#name = `${name} (page ${number + 1})`;
      try {
        stream = await laterPage(() => page.get(next), log, signal);
      } catch (error) {
        if (rows === 0 && error instanceof NoPage) return trail.end(last);
        throw error;
      }
    }
  }

  /** The outline of a later page, if it has null in place of its rows. */
  async #nullPage(
    bytes: StreamBytes,
    before: JsonOutline,
  ): Promise<JsonOutline | undefined> {
    const { encoding, records_at } = this.#options;
    if (!records_at) return undefined;
    const start = await bytes.start(readChunkBytes);
    if (start.length >= readChunkBytes) return undefined;
    // Most pages have rows, and need no second outline.
    const name = JSON.stringify(records_at.split(".").at(-1));
    const values = new TextDecoder().decode(start).split(name);
    if (!values.some((text) => /^\s*:\s*null/.test(text))) return undefined;
    const outline = new JsonOutline(encoding, mayLeadOn);
    outline.push(start);
    const isEmpty = outline.isComplete &&
      hasNullForRows(outline.members, before.members, records_at);
    return isEmpty ? outline : undefined;
  }

  /** Returns the number of readable rows, and the events of the last batch. */
  async *#records(
    stream: Stream,
    bytes: StreamBytes,
    keys: RowKeys,
  ): AsyncGenerator<
    SourceEvent,
    { count: number; rest: readonly SourceEvent[] }
  > {
    using stack = new DisposableStack();
    const stage = this.#stage, name = this.#name;
    let options = this.#options;
    const given = { ...options, wantsBlocks: await wantsBlocks(stage) };
    const records = new FileRecords(name, given, keys, stage);
    const events = hasEvents(options)
      ? new LogEvents(records, firstBookmark(""), name, options, stage.log)
      : undefined;
    const take = () => {
      events?.takeOpen();
      return records.take(({ line }) => `stream:${keys.name}:${line}`);
    };
    // The pieces in which the bytes arrive must not change what is guessed from the first ones.
    const guesses = !events && !/^(jsonl|text)$/.test(options.format!);
    const start = await bytes.start(guesses ? readChunkBytes : magicBytes);
    if (start.length === 0) return { count: 0, rest: [] };
    const binary = binaryNameOf(start, name, options);
    if (!binary && !options.encoding) {
      options = { ...options, encoding: statedEncoding(stream) };
    }
    // A web page is refused also in place of a binary format.
    const format = streamFormat(
      start,
      stream,
      options,
      await this.#takesError(),
    );
    const reached: Reached = (byte) => records.reached(byte * bytes.ratio());
    const steps = (binary
      ? (await binaryReader(binary))
        .read({ ...await bytes.seekable(stack), reached }, records, 0, {
          line: 0,
          options,
        })
      : textSteps(
        new RowReader(events ?? format, options, events ?? records),
        bytes,
        reached,
      ))[Symbol.asyncIterator]();
    stack.defer(() => void steps.return?.().catch(() => {}));
    const lingers = !binary && !options.records_at;
    try {
      for (let isDone = false; !isDone;) {
        const step = steps.next();
        // The rows of a slow writer do not wait for a full batch.
        if (lingers && !await inTime(streamLingerMs, step)) yield* take();
        isDone = (await step).done!;
        if (records.isFull) yield* take();
      }
    } catch (error) {
      yield* take();
      throw error;
    }
    return { rest: take(), count: records.readableRows };
  }

  /** An error is never data in place of a later page, which has another name. */
  async #takesError(): Promise<TakesError | undefined> {
    const { path, target_columns } = this.#options;
    if (this.#name !== streamName(path)) return undefined;
    const { replaceRows = false } = await this.#stage.sinksBehind?.() ?? {};
    return (fields) => {
      if (!fitsTarget(fields, target_columns, replaceRows)) return false;
      this.#stage.log.warn(
        "The server's JSON reports a failure, and is read as a row",
        { file: this.#name, fields: fields.join(", ") },
        guess(ofSource("If that is the data, set", "format", "json")),
      );
      return true;
    };
  }

  #error(reason: string, code: Code = Code.FailedPrecondition): ConveyorError {
    return new ConveyorError(
      code,
      `Cannot read ${JSON.stringify(this.#name)}: ${reason}`,
    );
  }
}

export function openStream(
  options: FileSettings,
  signal: AbortSignal,
): Promise<Stream> {
  const { path } = options;
  return isUrl(path)
    ? firstPage(() => download(options, signal), signal)
    : openPipe(path, signal);
}

/** A reader goes back to a stray quote. In a stream, it must do so while those bytes are still in memory. */
async function* textSteps(
  reader: RowReader,
  { readAt }: StreamBytes,
  reached: Reached,
): AsyncGenerator<void> {
  for await (const _ of readWholeFile(reader, readAt, reached)) {
    const { openQuote: open, nextByte } = reader;
    const isLong = open && nextByte - open.start > keptContentBytesMax;
    yield isLong && open.looksStray ? reader.dropQuote() : undefined;
  }
}
