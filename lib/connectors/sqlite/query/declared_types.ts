/**
 * Finds the types of a table's columns. SQLite does not enforce a declared type, so the values must prove it.
 *
 *   NUMERIC(10,2) with 0.99 and 12     numeric(10,2)
 *   NUMERIC(10,2) with 0.999           numeric, and the run names the column
 *   NUMERIC(10,2) with 'n/a'           no type: the values decide, and the run names the column
 *   no type, with 8080 and 'none'      no type in SQLite, and else the values decide
 *   DATETIME with '2026-01-31 13:45'   timestamp without time zone
 */
import {
  decimalType,
  type TimeType,
} from "../../shared/column_types/data_type.ts";
import {
  nameOfType,
  sizedTextName,
} from "../../shared/column_types/postgres_types.ts";
import type { DefinedColumn } from "../../shared/contract/table_definition.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Database } from "../database.ts";
import { affinityOf, type ColumnInfo } from "../table.ts";

/** A type, and the condition for each of its values `v`. */
type Candidate = readonly [type: string, fits: string];

/** For a column without a type, the broken conditions show the classes of its values. */
const classTests: readonly Candidate[] = [
  ["", "typeof(v) <> 'text'"],
  ["", "typeof(v) not in ('integer', 'real')"],
  ["", "typeof(v) <> 'blob'"],
];
const textsAndNumbers = 0b011;

/** It reads the table once. Each value has a bit for each condition that it breaks. */
export function typesOf(
  database: Database,
  table: string,
  columns: readonly (ColumnInfo & { readonly collation: string | undefined })[],
): readonly Pick<DefinedColumn, "shown" | "own" | "type" | "isLoose">[] {
  const candidates = columns.map(({ type, collation }) =>
    /^(?!any$)\w[\w ]*(\([\d, ]+\))?$/i.test(type)
      ? [
        [type + (collation ? ` COLLATE ${collation}` : ""), isKept(type)],
        ...candidatesFor(type, collation),
      ]
      : classTests
  );
  const faults = columns.map(({ name }, n) => {
    const bits = candidates[n]!.map(([, fits], k) =>
      ` + iif(${fits}, 0, ${1 << k})`
    );
    // With the sign, SQLite does not convert the other side of a comparison.
    return `iif(v is null, 0, 0${bits.join("")}) as c${n}`.replace(
      /\bv\b/g,
      () => `+${identifier(name)}`,
    );
  });
  const [found] = database.all<Record<string, string | null>>(
    `select ${columns.map((_, n) => `group_concat(distinct c${n}) as c${n}`)}
    from (select distinct ${faults} from main.${identifier(table)})`,
  );
  return columns.map(({ type: shown, collation }, n) => {
    const broken = (found![`c${n}`] ?? "").split(",").reduce(
      (all, it) => all | +it,
      0,
    );
    if (candidates[n] === classTests) {
      // With an empty `own`, the values would decide, and all would become text.
      const own = broken === textsAndNumbers
        ? `COLLATE ${collation ?? "BINARY"}`
        : undefined;
      return { shown, own, type: undefined, isLoose: false };
    }
    const [own, ...types] = candidates[n]!.map(([type], k) =>
      broken & 1 << k ? undefined : type
    );
    const type = types.find(Boolean);
    // A time may have a zone.
    const isLoose = types.length > 0
      ? !types[0] && !type?.startsWith("timestamp")
      : broken > 0;
    return {
      shown: isLoose ? `${shown} with other values` : shown,
      own,
      type,
      isLoose,
    };
  });
}

/** True for the values that a record brings back unchanged into a column of this type. */
function isKept(declared: string): string {
  const affinity = affinityOf(declared);
  return affinity === "blob" || affinity === "text"
    ? `typeof(v) = '${affinity}'`
    : "typeof(v) <> 'blob' and v not in (9e999, -9e999)";
}

const uuidForm = [8, 4, 4, 4, 12].map((n) => "[0-9a-f]".repeat(n)).join("-");
const isText = "typeof(v) = 'text'";
const isNumber =
  "typeof(v) in ('integer', 'real') and v not in (9e999, -9e999)";
const isDay =
  `${isText} and v >= '0001' and date(substr(v, 1, 10), '+0 days') = substr(v, 1, 10)`;
const isMoment =
  `${isDay} and julianday(v) and substr(v, 12, 2) < '24' and v not glob '*.${
    "[0-9]".repeat(7)
  }*'`;
const hasZone = "substr(v, 12) glob '*[Zz+-]*'";

/** The nearest type is first. A type that is unknown here has none. */
function candidatesFor(
  declared: string,
  collation: string | undefined,
): readonly Candidate[] {
  const [size, scale = 0] = declared.match(/(?<=[(, ])\d+/g)?.map(Number) ?? [];
  const affinity = affinityOf(declared);
  if (/^bool/i.test(declared)) return [["boolean", "v in (0, 1)"]];
  if (/^(datetime|timestamp)/i.test(declared)) {
    return [
      [timeName("local"), `not ${hasZone} and ${isMoment}`],
      [timeName("instant"), `${hasZone} and ${isMoment}`],
    ];
  }
  if (/^jsonb?$/i.test(declared)) {
    return [
      ["jsonb", `${isText} and json_valid(v) and not instr(v, '\\u0000')`],
      ["text", isText],
    ];
  }
  if (/^uuid$/i.test(declared)) return [["uuid", `v glob '${uuidForm}'`]];
  if (/^date$/i.test(declared)) {
    return [["date", `${isDay} and length(v) = 10`]];
  }
  if (/^time$/i.test(declared)) {
    return [[
      timeName("clock"),
      `${isText} and v < '24' and time(v) = v`,
    ]];
  }
  if (/^(numeric|decimal)/i.test(declared)) {
    const fits = `${isNumber} and abs(v + 0.0) < 1e${
      size! - scale
    } and (typeof(v) = 'integer' or round(v, ${scale}) = v)`;
    const sized = size && size <= 1000 && scale <= size;
    return [
      ...sized ? [[nameOfType(decimalType(size, scale)), fits] as const] : [],
      [
        "numeric",
        isNumber,
      ],
    ];
  }
  if (affinity === "text") {
    const sized = size && size <= 10_000_000;
    return [
      ...sized
        ? [
          [
            sizedTextName(size, collation === "RTRIM"),
            `${isText} and length(v) <= ${size}`,
          ] as const,
        ]
        : [],
      ["text", isText],
    ];
  }
  const type = {
    integer: "bigint",
    real: nameOfType({ kind: "double" }),
    blob: "bytea",
    numeric: "",
  }[affinity];
  return type ? [[type, `typeof(v) = '${affinity}'`]] : [];
}

function timeName(form: TimeType["form"]): string {
  return nameOfType({ kind: "time", form, digits: 6 });
}
