/** The results that differ from those of the last release, each with its words in the changelog. */
import type { Allowance } from "./differences.ts";

export const allowed: readonly Allowance[] = [{
  note: "A source of CSV or sheets must state",
  now: {
    "orders 1: exit code": "64",
    "orders 1: out/orders.parquet": null,
    "orders 1: out/rows.jsonl": null,
    "orders 1: sqlite orders types": null,
    "orders 1: sqlite orders": null,
    "orders 1: postgres orders types": null,
    "orders 1: postgres orders": null,
    "orders 1: postgres orders rules": null,
    "orders 2: exit code": "78",
    "orders 2: out/back.jsonl": null,
    "orders 1 again: exit code": "64",
    "orders 1 again: out/orders.parquet": null,
    "orders 1 again: out/rows.jsonl": null,
    "orders 1 again: sqlite orders types": null,
    "orders 1 again: sqlite orders": null,
    "orders 1 again: postgres orders types": null,
    "orders 1 again: postgres orders": null,
    "orders 2 again: exit code": "78",
    "orders 2 again: out/back.jsonl": null,
    "totals 1: exit code": "64",
    "totals 1: sqlite sales types": null,
    "totals 1: sqlite sales": null,
    "totals 1: postgres _conveyor_aggregates types": null,
    "totals 1: postgres _conveyor_aggregates": null,
    "totals 1: postgres _conveyor_aggregates rules": null,
    "totals 1: postgres _conveyor_ledger_sales types": null,
    "totals 1: postgres _conveyor_ledger_sales": null,
    "totals 1: postgres _conveyor_ledger_sales rules": null,
    "totals 1: postgres sales types": null,
    "totals 1: postgres sales": null,
    "totals 1: postgres sales rules": null,
    "totals 1 again: exit code": "64",
    "totals 1 again: dead letters": null,
    "totals 1 again: sqlite sales": null,
    "totals 1 again: postgres _conveyor_ledger_sales": null,
    "totals 1 again: postgres sales": null,
  },
}, {
  note: "are read as `copy` reads them",
  now: {
    "daily files 2: sqlite log types": "id INTEGER, stock REAL, shelf TEXT",
    "daily files 2: sqlite log":
      "1,5.0,NULL\n2,7.0,NULL\n2,7.5,'A'\n3,NULL,NULL",
    "daily files 2: postgres stock types":
      "id bigint, stock numeric, shelf text",
    "daily files 2: postgres stock": "(1,5,)\n(2,7.5,A)\n(3,,)",
    "daily files 3: sqlite log":
      "1,5.0,NULL\n1,5.0,NULL\n2,7.0,NULL\n2,7.0,NULL\n2,7.5,'A'\n2,7.5,'A'\n3,NULL,NULL\n3,NULL,NULL",
    "daily files 1 again: sqlite log types":
      "id INTEGER, stock REAL, shelf TEXT, weight REAL",
    "daily files 1 again: sqlite log":
      "1,5.0,NULL,NULL\n1,5.0,NULL,NULL\n1,NULL,'B',0.125\n2,7.0,NULL,NULL\n2,7.0,NULL,NULL\n2,7.5,'A',NULL\n2,7.5,'A',NULL\n3,NULL,NULL,NULL\n3,NULL,NULL,NULL",
    "daily files 1 again: postgres stock types":
      "id bigint, stock numeric, shelf text, weight numeric",
    "daily files 1 again: postgres stock": "(1,5,B,0.125)\n(2,7.5,A,)\n(3,,,)",
    "daily files 3 again: sqlite log":
      "1,5.0,NULL,NULL\n1,5.0,NULL,NULL\n1,5.0,NULL,NULL\n1,NULL,'B',0.125\n1,NULL,'B',0.125\n2,7.0,NULL,NULL\n2,7.0,NULL,NULL\n2,7.0,NULL,NULL\n2,7.5,'A',NULL\n2,7.5,'A',NULL\n2,7.5,'A',NULL\n3,NULL,NULL,NULL\n3,NULL,NULL,NULL\n3,NULL,NULL,NULL",
  },
}, {
  note: "A repeated header and a shifted row are unreadable",
  now: {
    "stray comma 1: exit code": "1",
    "stray comma 1: out/rows.jsonl": '{"id":"1","name":"Ann","city":"Rome"}\n',
    "stray comma 1 again: out/rows.jsonl":
      '{"id":"1","name":"Ann","city":"Rome"}\n{"id":"3","name":"Bo","city":"Graz","land":"AT"}\n',
    "stray comma 1: dead letters": "read INVALID_ARGUMENT 2,Lee, Bob,Oslo",
  },
}];
