/** The stages of a load into SQLite, and what has arrived. */
import { DatabaseSync } from "node:sqlite";
import type { OnceFolder } from "../../fixtures/process/once_folder.ts";

export const file = (options: object) => ({ connector: { file: options } });
export const table = {
  connector: { sqlite: { path: "out.db", table: "t", create: true } },
};

/** Each row as SQL, which shows the type of each value. */
export function rowsIn({ path }: OnceFolder, columns: string): string[] {
  using database = new DatabaseSync(`${path}/out.db`);
  const values = columns.replace(/\w+/g, "quote($&)");
  return database.prepare(`select ${values} from t order by 1`).all()
    .map((row) => Object.values(row).join());
}
