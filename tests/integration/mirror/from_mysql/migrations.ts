/** The kinds of migration in MySQL and MariaDB. Each changes the test's picture of the tables, and returns its statements. */
import type { Chance } from "../../../simulation/chance.ts";
import { type Column, namesOf, Table, type Type, types } from "./table.ts";

interface Drawn {
  readonly tables: Table[];
  readonly table: Table;
  /** A column of `table` that is not in its key. */
  readonly column: Column;
  /** No table or column has had this name. */
  readonly name: string;
  readonly type: Type;
  readonly chance: Chance;
}

function add({ table, name }: Drawn, type: Type, rest = ""): string {
  table.others.push({ name, type });
  return `alter table ${table} add ${name} ${type.sql} ${rest}`;
}

function drop({ table, column }: Drawn): string {
  table.others.splice(table.others.indexOf(column), 1);
  return `alter table ${table} drop ${column.name}`;
}

/** Adds a column with values, and then changes its type. */
function retype(it: Drawn, from: Type, sql: string): string[] {
  const { table, name } = it;
  return [
    add(it, from),
    `update ${table} set ${name} = ${
      from.value.replaceAll("$", "77")
    } limit 50`,
    `alter table ${table} modify ${name} ${sql}`,
  ];
}

export const migrations: Record<string, (drawn: Drawn) => string[]> = {
  "empty column": (it) => [add(it, it.type)],
  "first column": (it) => [add(it, it.type, "first")],
  "constant number": (it) => [add(it, types.int, "not null default -7")],
  "constant text": (it) => [add(it, types.name, "default 'new'")],
  "computed default": (it) => [add(it, types.local, "default now(6)")],
  "dropped column": (it) => [add(it, it.type), drop(it)],
  "name used again": (
    it,
  ) => [drop(it), add({ ...it, name: it.column.name }, it.type)],
  "renamed column": ({ table, column, name }) => [
    `alter table ${table} rename column ${column.name} to ${column.name =
      name}`,
  ],
  "renamed key": ({ table, table: { key: [column] }, name }) =>
    // MySQL renames no column of a partition key.
    table.options ? [] : [
      `alter table ${table} change ${column!.name} ${column!.name = name} ${
        column!.type.sql
      } not null`,
    ],
  "swapped columns": ({ table, chance }) => {
    const [a, b] = chance.shuffled(table.others) as [Column, Column];
    [a.name, b.name] = [b.name, a.name];
    return [
      `alter table ${table} rename column ${a.name} to ${b.name}, rename column ${b.name} to ${a.name}`,
    ];
  },
  "wider type": (it) => retype(it, types.int, "bigint"),
  "rounded values": (it) => retype(it, types.price, "decimal(30,1)"),
  "number to text": (it) => retype(it, types.int, "varchar(20)"),
  "other charset": (it) => retype(it, types.latin, "varchar(40) charset utf16"),
  "new label": (it) => retype(it, types.mood, "enum('calm', 'glad', 'sad')"),
  "longer key": ({ table, name }) => {
    if (table.key.length < 3) {
      table.key.push({ name, type: { sql: "int", value: "0" } });
    }
    return [
      `alter table ${table} add ${name} int not null default 0, drop primary key, add primary key (${
        namesOf(table.key.reverse())
      })`,
    ];
  },
  index: ({ table, name }) => [
    `create index ${name} on ${table} (${namesOf(table.key)})`,
    `drop index ${name} on ${table}`,
  ],
  rebuild: ({ table }) => [`alter table ${table} force`],
  truncate: (
    { table },
  ) => [`truncate ${table}`, `${table.fill()} and n % 7 > 0`],
  "truncated partition": ({ tables }) =>
    tables.filter((it) => it.options).flatMap((table) => [
      `alter table ${table} truncate partition p1`,
      `${table.fill()} and n % 5 > 0`,
    ]),
  "new table": ({ tables, name, type }) => {
    const table = new Table(
      name,
      100,
      { id: types.local },
      { a: type, b: types.int },
    );
    tables.push(table);
    return table.create();
  },
  "table made again": ({ table }) => [`drop table ${table}`, ...table.create()],
  "renamed table": (
    { table, name },
  ) => [`rename table ${table} to ${table.name = name}`],
  "swapped tables": ({ tables, name, chance }) => {
    const [a, b] = chance.shuffled(tables) as [Table, Table];
    [a.name, b.name] = [b.name, a.name];
    return [`rename table ${a} to ${name}, ${b} to ${a}, ${name} to ${b}`];
  },
  "out and back": ({ table }) => [
    `rename table ${table} to aside.${table}`,
    `delete from aside.${table} limit 20`,
    `rename table aside.${table} to ${table}`,
  ],
  "swap as in gh-ost": ({ table, name }) => [
    `create table ${name}_gho like ${table}`,
    `insert into ${name}_gho select * from ${table}`,
    `alter table ${name}_gho add ${name} int default 3`,
    `rename table ${table} to ${name}_del, ${name}_gho to ${table}`,
    `drop table ${name}_del`,
  ],
  "large transaction": (
    { table, column },
  ) => [`update ${table} set ${column.name} = default`],
  "XA transaction": ({ table, name, chance }) =>
    ["rollback", "commit"].map((
      end,
    ) => `xa start '${name}'; ${table.write(chance, true)}; ${
      table.write(chance, false)
    };
      xa end '${name}'; xa prepare '${name}'; xa ${end} '${name}'`),
};
