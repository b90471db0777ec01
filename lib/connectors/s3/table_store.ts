/** Finds the objects of an `s3` source with `tables`. */
import { DamagedFile } from "../shared/formats/format.ts";
import { Lake, Leftovers } from "../shared/files/lake.ts";
import type { Found } from "../shared/files/set_choice.ts";
import type { Bucket, ListedObject } from "./bucket.ts";
import type { S3SourceOptions } from "./definition.ts";
import { selectionOf } from "./key_selection.ts";
import { isChosen, listing } from "./object_choice.ts";

export async function foundInBucket(
  bucket: Bucket,
  options: S3SourceOptions,
  signal: AbortSignal,
  rangeOf: (
    object: ListedObject,
    byte: number,
    length: number,
  ) => Promise<Uint8Array>,
): Promise<Found> {
  const selection = selectionOf(options), path = options.path!;
  const lake = new Lake(selection.prefix, options),
    sizes = new Map<string, number>();
  for await (const page of listing(bucket, selection, signal)) {
    for (const object of page) {
      const { key, size } = object;
      if (!isChosen(object, selection, options, lake, new Leftovers())) {
        continue;
      }
      if (key === path) {
        return { file: { size, readAt: rangeOf.bind(null, object) } };
      }
      sizes.set(key, size);
    }
  }
  if (sizes.size === 0) throw new DamagedFile("no object matches");
  const folder = path.includes("*")
    ? path.replace(/[^/]*\*.*/s, "")
    : path.replace(/[^/]$/, "$&/");
  return { folder, sizes };
}
