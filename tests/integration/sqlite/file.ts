/** A SQLite file in a folder of its own, as another program would use it. */
import { DatabaseSync } from "node:sqlite";
import { returnArrays } from "../../../lib/connectors/sqlite/database.ts";

export class SqliteFile implements Disposable {
  readonly folder: string = Deno.makeTempDirSync();
  readonly path: string = `${this.folder}/test.db`;

  exec(sql: string): void {
    using database = this.open();
    database.exec(sql);
  }

  /** Integers are `bigint`. */
  values(sql: string): unknown[][] {
    using database = this.open();
    const statement = database.prepare(sql);
    statement.setReadBigInts(true);
    returnArrays(statement);
    return statement.all() as unknown as unknown[][];
  }

  open(): DatabaseSync {
    return new DatabaseSync(this.path, { timeout: 30_000 });
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.folder, { recursive: true });
  }
}
