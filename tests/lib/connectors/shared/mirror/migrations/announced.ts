/** Makes a table and its notice of a short text. */
import type {
  SourceTable,
  TableNotice,
} from "../../../../../../lib/core/records/table_change.ts";

/** Each column is `id:name`, and maybe `:type`. The first one is the key. */
export function announced(
  list: string,
  more: Partial<TableNotice> = {},
  name = "t",
): [SourceTable, TableNotice] {
  const parts = list.split(" ").map((each) => each.split(":"));
  const columns = parts.map(([, name, type = "text"]) =>
    [name!, type] as const
  );
  const details = parts.map(([id]) => ({ id: id! }));
  return [
    { origin: "o", schema: "s", name, key: [columns[0]![0]], columns },
    { kind: "table", types: [], details, ...more },
  ];
}
