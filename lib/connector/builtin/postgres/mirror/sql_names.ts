/** Names the tables of a target, and quotes names and texts for SQL. */
import { targetName } from "../../../../mirror/options.ts";
import { mirrorStop, tableLabel } from "../../../../mirror/stops.ts";
import type { TableName } from "../../../contract.ts";
import { identifier } from "../../../sql/clauses.ts";

export const defaultTemplate = "{{schema}}.{{table}}";
/** The server cuts longer names without an error. */
const nameBytesMax = 63;

/** The target of a source's table. The first dot of the template ends the schema. */
export function targetOf(template: string, source: TableName): TableName {
  const [schema, ...rest] = (template || defaultTemplate).split(".");
  const target = {
    schema: targetName(schema!, source),
    name: targetName(rest.join("."), source),
  };
  const isTooLong = [target.schema, target.name].some((name) =>
    new TextEncoder().encode(name).length > nameBytesMax
  );
  if (!isTooLong && target.schema !== "conveyor") return target;
  throw mirrorStop(
    `Cannot mirror table ${tableLabel(source)} to ${tableLabel(target)}: ${
      isTooLong
        ? `a name has more than ${nameBytesMax} bytes`
        : 'the schema "conveyor" holds the state of mirrors'
    }. Change the option "table", or leave the table out at the source`,
  );
}

export function sqlNameOf({ schema, name }: TableName): string {
  return `${identifier(schema)}.${identifier(name)}`;
}

/** With `E`, the text does not depend on standard_conforming_strings. */
export function literal(text: string): string {
  return `E'${text.replace(/['\\]/g, "$&$&")}'`;
}

/** The start of a name, short enough for a suffix. */
export function stemOf(name: string): string {
  const room = new Uint8Array(nameBytesMax - "_old_999".length);
  return name.slice(0, new TextEncoder().encodeInto(name, room).read);
}
