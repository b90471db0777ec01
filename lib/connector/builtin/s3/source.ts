/** Reads the objects of a bucket, the oldest first, and polls for new and overwritten ones. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import {
  DamagedFile,
  formatOfName,
  inputFormat,
} from "../../../formats/format.ts";
import { RowReader } from "../../../formats/row_reader.ts";
import { readWholeFile } from "../../../formats/whole_file.ts";
import type {
  Reader,
  ReadEvent,
  ReadRecords,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../../contract.ts";
import { objectRangeBytes, objectsListedMax } from "../../limits.ts";
import { FileRecords } from "../../parts/file_records.ts";
import { answerError } from "../../parts/http_answer.ts";
import { Bucket, errorName, type ListedObject, s3Error } from "./bucket.ts";
import { bucketUrl, fitsUrl, type S3SourceOptions } from "./definition.ts";
import { ObjectCursor, versionOf } from "./object_cursor.ts";

interface Reading {
  readonly bucket: Bucket;
  readonly options: S3SourceOptions;
  readonly cursor: ObjectCursor;
  readonly signal: AbortSignal;
  readonly stage: StageContext;
}

export const driver: SourceDriver<S3SourceOptions> = {
  async check(options) {
    using bucket = new Bucket(options);
    const answer = await bucket.probe(options.prefix);
    if (!answer.ok) throw s3Error(answer);
    return [];
  },
  open: (options, stage) => new ObjectReader(options, stage),
};

/** The server refuses the start of one object, for instance if it has another owner or key. */
class RefusedObject extends ConveyorError {}

class ObjectReader implements Reader {
  readonly #options: S3SourceOptions;
  readonly #stage: StageContext;
  /** The cursor that the cluster has. */
  #stored: string | undefined;
  /** The errors of the last listing's refused objects. Each is logged once. */
  #refusals: ReadonlySet<string> = new Set();
  #nextListingMs = 0;

  constructor(options: S3SourceOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
  }

  stored(_partition: number, cursor: string): void {
    this.#stored = cursor;
  }

  async *read(
    { cursor: stored, signal }: ReadStart,
  ): AsyncGenerator<ReadEvent> {
    const options = this.#options;
    using bucket = new Bucket(options);
    const scope = [bucketUrl(options), options.prefix, options.suffix];
    const cursor = new ObjectCursor(scope, stored);
    const reading = { bucket, options, cursor, signal, stage: this.#stage };
    let lastSent = this.#stored = stored;
    const leftMs = this.#nextListingMs - systemClock.monotonicMs();
    if (leftMs > 0) await pause(leftMs, signal);
    while (!signal.aborted) {
      const objects = await unreadObjects(reading);
      const areAll = objects.length < objectsListedMax;
      if (areAll) cursor.keepSkipped(objects);
      if (objects.length === 0) yield { kind: "idle" };
      const refusals = new Set<string>();
      for (const object of objects) {
        try {
          yield* recordsOf(reading, object);
        } catch (error) {
          if (!(error instanceof RefusedObject && cursor.skip(object))) {
            throw error;
          }
          refusals.add(this.#logged(error));
          continue;
        }
        cursor.markRead(object);
        yield { kind: "progress", cursor: lastSent = cursor.text };
      }
      this.#refusals = refusals;
      // Only an error reaches the status. It would repeat the records in flight, so it waits for them.
      if (refusals.size > 0 && lastSent === this.#stored) {
        this.#nextListingMs = systemClock.monotonicMs() + options.poll;
        const [first] = refusals;
        throw new ConveyorError(
          Code.FailedPrecondition,
          `Objects skipped: ${refusals.size}. Allow the source to read them, or remove them. ${first}`,
        );
      }
      if (areAll) await pause(options.poll, signal);
    }
  }

  #logged({ message }: RefusedObject): string {
    if (!this.#refusals.has(message)) {
      this.#stage.log.warn("Object skipped until it can be read", {
        error: message,
      });
    }
    return message;
  }
}

async function unreadObjects(
  { bucket, options: { prefix, suffix }, cursor, signal }: Reading,
): Promise<readonly ListedObject[]> {
  let oldest: ListedObject[] = [];
  for await (const page of bucket.list(prefix, signal)) {
    const unread = page.filter((object) =>
      object.size > 0 && object.key.endsWith(suffix) && cursor.isUnread(object)
    );
    oldest = [...oldest, ...unread].sort((a, b) => a.modifiedMs - b.modifiedMs)
      .slice(0, objectsListedMax);
  }
  return oldest;
}

async function* recordsOf(
  reading: Reading,
  object: ListedObject,
): AsyncGenerator<ReadRecords> {
  const { options, cursor, stage } = reading;
  const { format = inputFormat(formatOfName(object.key)) } = options;
  const version = versionOf(object);
  const name = `${options.bucket}:${version}`;
  const records = new FileRecords(
    object.key,
    options.record_type,
    { name },
    stage,
  );
  const cursorAt = cursor.textsIn(version);
  const steps = readWholeFile(
    new RowReader(format, options, records, cursor.startOf(version)),
    (byte) => rangeOf(reading, object, byte),
  );
  try {
    for await (const _ of steps) {
      if (records.isFull) yield* records.take(cursorAt);
    }
    yield* records.take(cursorAt);
  } catch (error) {
    yield* records.take(cursorAt);
    if (!(error instanceof DamagedFile)) throw error;
    cursor.markRead(object);
    yield records.damaged(error.message, name, cursor.text);
  }
}

const lostObjects = new Map([
  ["NoSuchKey", "the object was deleted before its end was read"],
  ["PreconditionFailed", "the object was overwritten before its end was read"],
  ["InvalidObjectState", "the object is archived"],
]);

/** Each range is a request of its own, so backpressure keeps no download open. */
async function rangeOf(
  { bucket, signal }: Reading,
  { key, etag, size }: ListedObject,
  byte: number,
): Promise<Uint8Array> {
  if (!fitsUrl(key)) {
    throw new DamagedFile('the key has the folder "." or ".."');
  }
  const length = Math.min(objectRangeBytes, size - byte);
  if (length <= 0) return new Uint8Array(0);
  const range = `bytes=${byte}-${byte + length - 1}`;
  const answer = await bucket.send(key, {
    headers: { range, "if-match": etag },
    signal,
  });
  const loss = lostObjects.get(errorName(answer));
  if (loss !== undefined) throw new DamagedFile(loss);
  if (!answer.ok) {
    const { code, message } = s3Error(answer);
    const Fault = byte === 0 && code !== Code.Unavailable
      ? RefusedObject
      : ConveyorError;
    throw new Fault(code, `Cannot read ${JSON.stringify(key)}: ${message}`);
  }
  if (answer.body.length === length) return answer.body;
  const words = `${answer.body.length} bytes for ${range} of "${key}"`;
  throw answerError(answer, Code.FailedPrecondition, words);
}
