/** What happens to the source of each case before its commands run again: columns come and go, and values grow. */
import { gzipSync } from "node:zlib";
import { rowsXml, workbookOf, zipOf } from "../../fixtures/formats/zips.ts";
import type { Sources } from "./cases.ts";

const orders = {
  "orders.csv": "id,customer,zip,total,paid,shop\n5,Bo,SW1A,100.125,true,web\n",
};

export const migrations: Readonly<Record<string, Sources>> = {
  "orders": orders,
  "typed orders": orders,
  "events": {
    "events.jsonl.gz": gzipSync(
      '{"id":4,"user":{"name":"Bo","age":3},"score":2.125,"at":"2026-03-01"}\n',
    ),
  },
  "german export": {
    "umsatz.csv":
      "Umsatz 2027\r\nNr;Betrag;Tag;Land\r\n009;0,125;01.03.2027;AT\r\n",
  },
  "mixed folder": { "in/year=2026/b.tsv": "m\tn\n1.5\tx\n" },
  "function and conditions": orders,
  "daily files": { "in/3.csv": "id,shelf,weight\n1,B,0.125\n" },
  "prices": { "prices.csv": "article,price\nbolt,8.125\n" },
  "digits": { "in.jsonl": '{"n":"1.50","cost":2.50}\n' },
  "refunds": { "in.csv": "id,amount\n1,-5.125\n" },
  "stray comma": { "in.csv": "id,name,city,land\n3,Bo,Graz,AT\n" },
  "merged years": {
    "in.xlsx": workbookOf({
      Sales: rowsXml(["Region", "Sales"], ["South", 0.5]),
    }),
  },
  "register": {
    "in.zip": zipOf({ "license.txt": "no\tsince\n18\t2026-03-01\n" }),
  },
  "copy of a file": {
    "Sales-2026.csv": "id,amount,day,shop\n3,$0.125,03/31/2026,web\n",
  },
  "copy of tables": { "users.jsonl": '{"id":3,"home":{"zip":"01067"}}\n' },
  "backup of sqlite": {
    "app.db":
      "alter table settings add since date; insert into settings values ('separator', '-', '31/01/2026')",
  },
  "dropped column": {
    $PG_URL:
      "alter table app.items drop code; insert into app.items values (2, 3)",
  },
  "user's additions": { $PG_URL: "insert into app.items values (2, 'b', 3)" },
  "user's removal": { $PG_URL: "alter table items alter code drop not null" },
  "user's view": { $PG_URL: "insert into app.items values (2, 'b', 3)" },
  "totals": {
    "in.csv":
      "id,total,paid,at\n1,5,true,2026-01-01 10:00\n4,0.125,true,2026-01-31T23:30:00Z\n5,1,,soon\n",
  },
  "more decimals": {
    $PG_URL:
      "alter table app.items alter price type numeric(9, 3); update app.items set price = 1.125",
  },
};
