/**
 * Names the columns whose types the target does not keep. For a file, `copy` reads the start of its own output for that:
 *
 *   declared             read back   for Parquet   for CSV or JSON
 *   zip text             bigint      a note        a note, because a reader would change the values
 *   total numeric(9,2)   text        a note        nothing, because everybody knows that they lack this type
 *   n smallint           bigint      nothing, because each query gives the same answer
 */
import { quote } from "../../../base/errors.ts";
import { advised, ofSource } from "../../../base/problem.ts";
import {
  type DataType,
  isNumeric,
  typeAt,
} from "../../../connectors/shared/column_types/data_type.ts";
import {
  nameOfType,
  typeNamed,
} from "../../../connectors/shared/column_types/postgres_types.ts";
import type { TargetKind } from "./copy_pipeline.ts";

type Columns = readonly { readonly column: string; readonly type: string }[];

/**
 * The columns of a file have the names of PostgreSQL's types. A `numeric` without a precision is exact only if the
 * source is a database, because each fraction of JSON has that type too.
 */
export function typeNotes(
  declared: DataType,
  found: Columns,
  target: TargetKind,
  isFromDatabase = false,
): string[] {
  if (target === "text") return misreadTexts(declared, found);
  const isFile = target !== "database";
  const namesOf = (became: RegExp, fits: (was: DataType) => boolean) =>
    found.filter(({ column, type }) =>
      became.test(type) && fits(typeAt(declared, [column]))
    )
      .map(({ column }) => quote(column)).join(", ");
  const textsOf = namesOf.bind(null, /text/i);
  const doubles = namesOf(
    /^(real|double)/i,
    (was) =>
      was.kind === "bigDecimal" ? isFromDatabase : !isFile && isExact(was),
  );
  const others = textsOf((was) =>
    sortsAsText(was) || !isFile && was.kind === "json"
  );
  const zoneless = namesOf(
    /^datetime/i,
    (was) => was.kind === "time" && was.form === "instant",
  );
  const flags = namesOf(/^tinyint/i, (was) => was.kind === "boolean");
  const times = !isFile &&
    textsOf((was) => was.kind === "time" && /^(local|instant)$/.test(was.form));
  return [
    zoneless &&
    `The times of ${zoneless} are in UTC, and no longer have a zone`,
    flags && `The booleans of ${flags} have become the numbers 0 and 1`,
    others &&
    `The values of ${others} have become texts, which sort and compare in another way`,
    times &&
    `The times of ${times} are texts such as "2026-01-31T13:45:00", so a comparison needs the T`,
    doubles &&
    `The decimals of ${doubles} have become doubles, so round their sums`,
    isFile && fileNote(declared, found),
  ].filter((note) => !!note) as string[];
}

function fileNote(declared: DataType, found: Columns): string | undefined {
  const names = found.filter(({ column, type }) => {
    const was = typeAt(declared, [column]);
    return !isKept(was, type) && !(sortsAsText(was) && type === "text");
  }).map(({ column }) => quote(column)).join(", ");
  return names && `The file does not keep the types of ${names}`;
}

function misreadTexts(declared: DataType, found: Columns): string[] {
  const rules = found.filter(({ column, type }) =>
    typeAt(declared, [column]).kind === "string" &&
    (type === "boolean" || isNumeric(typeNamed(type)))
  ).map(({ column }) => [column, "text"]);
  if (rules.length === 0) return [];
  const advice = ofSource(
    "To read them back, use",
    "types",
    Object.fromEntries(rules),
  );
  return [
    advised("Some texts in the file look like numbers or booleans", [advice]),
  ];
}

function isKept(was: DataType, found: string): boolean {
  if (
    was.kind === "null" || was.kind === "mixed" || nameOfType(was) === found
  ) return true;
  // SQLite has its dates as texts, and they sort and compare alike.
  if (was.kind === "string" && found === "date") return true;
  // A reader can take a fraction for a double.
  return isNumeric(was) && isNumeric(typeNamed(found)) && !isExact(was);
}

/** The source of a padded `character` names it itself. */
function sortsAsText(type: DataType): boolean {
  return type.kind === "other"
    ? type.name !== "character"
    : type.kind === "time" && type.form === "clock";
}

function isExact(type: DataType): boolean {
  return type.kind === "decimal" && type.scale > 0;
}
