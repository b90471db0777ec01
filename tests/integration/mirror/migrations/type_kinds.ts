/** Migrations of shared and composed types, and of what else decides which values a column takes. */
import type { Kinds } from "./scene.ts";

export const typeKinds: Kinds = {
  "composite type gets a field": {
    types: "create type $n_point as (x int)",
    column: ["point", "$n_point", "row(n)::$n_point"],
    steps: [
      "alter type $n_point add attribute y text",
      "update $t set point.y = 'a' $some",
    ],
  },
  "composite type loses a field": {
    types: "create type $n_money as (unit text, cents int, note text)",
    column: ["cost", "$n_money", "row('EUR', n, 'a')::$n_money"],
    steps: [
      "alter type $n_money drop attribute unit; update $t set cost.cents = 0 $some",
      "alter type $n_money rename attribute note to remark",
    ],
  },
  "replace enum of an array and a domain": {
    types:
      "create type $n_flag as enum ('a', 'b', 'c'); create domain $n_mark as $n_flag",
    column: ["flags", "$n_flag[]", "'{a,c}'"],
    setup: "alter table $t add mark $n_mark default 'c'",
    steps: [
      `alter type $n_flag rename to $n_flag_old; alter domain $n_mark rename to $n_mark_old;
        create type $n_flag as enum ('c', 'a'); create domain $n_mark as $n_flag;
        alter table $t alter mark drop default, alter flags type $n_flag[] using flags::text::$n_flag[],
          alter mark type $n_mark using mark::text::$n_mark;
        drop domain $n_mark_old; drop type $n_flag_old`,
    ],
  },
  "replace enum of two tables": {
    types: "create type $n_kind as enum ('a', 'b', 'c')",
    column: ["kind", "$n_kind", "'c'"],
    setup: `create table $n_kinds (kind $n_kind primary key, size int);
      insert into $n_kinds values ('a', 1), ('c', 2)`,
    steps: [
      `alter type $n_kind rename to $n_kind_old; create type $n_kind as enum ('d', 'c', 'a');
        alter table $t alter kind type $n_kind using kind::text::$n_kind;
        alter table $n_kinds alter kind type $n_kind using kind::text::$n_kind; drop type $n_kind_old`,
      "insert into $n_kinds values ('d', 3); update $t set kind = 'd' $some",
    ],
  },
  "swap the labels of an enum": {
    types: "create type $n_side as enum ('left', 'right')",
    column: ["side", "$n_side", "'left'"],
    steps: [
      `alter type $n_side rename value 'left' to 'tmp'; alter type $n_side rename value 'right' to 'left';
        alter type $n_side rename value 'tmp' to 'right'`,
    ],
  },
  "text with a check to enum": {
    column: [
      "phase",
      "text constraint $n_phase check (phase in ('a', 'b'))",
      "'a'",
    ],
    steps: [
      `create type $n_phases as enum ('a', 'b', 'c');
        alter table $t drop constraint $n_phase, alter phase type $n_phases using phase::$n_phases`,
      "update $t set phase = 'c' $some",
    ],
  },
  "change type and change it back": {
    column: ["pin", "integer", "n"],
    steps: [
      "alter table $t alter pin type text; update $t set pin = 'none' $some",
      "alter table $t alter pin type integer using length(pin)",
    ],
  },
  "drop index for long texts": {
    column: ["summary", "varchar(255)", "n"],
    setup: "create index $n_summary on $t (summary)",
    steps: [
      `drop index $n_summary; alter table $t alter summary type text;
        update $t set summary = (select string_agg(md5(n::text), '') from generate_series(1, 400) n) $some`,
    ],
  },
  "drop index of an expression": {
    column: ["meta", "jsonb", `'{"n": 1}'`],
    setup: "create index $n_meta on $t (((meta->>'n')::int))",
    steps: [`drop index $n_meta; update $t set meta = '{"n": "x"}' $some`],
  },
  "drop generated column": {
    column: ["divisor", "int", "n"],
    setup:
      "alter table $t add ratio int not null generated always as (100 / divisor) stored",
    steps: ["alter table $t drop ratio; update $t set divisor = 0 $some"],
  },
  "key stops ignoring case": {
    setup:
      `create collation $n_ci (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
      create table $n_names (name text collate $n_ci primary key, size int);
      insert into $n_names values ('a', 1), ('b', 2), ('c', 3)`,
    steps: [
      `alter table $n_names alter name type text collate "C";
        insert into $n_names select upper(name), 0 from $n_names`,
    ],
  },
  "drop column of a required domain": {
    types: "create domain $n_label as text not null",
    column: ["label", "$n_label", "'a'"],
    steps: ["alter table $t drop label"],
  },
};
