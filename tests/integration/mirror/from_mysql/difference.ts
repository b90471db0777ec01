/** Compares the server's own `select` with a target's own reader. It uses no conversion of the mirror. */
import { quoted } from "../../../../lib/connectors/mysql/connection.ts";
import type { Texts } from "../../../contract/acceptance/mirror_subject.ts";
import type { MySqlServer } from "../../../fixtures/servers/mysql.ts";
import { rowDifference, type Target } from "../targets.ts";

interface Column {
  readonly owner: string;
  readonly name: string;
  readonly type: string;
}

const withoutZeros = (text: string): string =>
  text.replace(/(\.\d*?)0+$/, "$1").replace(/\.$/, "");
const moment = (text: string): string =>
  withoutZeros(text.replace("T", " ").replace(/(Z|\+00(:00)?)$/, ""));

/** Gives the texts of equal values one spelling. The texts of other types must be equal as they are. */
const spellings: Record<string, (text: string) => string> = {
  decimal: withoutZeros,
  double: (text) => `${Number(text)}`,
  datetime: moment,
  timestamp: moment,
  json: (text) => text.replaceAll(" ", ""),
};

/** Describes the first table of the database "shop" that differs. Undefined if the target has equal copies. */
export async function difference(
  server: MySqlServer,
  target: Target,
): Promise<string | undefined> {
  const all = await server.query<Column>(
    `select table_name as owner, column_name as name, data_type as type
    from information_schema.columns where table_schema = 'shop' order by ordinal_position`,
  );
  for (const [name, columns] of Map.groupBy(all, ({ owner }) => owner)) {
    const lineOf = (row: Texts): string =>
      JSON.stringify(columns.map(({ type }, n) => {
        const text = row[n];
        return text && (spellings[type]?.(text) ?? text);
      }));
    const found = await target
      .texts({ schema: "shop", name, columns: columns.map((it) => it.name) })
      .catch((error: Error) => error);
    if (found instanceof Error) return `${name}: ${found.message}`;
    const wanted = await server.query<Record<string, string | null>>(
      `select ${columns.map(textOf)} from ${quoted(name)}`,
    );
    const differs = rowDifference(
      `${name} (${columns.map((it) => it.name)})`,
      wanted.map((row) => lineOf(Object.values(row))),
      found.map(lineOf),
    );
    if (differs) return differs;
  }
}

function textOf({ name, type }: Column): string {
  return /binary|blob/.test(type)
    ? `concat('\\\\x', lower(hex(${name})))`
    : `cast(${name} as char)`;
}
