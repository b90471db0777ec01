/** The sources of the mirrors that a release begins. */
import { orderCount, shopTables } from "../fixtures/releases/half_copy.ts";
import {
  createEveryType,
  insertEveryValue,
} from "../integration/mirror/all_types.ts";
import { difference as mysqlDifference } from "../integration/mirror/from_mysql/difference.ts";
import { difference, type Target } from "../integration/mirror/targets.ts";
import {
  type Flavor,
  mysqlMissing,
  MySqlServer,
  numbersBelow,
} from "../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";

export type ShopKind = "postgres" | Flavor;

export interface Shop extends AsyncDisposable {
  readonly connector: string;
  readonly url: string;
  readonly schema: string;
  /** The statements that create and fill the customers, orders and products. */
  readonly tables: string;
  run(statements: string): Promise<readonly object[]>;
  /** These two create the table `every_type`, and add rows to it. */
  createEveryType(): Promise<unknown>;
  insertEveryValue(): Promise<unknown>;
  /** Undefined if the target equals the source. */
  difference(target: Target): Promise<string | undefined>;
}

export function shopMissing(kind: ShopKind): string | undefined {
  return kind === "postgres" ? postgresMissing : mysqlMissing(kind);
}

export async function startShop(kind: ShopKind): Promise<Shop> {
  return kind === "postgres"
    ? postgresShop(await PostgresServer.start())
    : mysqlShop(await MySqlServer.start(kind));
}

function postgresShop(server: PostgresServer): Shop {
  const { sql, url } = server;
  return {
    connector: "postgres",
    url,
    schema: "public",
    tables: shopTables,
    run: (statements) => sql.unsafe(statements),
    createEveryType: () => createEveryType(sql),
    insertEveryValue: () => insertEveryValue(sql),
    difference: (target) => difference(sql, target),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

const nine = numbersBelow(9), allOrders = numbersBelow(orderCount);
const mysqlTables = `
  create table customers (id int primary key, name varchar(20), notes text);
  create table orders (id bigint primary key, total decimal(8,2), at datetime);
  create table products (code varchar(9) primary key, price double);
  insert into customers select n + 1, concat('Zoë ', n), repeat('note', 800) from ${nine};
  insert into orders select n + 1, n / 4, '2026-01-31 13:45' from ${allOrders};
  insert into products select concat('p', n + 1), n / 8 from ${nine}`;

/** A value of each type. */
const mysqlValues = {
  "tinyint(1)": "2",
  "int unsigned": "4294967295",
  "bigint": "-9223372036854775808",
  "decimal(12,4)": "-1.5",
  "year": "2026",
  "date": "'2026-01-31'",
  "timestamp(3) null": "'2026-01-31 13:45:00.123'",
  "char(3) character set latin1": "'Zoë'",
  "varbinary(2)": "x'00ff'",
  "enum('sad','glad')": "'glad'",
  "set('a','b')": "'a,b'",
  "json": "'[1,null]'",
};

function mysqlShop(server: MySqlServer): Shop {
  const run = (statements: string) => server.query(...statements.split(";"));
  const values = {
    ...mysqlValues,
    ...server.flavor === "mariadb" && { uuid: "uuid()" },
  };
  const columns = Object.keys(values).map((type, n) => `c${n} ${type}`);
  return {
    connector: "mysql",
    url: server.url,
    schema: "shop",
    tables: mysqlTables,
    run,
    createEveryType: () =>
      run(
        `create table every_type (id int auto_increment primary key, ${columns})`,
      ),
    insertEveryValue: () =>
      run(`insert into every_type values (null, ${Object.values(values)})`),
    difference: (target) => mysqlDifference(server, target),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
