/** The table of a SQLite file with the start of a transaction whose end has not arrived. */
import type { MirrorStore } from "../../shared/mirror/versions/store.ts";
import type { Database } from "../database.ts";

/** The stored form. Later versions must read it. */
const creation = `create table if not exists _conveyor_kept_changes (
  mirror text, number integer, note text not null, size integer not null, data text not null,
  primary key (mirror, number))`;

export function pendingTransactionIn(
  database: Database,
  mirror: string,
): NonNullable<MirrorStore["pendingTransaction"]> {
  const fail = (error: unknown) => Promise.reject(database.fault(error));
  const first = <Row>(query: string, ...values: number[]) =>
    Promise.try(() =>
      !database.exists ? undefined : database.read(() =>
        database.all(
            "select 1 from sqlite_schema where name = '_conveyor_kept_changes'",
          ).length > 0
          ? database.all<Row>(query, mirror, ...values)[0]
          : undefined
      )
    ).catch(fail);
  return {
    lastNote: async () =>
      (await first<{ note: string }>(
        `select note from _conveyor_kept_changes where (mirror, number) =
        (select mirror, count(*) - 1 from _conveyor_kept_changes where mirror = ?)`,
      ))?.note,
    read: async (number) => {
      const row = await first<{ size: bigint; data: string }>(
        "select size, data from _conveyor_kept_changes where mirror = ? and number = ?",
        number,
      );
      return row && { size: Number(row.size), data: row.data };
    },
    put: ({ number, note, size, data }) =>
      database.write(() => {
        database.exec(creation);
        database.prepared(
          "delete from _conveyor_kept_changes where mirror = ? and number >= ?",
        ).run(mirror, number);
        database.prepared(
          "insert into _conveyor_kept_changes values (?, ?, ?, ?, ?)",
        ).run(mirror, number, note, size, data);
      }).catch(fail),
  };
}
