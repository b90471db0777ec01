/** Draws the statements of the random test. They must be drawn in the order in which they run. */
import type { Chance } from "../../../simulation/chance.ts";
import { type Flavor, numbersBelow } from "../../../fixtures/servers/mysql.ts";
import { migrations } from "./migrations.ts";
import { Table, types } from "./table.ts";

/** Each turns another form of the binlog on or off. */
const binlogForms: Record<Flavor, readonly string[]> = {
  mysql: [
    "binlog_transaction_compression = on",
    "binlog_transaction_compression = off",
    "binlog_row_value_options = 'partial_json'",
    "binlog_row_value_options = ''",
  ],
  mariadb: ["global log_bin_compress = on", "global log_bin_compress = off"],
};

export class Workload {
  /** The kind and the table of each migration so far. */
  readonly history: string[] = [];
  readonly #tables: Table[];
  readonly #kinds: readonly string[];
  #deck: string[] = [];

  /** `kinds` chooses the migrations by their names. */
  constructor(
    readonly flavor: Flavor,
    readonly chance: Chance,
    readonly rows: number,
    kinds: RegExp,
  ) {
    const {
      name,
      mood,
      bytes,
      huge,
      flag,
      latin,
      text,
      price,
      json,
      day,
      instant,
      double,
    } = types;
    this.#tables = [
      new Table("people", rows, { id: name }, { flag, latin, note: text }),
      new Table(
        "Order Lines",
        rows,
        { mood, bytes },
        { price, doc: json, day },
      ),
      new Table(
        "events",
        rows,
        { id: huge },
        { instant, share: double },
        "partition by key (id) partitions 2",
      ),
    ];
    this.#kinds = Object.keys(migrations).filter((it) => kinds.test(it));
    if (this.#kinds.length === 0) throw new Error(`No kind matches ${kinds}`);
  }

  create(): string[] {
    return [
      "create database aside",
      "create table aside.numbers (n int primary key)",
      `insert into aside.numbers select n from ${numbersBelow(2 * this.rows)}`,
      ...this.#tables.flatMap((table) => table.create()),
    ];
  }

  transaction(): string {
    const { chance } = this, isHot = chance.happens(0.5);
    const write = () => chance.pick(this.#tables).write(chance, isHot);
    return [
      `set ${chance.pick(binlogForms[this.flavor])}`,
      "begin",
      ...Array.from({ length: 1 + chance.below(4) }, write),
      ...chance.happens(0.1) ? ["savepoint s", write(), "rollback to s"] : [],
      chance.happens(0.05) ? "rollback" : "commit",
    ].join(";");
  }

  /** No kind comes again before all others have come. */
  migration(): string[] {
    const { chance, history } = this, tables = this.#tables;
    if (this.#deck.length === 0) this.#deck = chance.shuffled(this.#kinds);
    const kind = this.#deck.pop()!, table = chance.pick(tables);
    const name = `n${history.length}`, column = chance.pick(table.others);
    history.push(`${name}: ${kind}, ${table.name}.${column.name}`);
    const type = chance.pick(Object.values(types));
    return migrations[kind]!({ tables, table, column, name, type, chance });
  }
}
