/** Chooses the objects of a listing that an `s3` source reads. */
import { Code, ConveyorError, hasCode } from "../../base/errors.ts";
import { advised, allowNoFiles } from "../../base/problem.ts";
import type { ListLog, LogFile } from "../shared/files/delta_log.ts";
import { type Lake, Leftovers } from "../shared/files/lake.ts";
import { isLeftover } from "../shared/formats/lake_names.ts";
import { textOf } from "../shared/http/http_answer.ts";
import { element } from "../shared/login/aws_xml.ts";
import { type Bucket, Denied, type ListedObject, s3Error } from "./bucket.ts";
import { fitsUrl, type S3SourceOptions } from "./definition.ts";
import { type KeySelection, selectionOf } from "./key_selection.ts";

/**
 * Lists the objects that can fit. A name can be both an object and a folder, or the login can be allowed to see only
 * one of them. So the more likely one is asked first.
 */
export async function* listing(
  bucket: Bucket,
  { name, prefix }: KeySelection,
  signal: AbortSignal,
): AsyncGenerator<readonly ListedObject[]> {
  if (name === undefined) return yield* bucket.list(prefix, signal);
  const ways = [
    oneObject(bucket, name, signal),
    bucket.list(`${name}/`, signal),
  ];
  let denial: Denied | undefined, exists = false, hasBytes = false;
  for (const pages of prefix === name ? ways : ways.reverse()) {
    try {
      for await (const page of pages) {
        exists ||= page.length > 0;
        hasBytes ||= page.some(({ size }) => size > 0);
        yield page;
      }
    } catch (error) {
      if (hasBytes || !(error instanceof Denied)) throw error;
      denial ??= error;
    }
    if (hasBytes) return;
  }
  if (!denial || exists) return;
  throw new Denied(
    denial.code,
    `Cannot find an object or a folder ${
      JSON.stringify(name)
    }: ${denial.message}`,
  );
}

async function* oneObject(
  bucket: Bucket,
  key: string,
  signal: AbortSignal,
): AsyncGenerator<readonly ListedObject[]> {
  try {
    // A key comes before all others that begin with it.
    const { value = [] } = await bucket.list(key, signal).next();
    yield (value as ListedObject[]).filter((object) => object.key === key);
  } catch (error) {
    if (!(error instanceof Denied && fitsUrl(key))) throw error;
    const object = await bucket.head(key, signal);
    if (object) yield [object];
  }
}

/** Adds a leftover to `leftovers`. A name that `prefix` or `suffix` spells out is none. */
export function isChosen(
  { key, size }: ListedObject,
  { prefix, suffix, fits: isFitting }: KeySelection,
  { all_files }: S3SourceOptions,
  lake: Lake,
  leftovers: Leftovers,
): boolean {
  const fits = isFitting(key);
  if (all_files || isLeftover(suffix)) return fits && size > 0;
  const names = key.split("/"), given = prefix.split("/");
  const isLeftOut = lake.isRemoved(key) ||
    names.some((name, at) =>
      name !== given[at] &&
      isLeftover(name, at < given.length ? "" : names[at - 1])
    );
  if (isLeftOut && fits) leftovers.add(key);
  else if (isLeftOut) leftovers.noteTable(key);
  return fits && size > 0 && !isLeftOut;
}

/** Finds the tables that the prefix lies in. The source need not be allowed to look there. */
export async function adoptTablesAbove(
  bucket: Bucket,
  lake: Lake,
): Promise<void> {
  const found = new Leftovers();
  for (const folder of lake.logsAbove) {
    const answer = await bucket.probe(`${folder}/`).catch((error) => {
      if (hasCode(error, Code.Unavailable)) throw error;
    });
    if (answer?.ok) found.noteTable(element(textOf(answer), "Key"));
  }
  lake.adopt(found);
}

/** Lists the logs of tables in a bucket. */
export function logsIn(bucket: Bucket, signal: AbortSignal): ListLog {
  const fileOf = (object: ListedObject, folder: string): LogFile => ({
    ...object,
    name: object.key.slice(folder.length + 1),
    async readAt(byte, length) {
      length = Math.min(length, object.size - byte);
      if (length <= 0) return new Uint8Array(0);
      const answer = await bucket.range(object.key, byte, length, { signal });
      if (!answer.ok) throw s3Error(answer);
      return answer.body;
    },
  });
  return async (folder) =>
    (await Array.fromAsync(bucket.list(`${folder}/`, signal))).flat()
      .map((object) => fileOf(object, folder));
}

/** Throws FailedPrecondition unless the source may match nothing. */
export function allowNoMatch(options: S3SourceOptions): void {
  const { bucket, path, prefix, suffix, require_files } = options;
  if (!(require_files ?? selectionOf(options).name)) return;
  const place = `s3://${bucket}/${path ?? `${prefix}*${suffix}`}`;
  throw new ConveyorError(
    Code.FailedPrecondition,
    advised(
      `Cannot read ${JSON.stringify(place)}: no object matches`,
      allowNoFiles,
    ),
  );
}
