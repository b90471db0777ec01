/** Pipelines as users have written them for a release. Never adapt one to a later version: users cannot adapt theirs. */
import { gzipSync } from "node:zlib";
import { rowsXml, workbookOf, zipOf } from "../../fixtures/formats/zips.ts";

/** The files to write, by their paths. `$PG_URL` and a `.db` file get statements instead. */
export type Sources = Record<string, string | Uint8Array>;

/** The sources, and the words of `conveyor`, by default `once p.yaml`. */
type Run = { readonly command?: string } & Sources;

/** Its runs share a folder and a database. Files and SQLite are compared below `out/`. migrations.ts needs its name. */
export interface Case {
  readonly name: string;
  readonly runs: readonly Run[];
}

/** A pipeline file, in which the source feeds each sink. */
function load(source: string, ...sinks: string[]): string {
  return `id: p
stages:
  - { id: read, connector: { ${source} } }
${
  sinks.map((sink, n) => `  - { id: out${n}, connector: { ${sink} } }`).join(
    "\n",
  )
}
edges: [${sinks.map((_, n) => `read -> out${n}`).join(", ")}]`;
}

const file = (path: string, more = "") => `file: { path: "${path}", ${more} }`;
const sqlite = (table: string, more = "") =>
  `sqlite: { path: out/shop.db, table: ${table}, create: true, ${more} }`;
const postgres = (table: string, more = "") =>
  `postgres: { url: "\${env:PG_URL}", table: ${table}, create: true, ${more} }`;
const jsonl = file("out/rows.jsonl");

const orders = `id,customer,zip,total,paid,day,at,note
1,"Lee, Ann",01067,19.90,true,2026-01-31,2026-01-31T13:45:00Z,"said ""hi""
twice"
2,Zoë,10115,1200,false,2026-02-01,2026-02-01T08:00:00+01:00,
9007199254740993,李,80331,-0.05,true,2026-02-28,2026-02-28T23:59:59.123Z,""
`;
const events =
  `{"id":1,"user":{"id":7,"name":"Ann"},"tags":["a","b"],"score":1.5}
{"id":2,"user":{"id":8,"name":null},"tags":[],"score":2,"extra":true}
{"id":3,"user":
`;
const totals = `aggregate: {
  id: json.id, by: { paid: json.paid }, window: { size: 1mo, time: json.at, zone: Europe/Berlin },
  values: { orders: count, notes: count(json.note), revenue: sum(json.total), mean: avg(json.total) } }`
  .replaceAll("\n", "");
const items = `create schema app;
  create table app.items (id int primary key, code text not null, price numeric(5, 2));
  insert into app.items values (1, 'a', 1.5)`;
const nightly = "once p.yaml --data-dir state";

