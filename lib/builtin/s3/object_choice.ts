/** Chooses the objects of a listing that an `s3` source reads. */
import { Code, hasCode } from "../../base/errors.ts";
import type { ListLog, LogFile } from "../../connector/files/delta_log.ts";
import { type Lake, Leftovers } from "../../connector/files/lake.ts";
import { isLeftover } from "../../formats/lake_names.ts";
import { textOf } from "../../connector/http/http_answer.ts";
import { element } from "../../connector/login/aws_xml.ts";
import { type Bucket, type ListedObject, s3Error } from "./bucket.ts";
import type { S3SourceOptions } from "./definition.ts";

/** Adds a leftover to `leftovers`. A name that `prefix` or `suffix` spells out is none. */
export function isChosen(
  { key, size }: ListedObject,
  { prefix, suffix, all_files }: S3SourceOptions,
  lake: Lake,
  leftovers: Leftovers,
): boolean {
  const fits = key.endsWith(suffix);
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
