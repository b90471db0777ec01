// Pure: no I/O, no clock, no randomness.
/**
 * Finds the option `target_types` for an append, in the first rows of its target.
 *
 *   1234.5, 12        decimal(38,1)
 *   "2026-01-31"      date
 *   "A7", "12"        text
 *   "12", null        no entry, because such a column takes numbers and texts
 */
import {
  cellOf,
  isBlank,
  nameOf,
} from "../../../connectors/shared/formats/cells/readings.ts";
import {
  type DataType,
  typeAt,
  unknownType,
} from "../../../connectors/shared/column_types/data_type.ts";
import { inferredDigitsMax } from "../../../connectors/shared/column_types/limits.ts";
import { timeIn } from "../../../connectors/shared/column_types/time_text.ts";

export function targetTypes(
  payloads: readonly Uint8Array[],
  announced: DataType = unknownType,
): Record<string, string> {
  const rows = payloads.map(rowIn);
  const columns = Map.groupBy(rows.flatMap(Object.entries), ([name]) => name);
  return Object.fromEntries([...columns].flatMap(([name, cells]) => {
    const values = cells.map(([, value]) => value);
    const type = typeOf(values, typeAt(announced, [name]));
    return type ? [[name, type]] : [];
  }));
}

/** A line of text has no columns. */
function rowIn(payload: Uint8Array): object {
  try {
    return Object(JSON.parse(new TextDecoder().decode(payload)));
  } catch {
    return {};
  }
}

function typeOf(values: unknown[], { kind }: DataType): string | undefined {
  const numbers = values.filter((each) => typeof each === "number");
  if (numbers.length > 0) {
    const scales = numbers.map((each) => `${each}`.split(".")[1]?.length ?? 0);
    return `decimal(${inferredDigitsMax},${Math.max(...scales)})`;
  }
  const texts = values.filter((each) => typeof each === "string")
    .filter((each) => !isBlank(each));
  const times = texts.map((text) => {
    const { bytes, length } = cellOf(text);
    return timeIn(bytes, 1, length - 1);
  });
  if (times[0] && times.every(Boolean)) return nameOf(times[0]);
  const hasWords = texts.some((text) => Number.isNaN(Number(text)));
  return hasWords && /^(string|null)$/.test(kind) ? "text" : undefined;
}
