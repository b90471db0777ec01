/** The results that differ from those of a release on purpose, each with its note in docs/reference/changes.md. */
import {
  fifthRelease,
  fourthRelease,
} from "../../fixtures/releases/released_source.ts";
import type { Allowance } from "./differences.ts";

export const allowed: readonly Allowance[] = [{
  release: fifthRelease,
  note: "Under `replace`, a column [keeps its type]",
  now: {
    "prices 2: postgres prices types": null,
    "prices 2: sqlite prices types": null,
    "prices 2: sqlite prices": "'bolt',9.0\n'nut',3.0",
  },
}, {
  release: fifthRelease,
  note: "A zip's `license.txt` is read",
  now: { "register 1: out/rows.jsonl": '{"no":"17","holder":"Ann Lee"}\n' },
}, {
  release: fourthRelease,
  note: "CSV output keeps the digits",
  now: {
    "digits 1: out/n.csv": "n,cost.net,all\n1.50,2.50,[1.10]\n1e400,1e3,[]\n",
  },
}, {
  release: fourthRelease,
  note: "CSV output has no `'` before a signed amount",
  now: {
    "refunds 1: out/refunds.csv": "amount\n-$5.50\n-5\n'=1+1\n'+49 30 1234\n",
  },
}, {
  release: fourthRelease,
  note: "A stray comma can shift such a row",
  now: {
    "stray comma 1: exit code": "0",
    "stray comma 1: dead letters": null,
    "stray comma 1: out/rows.jsonl":
      '{"id":"1","name":"Ann","city":"Rome"}\n{"id":"2","name":"Lee","city":" Bob","column_4":"Oslo"}\n',
  },
}, {
  release: fourthRelease,
  note: "years below a merged name are a part of the header",
  now: {
    "merged years 1: out/rows.jsonl":
      '{"Region":"North","Sales 2024":10,"Sales 2025":20}\n',
  },
}];
