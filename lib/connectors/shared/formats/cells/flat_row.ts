/** Turns `{"user":{"id":7}}` into `{"user__id":7}`, so that `types` reaches the nested fields. Values keep their bytes. */
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../../../core/records/json/json_scan.ts";
import { lineBytesMax } from "../limits.ts";
import { cellIn } from "./auto_column.ts";

/** Levels of objects that `flatten` opens. */
const flatDepthMax = 32;

const levels = Array.from({ length: flatDepthMax }, () => new JsonParts());
const flat = new ByteWriter();

/** The result is valid until the next call. A row stays as it is if two fields would get one name, or if it would be too long. */
export function flatRow(row: Uint8Array): Uint8Array {
  const view = viewOf(row), names = new Set<string>();
  const hasFields = (depth: number, start: number, end: number) =>
    depth < flatDepthMax && row[start] === 0x7b &&
    scanJson(view, start, end, levels[depth]) & JsonFlag.Object &&
    levels[depth]!.count > 0;
  const add = (depth: number, prefix: string): boolean => {
    const { count, nameStarts, nameEnds, valueStarts, valueEnds } =
      levels[depth]!;
    for (let k = 0; k < count; k++) {
      const name = prefix + cellIn(row, nameStarts[k]! - 1, nameEnds[k]! + 1);
      const start = valueStarts[k]!, end = valueEnds[k]!;
      if (hasFields(depth + 1, start, end)) {
        if (!add(depth + 1, `${name}__`)) return false;
      } else if (names.has(name) || flat.length > lineBytesMax) return false;
      else {
        flat.text(`${names.size > 0 ? "," : "{"}${JSON.stringify(name)}:`)
          .range(view, start, end);
        names.add(name);
      }
    }
    return true;
  };
  flat.length = 0;
  const isFlat = row.includes(0x7b, 1) && hasFields(0, 0, row.length) &&
    add(0, "");
  return isFlat ? flat.byte(0x7d).written : row;
}
