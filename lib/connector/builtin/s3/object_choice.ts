/** Chooses the objects of a listing that an `s3` source reads. */
import { textOf } from "../../http/http_answer.ts";
import type { Lake, Leftovers } from "../../files/lake.ts";
import { isLeftover } from "../../../formats/lake_names.ts";
import { element } from "../../login/aws_xml.ts";
import type { Bucket, ListedObject } from "./bucket.ts";
import type { S3SourceOptions } from "./definition.ts";

/** Adds a leftover to `leftovers`. A name that `prefix` or `suffix` spells out is none. */
export function isChosen(
  { key, size }: ListedObject,
  { prefix, suffix, all_files }: S3SourceOptions,
  leftovers?: Leftovers,
): boolean {
  const fits = key.endsWith(suffix);
  if (all_files || isLeftover(suffix)) return fits && size > 0;
  const names = key.split("/"), given = prefix.split("/");
  const isLeftOut = names.some((name, at) =>
    name !== given[at] &&
    isLeftover(name, at < given.length ? "" : names[at - 1])
  );
  if (isLeftOut && fits) leftovers?.add(key);
  else if (isLeftOut) leftovers?.noteTable(key);
  return fits && size > 0 && !isLeftOut;
}

/** Notes the tables that the prefix lies in. The source need not be allowed to look there. */
export async function noteTablesAbove(
  bucket: Bucket,
  { logsAbove }: Lake,
  leftovers: Leftovers,
): Promise<void> {
  for (const folder of logsAbove) {
    const answer = await bucket.probe(`${folder}/`);
    if (answer.ok) leftovers.noteTable(element(textOf(answer), "Key"));
  }
}
