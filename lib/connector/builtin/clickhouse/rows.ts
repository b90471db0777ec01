/** Writes records as lines of the format JSONEachRow. */
import { cachedText } from "../../../../proto/text_cache.ts";
import { fieldJson, payloadJson } from "../../../data/field.ts";
import { JsonFlag, JsonParts, scanJson } from "../../../data/json_scan.ts";
import { objectLine, scanObject } from "../../../formats/row_writer.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import type { ByteWriter } from "../../../data/byte_writer.ts";
import type { Encode } from "../../parts/write_encoded.ts";
import type { ClickHouseOptions } from "./definition.ts";

export function rowEncoder(
  { columns, id_column: idColumn }: ClickHouseOptions,
): Encode {
  if (columns === undefined) {
    return idColumn === undefined ? objectLine : payloadWithId(idColumn);
  }
  const fields = new Map(columns);
  if (idColumn !== undefined) fields.set(idColumn, idOf);
  const cells = Array.from(
    fields,
    ([name, field]) => ({ label: `${JSON.stringify(name)}:`, field }),
  );
  return (batch, i, out) => {
    const start = out.byte(0x7b).length;
    for (const { label, field } of cells) {
      const value = field(batch, i);
      if (value === undefined) continue;
      if (out.length > start) out.byte(0x2c);
      out.text(label).text(JSON.stringify(value));
    }
    out.text("}\n");
  };
}

/** Copies the members of the payload, and adds the id. The id replaces a member with its name. */
function payloadWithId(idColumn: string): Encode {
  const label = `${JSON.stringify(idColumn)}:"`;
  const members = new JsonParts();
  const areDistinct = distinctNames(idColumn);
  return (batch, i, out) => {
    const flags = scanObject(batch, i, members);
    const id = idOf(batch, i);
    if (!areDistinct(batch, members)) {
      const row = { ...payloadJson(batch, i) as object, [idColumn]: id };
      return void out.text(JSON.stringify(row)).byte(10);
    }
    const { count, nameStarts, nameEnds, valueStarts, valueEnds } = members;
    out.byte(0x7b);
    for (let at = 0; at < count; at++) {
      out.range(batch.view, nameStarts[at]! - 1, nameEnds[at]! + 1).byte(0x3a);
      writeValue(batch, valueStarts[at]!, valueEnds[at]!, flags, out);
      out.byte(0x2c);
    }
    out.text(label).text(id).text('"}\n');
  };
}

/**
 * The server refuses a repeated name. The returned test is true if the names of the members certainly
 * differ from each other and from `taken`. Most records have the names of the record before them.
 */
function distinctNames(
  taken: string,
): (batch: BatchView, members: JsonParts) => boolean {
  const names: string[] = [];
  let areDistinct = true;
  return ({ bytes }, { count, nameStarts, nameEnds }) => {
    let areSame = names.length === count;
    for (let at = 0; at < count; at++) {
      const name = cachedText(bytes, nameStarts[at]!, nameEnds[at]!);
      areSame &&= name === names[at];
      names[at] = name;
    }
    if (areSame) return areDistinct;
    names.length = count;
    return areDistinct = new Set(names).add(taken).size > count &&
      !names.some((name) => name.includes("\\"));
  };
}

/** Writes a value as `columns` would. So 7.0 becomes 7, which an integer column takes. */
function writeValue(
  batch: BatchView,
  start: number,
  end: number,
  payloadFlags: number,
  out: ByteWriter,
): void {
  const { bytes, view } = batch;
  const odd = JsonFlag.OddNumbers | JsonFlag.Escapes;
  const isNested = bytes[start] === 0x7b || bytes[start] === 0x5b;
  if (isNested || payloadFlags & odd && scanJson(view, start, end) & odd) {
    out.text(JSON.stringify(fieldJson(batch, start, end)));
  } else out.range(view, start, end);
}

function idOf(batch: BatchView, i: number): string {
  return batch.idempotencyKey(i).toHex();
}
