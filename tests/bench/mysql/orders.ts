/** A server of MySQL or MariaDB with a table of the jobs' orders. */
import {
  type Flavor,
  MySqlServer,
  numbersBelow,
} from "../../fixtures/servers/mysql.ts";
import { note } from "../jobs/orders.ts";

export const columns =
  "id bigint primary key, customer varchar(40), email varchar(80), amount bigint, created timestamp, note text";
export const statementRows = 50_000;

export class Orders implements AsyncDisposable {
  private constructor(readonly server: MySqlServer) {}

  static async start(flavor: Flavor): Promise<Orders> {
    const server = await MySqlServer.start(
      flavor,
      "--innodb-buffer-pool-size=1G",
      "--innodb-flush-log-at-trx-commit=0",
      flavor === "mysql"
        ? "--innodb-redo-log-capacity=1G"
        : "--innodb-log-file-size=1G",
    );
    await server.query(
      `create table orders (${columns})`,
      "create table numbers (n int primary key)",
      `insert into numbers select n from ${numbersBelow(statementRows)}`,
    );
    return new Orders(server);
  }

  /** The stage that reads the table. */
  stage(options: object = {}): object {
    const url = `${this.server.url}?ssl-mode=REQUIRED`;
    return {
      connector: { mysql: { url, tables: ["shop.orders"], ...options } },
    };
  }

  /** Inserts the first orders, `step` in each statement. The session runs `first` before that. */
  async insert(
    rows: number,
    { step = statementRows, first = "do 0", notes = 1 } = {},
  ): Promise<void> {
    const id = "(low + n)";
    await this.server.query(
      "drop procedure if exists fill",
      `create procedure fill(low int) while low < ${rows} do
        insert into orders select ${id}, concat('customer-', ${id} % 9973), concat('user', ${id} % 9973, '@example.com'),
          ${id} % 10 * ${id}, '2026-01-31 08:00:00', '${note.repeat(notes)}'
        from numbers where ${
          step === 1 ? "n = 0" : `n < least(${step}, ${rows} - low)`
        };
        set low = low + ${step};
      end while`,
    );
    await this.server.client(`${first}; call fill(0); commit`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.server[Symbol.asyncDispose]();
  }
}
