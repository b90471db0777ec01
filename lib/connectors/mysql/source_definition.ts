/** Defines the source of changes. */
import { wordsBy } from "../../sdk/cursors/words.ts";
import { driverAt, type Spec } from "../shared/contract/definition.ts";
import { hasParts, matcherOf } from "../shared/placeholders/table_patterns.ts";
import {
  choice,
  group,
  list,
  optional,
  required,
  text,
  type ValueOf,
} from "../shared/contract/option.ts";
import { loopBy } from "../shared/contract/data_location.ts";
import { copyConflict, copyFields } from "./backfill/options.ts";
import { placeOf, serverFacts, serverFields } from "./server_options.ts";

const patterns = list(
  text(
    'must be a table, or a pattern such as "shop.*"',
    (name) => hasParts(name, 1, 2, "exact"),
  ),
);

const sourceOptions = group({
  ...serverFields,
  tables: required(
    patterns,
    "The tables whose changes are read. `*` stands for any text. A name without a database is in that of the URL.",
  ),
  exclude: optional(
    patterns,
    "Tables to leave out of `tables` or `snapshot`.",
  ),
  cascades: optional(
    choice("copy", "ignore"),
    "What to do with tables that a [foreign key changes](#cascades). `copy` needs `existing_rows`.",
    { unset: "by the target" },
  ),
  ...copyFields,
}, copyConflict);

export type SourceOptions = ValueOf<typeof sourceOptions>;

export const mysqlSource: Spec<SourceOptions> = {
  options: sourceOptions,
  onGap: "continue",
  load: driverAt(new URL("./changes/source.ts", import.meta.url)),
  facts: (options) => ({
    ...serverFacts(options),
    reads: {
      servers: [placeOf(options.url)],
      loopWith: ({ name }) =>
        matcherOf(options.tables, "exact")(...name.split(".")) &&
        !matcherOf(options.exclude, "exact")(...name.split(".")) &&
        loopBy("table", name, false),
    },
    input: {
      servers: [placeOf(options.url)],
      kind: "table",
      names: options.tables,
      excluded: options.exclude,
      isLog: true,
      startsAtEnd: !options.existing_rows,
    },
    gives: "data",
    readsDatabase: "changes",
    feedsMirror: options.existing_rows,
    startsAtFirstRead: true,
    readsPart: "reads changes, and not all rows",
    cannotGoBack: options.existing_rows
      ? undefined
      : "a source of changes reads its binlog only forwards",
  }),
  words: wordsBy([
    /(?:^|\n)mysql:\{"done":"([^"]*)".*$/,
    (gtids) =>
      gtids ? `after the GTIDs ${gtids}` : "at the start of the binlog",
  ]),
};
