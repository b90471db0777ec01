/** A table of the random test, as the migrations so far have left it. Each value is SQL that follows from a number. */
import { quoted } from "../../../../lib/connectors/mysql/connection.ts";
import type { Chance } from "../../../simulation/chance.ts";

export interface Type {
  readonly sql: string;
  /** `$` stands for the number. */
  readonly value: string;
}

export const types = {
  int: { sql: "int", value: "$" },
  huge: { sql: "bigint unsigned", value: "18446744073709551615 - $" },
  flag: { sql: "tinyint(1)", value: "$ % 256 - 128" },
  price: { sql: "decimal(30,4)", value: "$ * 12345678901.2345" },
  double: { sql: "double", value: "$ / 7e0" },
  // The server sorts these neither by bytes nor by numbers.
  name: {
    sql: "varchar(40)",
    value: `concat(elt($ % 5 + 1, 'a', 'B', 'é', '_', 'Z"\\\\'), $)`,
  },
  latin: { sql: "varchar(40) charset latin1", value: "concat('€ü', $)" },
  text: {
    sql: "text",
    value: "repeat(concat($, '\\t😀\\n'), if($ % 9, 1, 200))",
  },
  mood: { sql: "enum('sad', 'glad')", value: "elt($ % 2 + 1, 'sad', 'glad')" },
  bytes: {
    sql: "binary(6)",
    value: "unhex(concat(lpad(hex($), 8, '0'), 'ff00'))",
  },
  day: { sql: "date", value: "date '1990-01-01' + interval $ % 20000 day" },
  local: {
    sql: "datetime(6)",
    value: "timestamp '2001-01-01 00:00:00' + interval $ * 1000100 microsecond",
  },
  instant: { sql: "timestamp(3) null", value: "from_unixtime(1 + $ * 1.001)" },
  json: {
    sql: "json",
    value: "json_object('a', $, 'b', json_array('\\n', null))",
  },
} satisfies Record<string, Type>;

export interface Column {
  name: string;
  type: Type;
}

export class Table {
  readonly key: Column[];
  /** The columns that are not in the key. */
  readonly others: Column[];

  /** The table starts with `rows` rows, and has room for as many between them. */
  constructor(
    public name: string,
    readonly rows: number,
    key: Record<string, Type>,
    others: Record<string, Type>,
    readonly options = "",
  ) {
    const listOf = (columns: Record<string, Type>): Column[] =>
      Object.entries(columns).map(([name, type]) => ({ name, type }));
    this.key = listOf(key);
    this.others = listOf(others);
  }

  toString(): string {
    return quoted(this.name);
  }

  create(): string[] {
    const columns = this.#columns.map(({ name, type }) =>
      `${name} ${type.sql}`
    );
    return [
      `create table ${this} (${columns}, primary key (${
        namesOf(this.key)
      })) ${this.options}`,
      this.fill(),
    ];
  }

  fill(): string {
    return this.#insert(
      "insert ignore",
      `n < ${2 * this.rows} and n % 4 < 2`,
      0,
    );
  }

  /** One statement. With `isHot` it touches one of a few keys, so that a batch has several changes of a row. */
  write(chance: Chance, isHot: boolean): string {
    const keys = isHot ? 12 : 2 * this.rows;
    const a = chance.below(keys),
      b = chance.below(keys),
      any = chance.below(1e8);
    const equal = (n: number) => (it: Column) =>
      `${it.name} = ${valueOf(it, n)}`;
    const row = `where ${this.key.map(equal(a)).join(" and ")}`;
    const column = chance.pick(this.others), { name } = column;
    const change = column.type === types.json
      ? `${name} = json_replace(${name}, '$.a', ${a})`
      : equal(any)(column);
    return chance.pick([
      this.#insert("insert ignore", `n between ${a} and ${a + 9}`, any),
      this.#insert("replace", `n = ${a}`, any),
      `update ${this} set ${change} ${row}`,
      `update ${this} set ${this.others.map(equal(any))} ${row}`,
      `update ${this} set ${name} = default ${row}`,
      `update ignore ${this} set ${this.key.map(equal(b))} ${row}`,
      `delete from ${this} ${row}`,
      `delete from ${this} ${row.replaceAll("=", ">=")} order by ${
        namesOf(this.key)
      } limit 4`,
    ]);
  }

  get #columns(): Column[] {
    return [...this.key, ...this.others];
  }

  #insert(verb: string, numbers: string, shift: number): string {
    const values = [
      ...this.key.map((it) => valueOf(it, "n")),
      ...this.others.map((it) => valueOf(it, `(n + ${shift})`)),
    ];
    return `${verb} into ${this} (${
      namesOf(this.#columns)
    }) select ${values} from aside.numbers where ${numbers}`;
  }
}

export function namesOf(columns: readonly Column[]): string {
  return columns.map(({ name }) => name).join();
}

function valueOf({ type }: Column, n: number | string): string {
  return type.value.replaceAll("$", `${n}`);
}
