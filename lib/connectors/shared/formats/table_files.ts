/**
 * The tables of a folder or a zip, by the paths below it.
 *
 *   Album.parquet   a%2Fb.csv.gz   orders/1.jsonl, orders/2.jsonl   README.md
 *   Album           a/b            orders                           no table
 */
import { unescape } from "node:querystring";
import { quote } from "../../../base/errors.ts";
import { DamagedFile, formatOfName } from "./format.ts";

export interface FoundTable {
  readonly name: string;
  /** Its file, subfolder, sheet or member, for messages. */
  readonly part: string;
  /** The options with which the source reads only this table. Absent for a part that is no table. */
  readonly options?: object;
  /** True for a member of a document that is no array. */
  readonly isScalar?: boolean;
}

/** `optionsFor` gets the name of a file, or that of a subfolder with its "/", and its paths. Throws DamagedFile. */
export function tablesBelow(
  paths: readonly string[],
  optionsFor: (part: string, paths: readonly string[]) => object,
): FoundTable[] {
  const parts = Map.groupBy(paths, partOf);
  // Some publishers name all their tables `.txt`.
  const hasFormats = paths.some(hasFormat);
  return [...parts.keys()].sort().map((part) => {
    if (/=.*\/$/.test(part)) {
      throw new DamagedFile(
        `it is one table, of which ${
          quote(part)
        } is a partition. Read the folder above it, or read it as one table`,
      );
    }
    if (part.includes("*")) {
      throw new DamagedFile(`${quote(part)} has a "*" in its name. Rename it`);
    }
    const name = unescape(part.replace(/\/$|\.[a-z]\w*(\.(gz|zstd?))?$/i, ""));
    const own = parts.get(part)!, isTable = !hasFormats || own.some(hasFormat);
    return { name, part, ...isTable && { options: optionsFor(part, own) } };
  });
}

export function partOf(path: string): string {
  return path.replace(/\/.*/s, "/");
}

function hasFormat(path: string): boolean {
  return formatOfName(path) !== "text" ||
    /\.(parquet|avro|xls[xm]|zip)$/i.test(path);
}
