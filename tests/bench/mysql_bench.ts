/**
 * `deno task bench mysql [--source mariadb] [--rows N] [--rounds N] [CASE...]`: MySQL as a source, over TLS. Each case
 * has new servers, and checks what arrived. Exits with 1 if a case misses its bar.
 *
 * | case | figure |
 * | --- | --- |
 * | `copy` | the rate of a first copy into PostgreSQL, beside `mysql --quick --batch` piped into `COPY FROM` |
 * | `changes` | the router's CPU time for a change on its way to Kafka |
 * | `rows` | the peak memory of a first copy of 10 million rows |
 * | `transaction` | the peak memory with one transaction of 1 GB, while the sink is down and afterwards |
 */
import { parseArgs } from "node:util";
import { flavors } from "../fixtures/servers/mysql.ts";
import { changes } from "./mysql/changes.ts";
import { copy, manyRows, transaction } from "./mysql/mirrors.ts";
import { Orders } from "./mysql/orders.ts";

const { values: flags, positionals } = parseArgs({
  options: {
    source: { type: "string", default: "mysql" },
    rows: { type: "string" },
    rounds: { type: "string", default: "3" },
  },
  allowPositionals: true,
});
const rowsOr = (usual: number): number => Number(flags.rows ?? usual);
const cases: Record<string, (orders: Orders) => Promise<void>> = {
  copy: (orders) => copy(orders, rowsOr(2e6), Number(flags.rounds)),
  changes: (orders) => changes(orders, rowsOr(1e6)),
  rows: (orders) => manyRows(orders, rowsOr(1e7)),
  transaction: (orders) => transaction(orders, rowsOr(1e6)),
};

const flavor = flavors.find((it) => it === flags.source);
if (!flavor) throw new Error(`--source must be one of ${flavors}`);
for (const name of positionals.length > 0 ? positionals : Object.keys(cases)) {
  if (!cases[name]) throw new Error(`The cases are ${Object.keys(cases)}`);
  await using orders = await Orders.start(flavor);
  await cases[name](orders);
}
