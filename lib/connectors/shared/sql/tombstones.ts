/** Finds the row that a tombstone of Kafka deletes. A tombstone has no payload, so its key must name the row. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { fieldJson, fieldNamed } from "../../../core/records/field.ts";
import { JsonFlag, scanJson } from "../../../core/records/json/json_scan.ts";
import type { Column } from "./table.ts";

type KeyColumn = Pick<Column, "name" | "field" | "jsonPath" | "isText">;

const keyText = fieldNamed("key")!;

/** The value of each key column, for `JSON.stringify`. Throws InvalidArgument if a value is missing. */
export function deletedKey(
  batch: BatchView,
  i: number,
  columns: readonly KeyColumn[],
): unknown[] {
  const inPayload = columns.filter(({ jsonPath }) => jsonPath);
  return columns.map((column) => {
    const value = column.jsonPath
      ? valueInKey(batch, i, column, inPayload.length === 1)
      : column.field!(batch, i);
    if (value !== undefined && value !== null) return value;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The key of a tombstone must have a value for the key column ${
        quote(column.name)
      }, as in {${quote(column.name)}: 7}, found ${quote(keyText(batch, i))}`,
    );
  });
}

function valueInKey(
  batch: BatchView,
  i: number,
  { name, jsonPath, isText }: KeyColumn,
  isOnlyColumn: boolean,
): unknown {
  const start = batch.keys.starts[i]!, end = batch.keys.ends[i]!;
  const flags = scanJson(batch.view, start, end);
  const json = flags === 0 ? undefined : fieldJson(batch, start, end);
  if (flags & JsonFlag.Object) {
    const field = [jsonPath!.at(-1) ?? name, name].find((each) =>
      Object.hasOwn(json as object, each)
    );
    return field && Reflect.get(json as object, field);
  }
  if (!isOnlyColumn || start === end) return undefined;
  // In a text column, "1.10" is not "1.1".
  return typeof json === "string" || flags !== 0 && !isText
    ? json
    : keyText(batch, i);
}
