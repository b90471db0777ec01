/** Reads the objects of a bucket, the oldest first, and polls for new and overwritten ones. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import {
  binaryNameOf,
  binaryReader,
  textFormat,
} from "../shared/formats/binary_format.ts";
import { DamagedFile } from "../shared/formats/format.ts";
import { isLeftover } from "../shared/formats/lake_names.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import { readWholeFile } from "../shared/formats/whole_file.ts";
import type {
  Reader,
  ReadStart,
  SourceDriver,
  SourceEvent,
  StageContext,
} from "../shared/contract/contract.ts";
import { FileRecords } from "../shared/files/file_records.ts";
import { wantsBlocks } from "../shared/source/blocks.ts";
import { Lake, Leftovers } from "../shared/files/lake.ts";
import { reportWarnings } from "../shared/files/listing_warnings.ts";
import { requireNewNames } from "../shared/files/read_names.ts";
import { type FileStore, SetReader } from "../shared/files/set_reader.ts";
import { bytesAfter } from "../shared/files/unread_bytes.ts";
import type { LagMeter } from "../shared/contract/lag.ts";
import { AwsCredentials } from "../shared/login/aws_credentials.ts";
import {
  Bucket,
  errorName,
  type ListedObject,
  s3Error,
  WrongRange,
} from "./bucket.ts";
import { fitsUrl, type S3SourceOptions } from "./definition.ts";
import { type Fetched, fetchedAhead } from "./fetched_ahead.ts";
import { findTime } from "./find_time.ts";
import { selectionOf } from "./key_selection.ts";
import { objectFailuresMax, objectRangeBytes } from "./limits.ts";
import {
  adoptTablesAbove,
  allowNoMatch,
  isChosen,
  listing,
  logsIn,
} from "./object_choice.ts";
import { lostGap } from "./lost_gap.ts";
import { ObjectCursor, scopeOf, versionOf } from "./object_cursor.ts";
import { TableObjects } from "./table_objects.ts";
import { SkippedSubfolders } from "./skipped_subfolders.ts";
import { foundInBucket } from "./table_store.ts";

/** Unread objects that are kept from a listing. The next listing finds the newer ones. */
const objectsListedMax = 10_000;

interface Reading {
  readonly bucket: Bucket;
  readonly options: S3SourceOptions & { readonly wantsBlocks: boolean };
  readonly cursor: ObjectCursor;
  readonly lake: Lake;
  readonly signal: AbortSignal;
  readonly stage: StageContext;
}

export const driver: SourceDriver<S3SourceOptions> = {
  async check(options, stage) {
    using bucket = new Bucket(options, new AwsCredentials(options, stage));
    const selection = selectionOf(options);
    const answer = await bucket.probe(selection.prefix);
    if (answer.ok) return [];
    if (!selection.name) throw s3Error(answer);
    await listing(bucket, selection, new AbortController().signal).next();
    return [];
  },
  findTime,
  open: (options, stage) =>
    options.tables
      ? setReader(options, stage)
      : new ObjectReader(options, stage),
};

function setReader(options: S3SourceOptions, stage: StageContext): Reader {
  const credentials = new AwsCredentials(options, stage);
  const store: FileStore<S3SourceOptions> = {
    name: `s3://${options.bucket}/${options.path}`,
    open: (own, stage) => new ObjectReader(own, stage, credentials),
    find(stack, signal) {
      const bucket = stack.use(new Bucket(options, credentials));
      return foundInBucket(
        bucket,
        options,
        signal,
        rangeOf.bind(null, { bucket, signal }),
      );
    },
  };
  return new SetReader(store, options, stage);
}

/** The server refuses the start of one object, for instance if it has another owner or key. */
class RefusedObject extends ConveyorError {}

/** The object was deleted or overwritten after the listing. */
class LostObject extends Error {}

class ObjectReader implements Reader {
  readonly lag: LagMeter;
  readonly #options: S3SourceOptions;
  readonly #stage: StageContext;
  readonly #credentials: AwsCredentials;
  readonly #lake: Lake;
  /** The errors of the last listing's refused objects. Each is logged once. */
  #refusals: ReadonlySet<string> = new Set();
  /** The cursor of the last read. It knows more than its text. */
  #cursor: ObjectCursor | undefined;
  /** The server errors of each object that is still unread. */
  readonly #failures = new Map<string, number>();
  /**
   * From a failed read until the objects of a listing are read. On a slow link, the requests for later
   * objects would make the current request time out again and again.
   */
  #fetchesAlone = false;