export const cases: readonly Case[] = [{
  name: "orders",
  runs: [{
    "orders.csv": orders,
    "p.yaml": load(
      file("orders.csv", "types: auto"),
      jsonl,
      sqlite("orders"),
      postgres("orders"),
      file("out/orders.parquet"),
    ),
  }, {
    "p.yaml": load(
      'postgres: { url: "${env:PG_URL}", query: "select * from orders order by id" }',
      file("out/back.jsonl"),
    ),
  }],
}, {
  name: "events",
  runs: [{
    "events.jsonl.gz": gzipSync(events),
    "p.yaml": load(
      file("events.jsonl.gz"),
      sqlite("events"),
      postgres("events"),
      file("out/events.csv.gz", "columns: [id, user.name, tags]"),
      "file: { folder: out/lake, format: parquet, partition_by: [json.id] }",
    ),
  }],
}, {
  name: "german export",
  runs: [{
    "umsatz.csv": Uint8Array.from(
      "Umsatz 2026\r\nNr;Ort;Betrag;Tag\r\n007;Köln;1234,50;31.01.2026\r\n008;Graz;k. A.;01.02.2026\r\n",
      (char) => char.charCodeAt(0),
    ),
    "p.yaml": load(
      file(
        "umsatz.csv",
        "encoding: windows-1252, skip_lines: 1, types: { Betrag: { type: decimal, decimal_comma: true }, Tag: { type: date, format: '%d.%m.%Y' } }",
      ),
      postgres("umsatz"),
      file(
        "out/umsatz.csv",
        'columns: [Nr, Ort, Tag], delimiter: ";", encoding: utf-8-bom',
      ),
    ),
  }],
}, {
  name: "mixed folder",
  runs: [{
    "in/year=2026/a.json": '[{"n":1e3},\n{"n":12345678901234567890.5}]',
    "in/year=2026/b.tsv": 'n\tn\t\n"1"\t2\t\n',
    "in/year=2026/_SUCCESS": "",
    "in/year=2027/c.xlsx": workbookOf({
      Stock: rowsXml(
        ["Stock"],
        [],
        ["item", "n"],
        ["bolt", 0.1],
        ["nut", null],
      ),
    }),
    "in/year=2027/d.zip": zipOf({ "d.csv": "n\n4\n", "__MACOSX/._d": "x" }),
    "p.yaml": load(file("in/"), "file: { folder: out/all }"),
  }],
}, {
  name: "function and conditions",
  runs: [{
    "orders.csv": `${orders}2,Zoë,10115,1,true,,,\n4,,,5,true,,,\n`,
    "p.yaml": `id: p
stages:
  - { id: read, connector: { ${file("orders.csv", "types: infer")} } }
  - { id: unique, dedupe: { key: json.id, within: 1h } }
  - id: tax
    function: |
      export default ({ json }) => {
        if (!json.customer) throw new Error("no customer");
        return json.total < 0 ? [] : [1, 2].map((part) => ({ json: { ...json, part, tax: json.total * 0.19 } }));
      };
  - { id: large, connector: stdout }
  - { id: paid, connector: { ${sqlite("paid")} } }
edges:
  - read -> unique -> tax
  - { from_stage: tax, to_stage: large, condition: { expression: "record.payload.total > 100" } }
  - { from_stage: tax, to_stage: paid, condition: { expression: "record.payload.paid" } }`,
  }],
}, {
  name: "daily files",
  runs: [
    {
      "in/1.csv": "id,stock\n1,5\n2,7\n",
      "p.yaml": load(
        file("in/*.csv"),
        sqlite("log"),
        postgres("stock", "key: [id], on_conflict: update"),
      ),
      command: nightly,
    },
    { "in/2.csv": "id,stock,shelf\n2,7.5,A\n3,none,\n", command: nightly },
    {},
  ],
}, {
  name: "prices",
  runs: [
    {
      "prices.csv": "item,price\nbolt,9\nnut,2.50\n",
      "p.yaml": load(
        file("prices.csv"),
        postgres("prices", "replace: true"),
        sqlite("prices", "replace: true"),
      ),
    },
    { "prices.csv": "item,price\nbolt,9\nnut,3\n" },
    { "prices.csv": "item,price\nbolt,8\nnut\n" },
  ],
}, {
  name: "digits",
  runs: [{
    "in.jsonl":
      '{"n":1.50,"cost":{"net":2.50},"all":[1.10]}\n{"n":1e400,"cost":{"net":1e3},"all":[]}\n',
    "p.yaml": load(
      file("in.jsonl"),
      file("out/n.csv", "columns: [n, cost.net, all]"),
    ),
  }],
}, {
  name: "refunds",
  runs: [{
    "in.csv": "amount\n-$5.50\n-5\n=1+1\n+49 30 1234\n",
    "p.yaml": load(
      file("in.csv"),
      file("out/refunds.csv", "columns: [amount]"),
    ),
  }],
}, {
  name: "stray comma",
  runs: [{
    "in.csv": "id,name,city,\n1,Ann,Rome\n2,Lee, Bob,Oslo\n",
    "p.yaml": load(file("in.csv"), jsonl),
  }],
}, {
  name: "merged years",
  runs: [{
    "in.xlsx": workbookOf({
      Sales:
        rowsXml(["Region", "Sales"], [null, 2024, 2025], ["North", 10, 20]) +
        '<mergeCells><mergeCell ref="A1:A2"/><mergeCell ref="B1:C1"/></mergeCells>',
    }),
    "p.yaml": load(file("in.xlsx"), jsonl),
  }],
}, {
  name: "register",
  runs: [{
    "in.zip": zipOf({
      "license.txt": "no\tholder\n17\tAnn Lee\n",
      "layout.pdf": "%PDF-1.4\n\0",
    }),
    "p.yaml": load(file("in.zip", "format: tsv"), jsonl),
  }],
}, {
  name: "copy of a file",
  runs: [
    {
      "Sales-2026.csv":
        'id,amount,share,day,zip\n1,"$1,200.50",5%,01/31/2026,01067\n2,($3.00),n/a,02/01/2026,10115\n',
      command: "copy Sales-2026.csv out/shop.db",
    },
    { command: "copy Sales-2026.csv out/shop.db" },
    { command: "copy Sales-2026.csv out/shop.db --append" },
    { command: "copy out/shop.db out/sales.parquet --table sales_2026" },
    { command: "copy out/sales.parquet - --format csv" },
  ],
}, {
  name: "copy of tables",
  runs: [
    {
      "users.jsonl":
        '{"id":1,"home":{"city":"Rome"},"tags":["a"]}\n{"id":2,"home":null}\n',
      command: "copy users.jsonl $PG_URL --key id --flatten",
    },
    {
      "users.jsonl": '{"id":2,"home":{"city":"Oslo"},"tags":[]}\n',
      command: "copy users.jsonl $PG_URL --key id --flatten",
    },
    { command: "copy $PG_URL out/shop.db --tables public.*" },
    {
      "out/users.csv": "old\n",
      command: "copy $PG_URL out/users.csv --table users --replace",
    },
  ],
}, {
  name: "backup of sqlite",
  runs: [{
    "app.db": `create table settings (name text primary key, value);
      insert into settings values ('port', 8080), ('retries', 3), ('proxy', 'none')`,
    command: "copy app.db out/app.db --tables * --replace",
  }],
}, {
  name: "dropped column",
  runs: [{
    $PG_URL: items,
    command: "copy $PG_URL $PG_URL --table app.items --into items --replace",
  }],
}, {
  name: "more decimals",
  runs: [{
    $PG_URL: items,
    command: "copy $PG_URL $PG_URL --table app.items --into items --key id",
  }],
}, {
  name: "user's additions",
  runs: [{
    $PG_URL: items,
    command: "copy $PG_URL $PG_URL --table app.items --into items --key id",
  }, {
    $PG_URL:
      `alter table items add remark text default 'new', alter price set default 7;
      create unique index mine on items (code)`,
    command: "copy $PG_URL $PG_URL --table app.items --into items --key id",
  }],
}, {
  name: "user's removal",
  runs: [{
    $PG_URL: items,
    command: "copy $PG_URL $PG_URL --table app.items --into items --replace",
  }],
}, {
  name: "user's view",
  runs: [{
    $PG_URL: `${items}; create view app.recent as table app.items`,
    command: "copy $PG_URL $PG_URL --table app.items --into items --key id",
  }, {
    command: "copy $PG_URL $PG_URL --table app.recent --into items --key id",
  }],
}, {
  name: "totals",
  runs: [{
    "in.csv": orders,
    "p.yaml": load(
      file("in.csv", "types: auto"),
      sqlite("sales", totals),
      postgres("sales", totals),
    ),
  }],
}, {
  name: "typed orders",
  runs: [{
    "orders.csv": orders,
    "p.yaml": load(
      file("orders.csv", "types: { customer: text }"),
      jsonl,
      sqlite("orders"),
      postgres("orders"),
      file("out/orders.parquet"),
      sqlite("sales", totals),
      postgres("sales", totals),
    ),
  }],
}];
