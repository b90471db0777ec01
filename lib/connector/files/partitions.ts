/** Folders as Hive names them, such as `country=DE/date=2026-01-31/`, from the parts of a record. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { BatchView } from "../../data/batch_view.ts";
import { fieldNamed, fieldText } from "../../data/field.ts";
import { list, optional, parsed } from "../option.ts";
import { namesFor } from "../sink/dated_name.ts";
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
  if (part === undefined) {
    return unit ? namesFor(`${name}={{${unit}}}`) : undefined;
  }
  const field = fieldNamed(part);
  return field && ((batch, i) => {
    const value = fieldText(field(batch, i));
    if (value === undefined) return `${name}=__HIVE_DEFAULT_PARTITION__`;
    const folder = `${name}=${
      unit ? timeIn(value, unit, part) : escaped(value)
    }`;
    if (folder.length <= partitionNameBytesMax) return folder;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The folder for "${part}" must have at most ${partitionNameBytesMax} bytes, found ${
        quote(folder)
      }`,
    );
  });
}

/** A time with a zone counts in UTC. `Date` gets only its strict form, because it reads other years below 100 as 20xx. */
function timeIn(text: string, unit: string, part: string): string {
  const [, date, hour = "00", minute = "00"] =
    /^(\d{4}-\d\d-\d\d)(?:$|[T ](\d\d):(\d\d))/.exec(text) ?? [];
  const start = `${date}T${hour}:${minute}`;
  if (new Date(`${start}Z`).getUTCDate() === Number(date?.slice(8))) {
    const [, hours, minutes = "00"] =
      /([+-]\d\d):?(\d\d)?/.exec(text.slice(16)) ?? [];
    const time = hours
      ? new Date(`${start}${hours}:${minutes}`).toJSON()
      : start;
    if (/^\d/.test(time)) {
      return unit === "date" ? time.slice(0, 10) : time.slice(11, 13);
    }
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    `The part "${part}" must be a time such as "2026-01-31T13:45:00Z", found ${
      quote(text)
    }`,
  );
}

function escaped(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll("*", "%2A");
}