  constructor(
    options: S3SourceOptions,
    stage: StageContext,
    credentials = new AwsCredentials(options, stage),
  ) {
    this.#options = options;
    this.#stage = stage;
    this.#credentials = credentials;
    this.#lake = new Lake(selectionOf(options).prefix, options, stage.log);
    this.lag = objectsLag(options, this.#credentials);
  }

  skipped(): string | undefined {
    const [first] = this.#refusals;
    if (first === undefined) return undefined;
    return `Objects skipped: ${this.#refusals.size}. Allow the source to read them, or remove them. ${first}`;
  }

  async *read(start: ReadStart): AsyncGenerator<SourceEvent> {
    try {
      yield* this.#read(start);
    } catch (error) {
      this.#fetchesAlone ||= !start.signal.aborted;
      throw error;
    } finally {
      // The status must show why the read has ended.
      this.#refusals = new Set();
    }
  }

  async *#read(
    { cursor: stored, signal, until }: ReadStart,
  ): AsyncGenerator<SourceEvent> {
    const options = {
      ...this.#options,
      wantsBlocks: await wantsBlocks(this.#stage),
    };
    using bucket = new Bucket(options, this.#credentials);
    const scope = scopeOf(options);
    const cursor = this.#cursor = new ObjectCursor(scope, stored, this.#cursor);
    const lake = this.#lake;
    const reading = {
      bucket,
      options,
      cursor,
      lake,
      signal,
      stage: this.#stage,
    };
    const { appending } = await this.#stage.sinksBehind?.() ?? {};
    await adoptTablesAbove(bucket, lake);
    let before = cursor.position;
    while (!signal.aborted) {
      const leftovers = new Leftovers();
      const tables = new TableObjects(lake, cursor, selectionOf(options));
      const { oldest, hasMatch, subfolders } = await unreadObjects(
        reading,
        leftovers,
        tables,
      );
      // Without the log of a table, the listing cannot tell which objects are left out.
      if (lake.adopt(leftovers)) {
        cursor.dropListing();
        continue;
      }
      if (appending) {
        const files = oldest
          .map((it) => ({ name: it.key, version: versionOf(it) }));
        const wasRead = (version: string) => cursor.hasRowsOf(version);
        await requireNewNames(this.#stage, appending, files, wasRead);
      }
      const { warnings, lost, wasExact } = cursor.endListing();
      yield* reportWarnings(warnings, "objects", this.#stage);
      for (const version of lost) yield lostGap(options, version);
      if (!wasExact) continue;
      lake.report(leftovers);
      lake.requireRows();
      const isWhole = oldest.length < objectsListedMax;
      const objects = yield* tables.choose(oldest);
      // This cursor lacks the objects that are gone, so it must follow their gaps.
      if (cursor.position !== before) {
        yield { kind: "progress", cursor: cursor.position };
      }
      if (until && isWhole) {
        subfolders.report(this.#stage.log);
      }
      if (until && !hasMatch) allowNoMatch(options);
      if (isWhole) {
        this.#stage.run?.input.expect(
          objects.reduce((sum, it) => sum + it.size, 0),
        );
      }
      const refusals = new Set<string>();
      const alone = this.#fetchesAlone &&
        objects.map((object) => ({ object, start: undefined }));
      const ahead = alone || fetchedAhead(
        objects,
        (object, signal) => rangeOf({ ...reading, signal }, object, 0),
        signal,
      );
      for await (const fetched of ahead) {
        const { object } = fetched;
        try {
          yield* recordsOf(reading, fetched);
        } catch (error) {
          if (!(error instanceof RefusedObject)) throw error;
          if (!this.#isAtFault(object, error) || !cursor.skip(object)) {
            throw error;
          }
          refusals.add(this.#logged(error));
          continue;
        }
        this.#failures.delete(object.key);
        cursor.markRead(object);
        yield { kind: "progress", cursor: cursor.text };
      }
      before = cursor.position;
      this.#refusals = refusals;
      this.#fetchesAlone = false;
      if (until && isWhole) {
        const skipped = this.skipped();
        if (skipped) throw new ConveyorError(Code.FailedPrecondition, skipped);
        return yield { kind: "end" };
      }
      if (objects.length === refusals.size) yield { kind: "idle" };
      if (isWhole) await pause(options.poll, signal);
    }
  }

  /** A busy server fails for any object. But each retry begins with a listing that has worked. */
  #isAtFault({ key }: ListedObject, { code }: RefusedObject): boolean {
    if (code !== Code.Unavailable) return true;
    const count = (this.#failures.get(key) ?? 0) + 1;
    this.#failures.set(key, count);
    return count >= objectFailuresMax;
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
  { bucket, options, cursor, lake, signal }: Reading,
  leftovers: Leftovers,
  tables: TableObjects,
): Promise<
  {
    oldest: readonly ListedObject[];
    hasMatch: boolean;
    subfolders: SkippedSubfolders;
  }
> {
  const selection = selectionOf(options);
  const subfolders = new SkippedSubfolders(options.path, selection);
  let oldest: ListedObject[] = [], hasMatch = false;
  // The marker of a folder or of a job has no bytes either.
  const isEmptyFile = (key: string) =>
    selection.fits(key) && !key.endsWith("/") &&
    !key.split("/").some((name) => isLeftover(name));
  await lake.refresh(logsIn(bucket, signal));
  for await (const page of listing(bucket, selection, signal)) {
    const unread = page.filter((object) => {
      const isWanted = isChosen(object, selection, options, lake, leftovers);
      hasMatch ||= isWanted || object.size === 0 && isEmptyFile(object.key);
      if (isWanted) lake.see(object.key);
      else subfolders.see(object);
      if (object.size === 0 || !selection.fits(object.key)) return false;
      // Stored spans can count leftovers too, so the cursor must see them.
      const isUnread = cursor.see(object, !isWanted);
      tables.see(object, isUnread);
      return isUnread && isWanted;
    });
    oldest = [...oldest, ...unread].sort((a, b) => a.modifiedMs - b.modifiedMs)
      .slice(0, objectsListedMax);
  }
  return { oldest, hasMatch, subfolders };
}

async function* recordsOf(
  reading: Reading,
  fetched: Fetched,
): AsyncGenerator<SourceEvent> {
  const { options, cursor, stage } = reading, { object } = fetched;
  const version = versionOf(object);
  const name = `${options.bucket}:${version}`;
  const records = new FileRecords(
    object.key,
    options,
    { name },
    stage,
    reading.lake.columnsOf(object.key),
  );
  const cursorAt = cursor.textsIn(version);
  const steps = stepsOf(reading, fetched, records);
  try {
    for await (const _ of steps) {
      if (records.isFull) yield* records.take(cursorAt);
    }
    yield* records.take(cursorAt);
  } catch (error) {
    yield* records.take(cursorAt);
    if (error instanceof LostObject) {
      return yield lostGap(options, version, object.key);
    }
    if (!(error instanceof DamagedFile)) throw error;
    cursor.markRead(object);
    yield records.damaged(error.message, name, cursor.text);
  }
}

async function* stepsOf(
  reading: Reading,
  { object, start }: Fetched,
  records: FileRecords,
): AsyncGenerator<void> {
  const { options, cursor } = reading, { key, size } = object;
  const from = cursor.startOf(versionOf(object));
  const first = start ?? await rangeOf(reading, object, 0);
  const name = binaryNameOf(first, key, options);
  if (name === undefined) {
    const format = textFormat(options, key);
    await records.describeFolders(format);
    return yield* readWholeFile(
      new RowReader(format, options, records, from),
      (byte) => byte === 0 ? first : rangeOf(reading, object, byte),
      records.reached,
    );
  }
  const readAt = (byte: number, length: number) =>
    byte + length <= first.length
      ? first.subarray(byte, byte + length)
      : rangeOf(reading, object, byte, length);
  yield* (await binaryReader(name)).read(
    { size, readAt, reached: records.reached },
    records,
    from.byte,
    { line: from.line, options },
  );
}

/** Each range is a request of its own, so backpressure keeps no download open. */
async function rangeOf(
  { bucket, signal }: Pick<Reading, "bucket" | "signal">,
  { key, etag, size }: ListedObject,
  byte: number,
  lengthMax = objectRangeBytes,
): Promise<Uint8Array> {
  if (!fitsUrl(key)) {
    throw new DamagedFile('the key has the folder "." or ".."');
  }
  const length = Math.min(lengthMax, size - byte);
  if (length <= 0) return new Uint8Array(0);
  const fault = ({ code, message }: ConveyorError): ConveyorError => {
    const Fault = byte === 0 ? RefusedObject : ConveyorError;
    return new Fault(code, `Cannot read ${JSON.stringify(key)}: ${message}`);
  };
  const request = { headers: { "if-match": etag }, signal };
  const answer = await bucket.range(key, byte, length, request).catch(
    (error) => {
      throw error instanceof WrongRange ? fault(error) : error;
    },
  );
  const name = errorName(answer);
  if (name === "NoSuchKey" || name === "PreconditionFailed") {
    throw new LostObject();
  }
  if (name === "InvalidObjectState") {
    throw new DamagedFile("the object is archived");
  }
  if (!answer.ok) throw fault(s3Error(answer));
  return answer.body;
}

/** The lag of an `s3` source: the bytes of its unread objects. Each measurement lists the prefix. */
function objectsLag(
  options: S3SourceOptions,
  credentials: AwsCredentials,
): LagMeter {
  const selection = selectionOf(options),
    lake = new Lake(selection.prefix, options);
  let hasLookedAbove = false;
  return {
    unit: "bytes",
    async measure(cursors, signal) {
      const cursor = new ObjectCursor(scopeOf(options), cursors.get(0));
      using bucket = new Bucket(options, credentials);
      if (!hasLookedAbove) await adoptTablesAbove(bucket, lake);
      hasLookedAbove = true;
      await lake.refresh(logsIn(bucket, signal));
      const leftovers = new Leftovers();
      let amount = 0, end = 0;
      for await (const page of listing(bucket, selection, signal)) {
        for (const object of page) {
          const { key, size } = object;
          if (!isChosen(object, selection, options, lake, leftovers)) continue;
          end += size;
          if (!cursor.see(object)) continue;
          amount += bytesAfter(cursor.startOf(versionOf(object)), key, size);
        }
      }
      if (lake.adopt(leftovers)) return await this.measure(cursors, signal);
      return { amount, end };
    },
  };
}
