/** ClickHouse as the target of a mirror. */
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Copies } from "../acceptance/mirror_subject.ts";
import { linesOf } from "../acceptance/rows.ts";

/** Returns a function that runs a query at this server. */
export function sqlAt(url: string): (query: string) => Promise<string> {
  return async (body) => {
    const response = await fetch(url, { method: "POST", body });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return text;
  };
}

export function clickHouseCopies(url: string): Copies {
  const sql = sqlAt(url);
  const nameOf = ({ schema, name }: TableName) =>
    JSON.stringify(`${schema}_${name}`);
  const drop = (table: TableName) => sql(`DROP TABLE ${nameOf(table)}`);
  return {
    options: { url },
    named: ({ schema, name }) => ({ table: `${schema}_${name}` }),
    async read(table, columns) {
      const list = columns.map((each) => `toString(${JSON.stringify(each)})`);
      return linesOf(
        await sql(
          `SELECT ${list} FROM ${
            nameOf(table)
          } FINAL FORMAT JSONCompactEachRow`,
        ),
      ).map((line) => JSON.parse(line));
    },
    async occupy(table) {
      const name = nameOf(table);
      await sql(
        `CREATE TABLE ${name} (id Int32, _conveyor_version UInt128, _conveyor_deleted UInt8)
        ENGINE ReplacingMergeTree(_conveyor_version, _conveyor_deleted) ORDER BY id`,
      );
      await sql(`INSERT INTO ${name} VALUES (9, 1000000000000000, 0)`);
    },
    drop,
    async backUp(table) {
      await sql(`CREATE TABLE backup AS ${nameOf(table)}`);
      await sql(`INSERT INTO backup SELECT * FROM ${nameOf(table)}`);
      return async () => {
        await drop(table);
        await sql(`RENAME TABLE backup TO ${nameOf(table)}`);
      };
    },
    async damage(table, total) {
      const name = nameOf(table), now = "SETTINGS mutations_sync = 1";
      await sql(`INSERT INTO ${name} (id) VALUES (99)`);
      await sql(`ALTER TABLE ${name} DELETE WHERE id = 1 ${now}`);
      await sql(
        `ALTER TABLE ${name} UPDATE total = toDecimal128('${total}', 2) WHERE id = 2 ${now}`,
      );
    },
  };
}
