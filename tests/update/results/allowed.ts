/** The wrong results of a release that were corrected, each with its reason and its rule in the manual. */
import type { Allowance } from "./differences.ts";

export const allowed: readonly Allowance[] = [{
  release: "a257a774",
  note: "What you add, drop or change at the target stays so",
  wasWrong:
    "A NOT NULL that the user had dropped came back in silence, and refused the user's writes.",
  now: {
    "user's removal 1 again: postgres items rules": "id not null, index id",
  },
}, {
  release: "a257a774",
  note: "A view, a query or another table says nothing about its rules",
  wasWrong:
    "An update from a view dropped rules that the source still had, and that refused no row.",
  now: {
    "user's view 2: postgres items rules": null,
    "user's view 1 again: postgres items rules": null,
    "user's view 2 again: postgres items rules": null,
  },
}, {
  release: "4a8bf918",
  note: "It loses its `NOT NULL` and its default. `--replace` drops it",
  wasWrong:
    "The NOT NULL of a column that no longer existed refused each row of the source.",
  now: {
    "dropped column 1 again: exit code": "0",
    "dropped column 1 again: postgres items rules": "id not null, index id",
    "dropped column 1 again: dead letters": null,
    "dropped column 1 again: postgres items types":
      "id integer, price numeric(5,2)",
    "dropped column 1 again: postgres items": "(1,1.50)\n(2,3.00)",
  },
}, {
  release: "4a8bf918",
  note: "a type that holds the old and the new values",
  wasWrong: "The source had 1.125, and the target got 1.13.",
  now: {
    "more decimals 1 again: postgres items types":
      "id integer, code text, price numeric(9,3)",
    "more decimals 1 again: postgres items": "(1,a,1.125)",
  },
}, {
  release: "4a8bf918",
  note: "The same holds between two SQLite files",
  wasWrong:
    "A backup lost texts and respelled dates that its target could hold.",
  now: {
    "backup of sqlite 1: sqlite settings types": "name TEXT key, value ",
    "backup of sqlite 1: sqlite settings":
      "'port',8080\n'proxy','none'\n'retries',3",
    "backup of sqlite 1 again: sqlite settings types":
      "name TEXT key, value , since date",
    "backup of sqlite 1 again: sqlite settings":
      "'port',8080,NULL\n'proxy','none',NULL\n'retries',3,NULL\n'separator','-','31/01/2026'",
  },
}, {
  release: "7948727",
  note: "a column that the sink has created keeps its type",
  wasWrong:
    "A night with only whole prices made the column an integer, so the users' divisions lost their fractions.",
  now: {
    "prices 2: postgres prices types": null,
    "prices 2: sqlite prices types": null,
    "prices 2: sqlite prices": "'bolt',9.0\n'nut',3.0",
  },
}, {
  release: "7948727",
  note: "A `license.txt` can be data",
  wasWrong:
    "The only member with data was skipped for its name, so its rows were lost.",
  now: { "register 1: out/rows.jsonl": '{"no":"17","holder":"Ann Lee"}\n' },
}, {
  release: "ad00571",
  note: "Numbers keep their digits in CSV",
  wasWrong: "Nested numbers lost digits that the source had: 2.50 became 2.5.",
  now: {
    "digits 1: out/n.csv": "n,cost.net,all\n1.50,2.50,[1.10]\n1e400,1e3,[]\n",
  },
}, {
  release: "ad00571",
  note: "A signed amount such as `-$5.50` is no formula",
  wasWrong:
    "An amount got an apostrophe that the source did not have, although it is no formula.",
  now: {
    "refunds 1: out/refunds.csv": "amount\n-$5.50\n-5\n'=1+1\n'+49 30 1234\n",
  },
}, {
  release: "ad00571",
  note: "A stray comma can shift such a row",
  wasWrong:
    "A header may leave its last column without a name, but each row with a value there was refused.",
  now: {
    "stray comma 1: exit code": "0",
    "stray comma 1: dead letters": null,
    "stray comma 1: out/rows.jsonl":
      '{"id":"1","name":"Ann","city":"Rome"}\n{"id":"2","name":"Lee","city":" Bob","column_4":"Oslo"}\n',
  },
}, {
  release: "ad00571",
  note: "Years below a merged name are a part of the header",
  wasWrong:
    "The second line of the header arrived as a row, so a sum of the sales included the years.",
  now: {
    "merged years 1: out/rows.jsonl":
      '{"Region":"North","Sales 2024":10,"Sales 2025":20}\n',
  },
}];
