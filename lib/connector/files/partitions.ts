/** Folders as Hive names them, such as `country=DE/date=2026-01-31/`, from the parts of a record. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { BatchView } from "../../data/batch_view.ts";
import { fieldNamed } from "../../data/field.ts";
import { recordValue } from "../names/record_values.ts";
import { list, optional, parsed } from "../option.ts";
import { partitionNameBytesMax } from "./limits.ts";

/** The name of one folder for record `i`. Throws InvalidArgument. */
type Partition = (batch: BatchView, i: number) => string;

export const partitionField = optional(
  list(parsed(
    "must be date, hour, a part such as json.country, or date(json.PATH), with an optional NAME= before it",
    (text) => typeof text === "string" ? partitionOf(text) : undefined,
    { kind: "text" },
  )),
  "[Folders as Hive names them](parquet.md#partitions), such as `[date, json.country]`.",
  { since: 3 },
);

/** The folders of a record, with a slash after each. */
export function foldersOf(
  partitions: readonly Partition[],
  batch: BatchView,
  i: number,
): string {
  let path = "";
  for (const partition of partitions) path += `${partition(batch, i)}/`;
  return path;
}

function partitionOf(text: string): Partition | undefined {
  const [, given, unit, inner, plain] =
    /^(?:(\w+)=)?(?:(date|hour)(?:\((.+)\))?|(.+))$/.exec(text) ?? [];
  const part = plain ?? inner;
  const name = given ?? unit ?? escaped(part?.split(".").at(-1) ?? "");
  if (plain !== undefined && !fieldNamed(plain)) return undefined;
  const read = recordValue(
    plain ?? (inner === undefined ? `${unit}` : `${unit}(${inner})`),
  );
  return read && ((batch, i) => {
    const value = read(batch, i);
    if (value === undefined) return `${name}=__HIVE_DEFAULT_PARTITION__`;
    const folder = `${name}=${escaped(value)}`;
    if (folder.length <= partitionNameBytesMax) return folder;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The folder for "${part}" must have at most ${partitionNameBytesMax} bytes, found ${
        quote(folder)
      }`,
    );
  });
}

function escaped(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll("*", "%2A");
}
