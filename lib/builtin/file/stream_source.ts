/**
 * Reads a stream: standard input, a pipe or a download. The flow holds each record until it is settled, so an
 * outage of a sink only slows the stream down. A second read could not go on where the first has ended, so it fails.
 */
import { Code, ConveyorError, hasCode, messageOf } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import { binaryNameOf, binaryReader } from "../../formats/binary_format.ts";
import { magicBytes } from "../../formats/compression.ts";
import { keptContentBytesMax, readChunkBytes } from "../../formats/limits.ts";
import { RowReader } from "../../formats/row_reader.ts";
import { readWholeFile } from "../../formats/whole_file.ts";
import type {
  Reader,
  ReadEvent,
  ReadStart,
  StageContext,
} from "../../connector/contract.ts";
import { FileRecords } from "../../connector/files/file_records.ts";
import { type FileSettings, hasEvents } from "./definition.ts";
import { download } from "./download.ts";
import { firstBookmark } from "./file_cursor.ts";
import { streamLingerMs } from "./limits.ts";
import { LogEvents } from "./log_events.ts";
import { openPipe, type Stream, StreamBytes } from "./stream_bytes.ts";
import { streamFormat } from "./stream_format.ts";
import { isUrl, streamName } from "./stream_path.ts";

/** The name of the stage's text with the id of the last run that has begun to read. */
const lastRun = "stream run";

export class StreamReader implements Reader {
  readonly #options: FileSettings;
  readonly #stage: StageContext;
  readonly #name: string;
  #failure: ConveyorError | undefined;

  /** Throws FailedPrecondition if the stage cannot read a stream. */
  constructor(options: FileSettings, stage: StageContext) {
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

  async *read({ signal }: ReadStart): AsyncGenerator<ReadEvent> {
    if (this.#failure) throw this.#failure;
    const { path } = this.#options, { memory, run, log } = this.#stage;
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
      stream = await (isUrl(path) ? download : openPipe)(path, closing);
      await memory?.save(lastRun, run!.id);
      if (earlier) {
        log.warn(
          "Input read from its start: --data-dir keeps no position in a pipe or a download, so rows of earlier runs can repeat",
          { file: this.#name },
        );
      }
      yield* this.#records(stream, stack);
    } catch (error) {
      if (!stream && hasCode(error, Code.Unavailable)) {
        throw this.#error(error.message, error.code);
      }
      throw this.#failure = this.#error(messageOf(error));
    }
    yield { kind: "end" };
  }

  async *#records(
    stream: Stream,
    stack: DisposableStack,
  ): AsyncGenerator<ReadEvent> {
    const options = this.#options, stage = this.#stage, name = this.#name;
    // Another run can have other rows at the same positions, and a sink must not take them for repeats.
    const keys = { name: stage.run!.id };
    const records = new FileRecords(name, options, keys, stage);
    const events = hasEvents(options)
      ? new LogEvents(records, firstBookmark(""), name, options, stage.log)
      : undefined;
    const take = () => {
      events?.takeOpen();
      return records.take(({ line }) => `stream:${keys.name}:${line}`);
    };
    const bytes = await new StreamBytes(stream.read).unpacked();
    // The pieces in which the bytes arrive must not change what is guessed from the first ones.
    const guesses = !events && !/^(jsonl|text)$/.test(options.format!);
    const start = await bytes.start(guesses ? readChunkBytes : magicBytes);
    if (start.length === 0) return;
    // A web page is refused also in place of a binary format.
    const format = streamFormat(start, stream, options);
    const binary = binaryNameOf(start, name, options);
    const steps = (binary
      ? (await binaryReader(binary))
        .read(await bytes.seekable(stack), records, 0, { line: 0, options })
      : textSteps(
        new RowReader(events ?? format, options, events ?? records),
        bytes,
      ))[Symbol.asyncIterator]();
    stack.defer(() => void steps.return?.().catch(() => {}));
    try {
      for (let isDone = false; !isDone;) {
        const step = steps.next();
        // The rows of a slow writer do not wait for a full batch.
        if (!binary && !await inTime(streamLingerMs, step)) yield* take();
        isDone = (await step).done!;
        if (isDone || records.isFull) yield* take();
      }
    } catch (error) {
      yield* take();
      throw error;
    }
  }

  #error(reason: string, code: Code = Code.FailedPrecondition): ConveyorError {
    return new ConveyorError(
      code,
      `Cannot read ${JSON.stringify(this.#name)}: ${reason}`,
    );
  }
}

/** A reader goes back to a stray quote. In a stream, it must do so while those bytes are still in memory. */
async function* textSteps(
  reader: RowReader,
  { readAt }: StreamBytes,
): AsyncGenerator<void> {
  for await (const _ of readWholeFile(reader, readAt)) {
    const { openQuote: open, nextByte } = reader;
    const isLong = open && nextByte - open.start > keptContentBytesMax;
    yield isLong && open.looksStray ? reader.dropQuote() : undefined;
  }
}
