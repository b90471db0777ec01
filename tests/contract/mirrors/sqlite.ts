/** A SQLite file as the target of a mirror. */
import { backup, DatabaseSync } from "node:sqlite";
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import { identifier } from "../../../lib/connectors/shared/sql/clauses.ts";
import type { SqliteFile } from "../../integration/sqlite/file.ts";
import type { Copies } from "../acceptance/mirror_subject.ts";
import type { Outage } from "../acceptance/subject.ts";

export function sqliteCopies(file: SqliteFile): Copies {
  const nameOf = ({ schema, name }: TableName) =>
    identifier(`${schema}_${name}`);
  const drop = (table: TableName) => file.exec(`drop table ${nameOf(table)}`);
  return {
    options: { path: file.path },
    outage: lockOf(file),
    named: ({ schema, name }) => ({ table: `${schema}_${name}` }),
    read: (table, columns) =>
      file.values(`select ${columns.map(identifier)} from ${nameOf(table)}`)
        .map((row) => row.map(textOf)),
    occupy: (table) =>
      file.exec(`create table ${nameOf(table)} (id integer primary key);
        insert into ${nameOf(table)} values (9)`),
    drop,
    backUp() {
      const path = `${file.folder}/backup.db`;
      file.exec(`vacuum into '${path}'`);
      return async () => {
        using database = new DatabaseSync(path);
        await backup(database, file.path);
      };
    },
    damage: (table, total) =>
      file.exec(`insert into ${nameOf(table)} (id) values (99);
        delete from ${nameOf(table)} where id = 1;
        update ${nameOf(table)} set total = '${total}' where id = 2`),
  };
}

/** An outage in which another connection holds the lock of the file. */
export function lockOf(file: SqliteFile): Outage {
  let holder: DatabaseSync | undefined;
  return {
    kill: () => (holder = file.open()).exec("begin immediate"),
    restart: () => holder!.close(),
  };
}

function textOf(value: unknown): string | null {
  if (value instanceof Uint8Array) return `\\x${value.toHex()}`;
  return value === null ? null : `${value}`;
}
