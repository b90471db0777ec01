/** The option `types` of the sources that read files, objects and requests. */
import type { Log } from "../../../base/log.ts";
import {
  type ColumnRule,
  givenType,
  type GivenTypes,
  otherColumns,
  typeNames,
} from "../formats/cells/given_types.ts";
import type { RowTyping } from "../formats/cells/row_typing.ts";
import { formatRule } from "../formats/cells/time_format.ts";
import {
  checked,
  flag,
  group,
  list,
  mapping,
  type Option,
  optional,
  parsed,
  text,
  withShorthand,
} from "../contract/option.ts";

const typeName = parsed(
  `must be one of ${typeNames.join(", ")}`,
  (name) =>
    typeof name === "string" && (typeNames.includes(name) || givenType(name))
      ? name
      : undefined,
);

const nullText = parsed(
  "must be a text or a number",
  (value) => /string|number/.test(typeof value) ? `${value}` : undefined,
  { kind: "scalar" },
);

const column = group({
  type: optional(typeName, "The type of the column.", {
    default: "infer",
  }),
  format: optional(
    text(),
    "The form of a date or a time, such as `%d.%m.%Y`.",
    { unset: "ISO 8601" },
  ),
  utc: optional(
    flag,
    "The `format` of a `timestamptz` has no `%z`, and means UTC.",
    {
      unset: "`false`",
    },
  ),
  decimal_comma: optional(flag, "Numbers look like `1,5`.", {
    unset: "`false`",
  }),
  thousands: optional(
    parsed(
      "must be a comma, a point, a space or an apostrophe",
      (value) => [",", ".", " ", "'"].find((each) => each === value),
    ),
    "The comma, point, space or apostrophe between groups of three digits.",
  ),
  unit: optional(text(), "The sign or word beside each number, such as `%`."),
  accounting: optional(flag, "`(5)`, `5-` and `−5` are negative.", {
    unset: "`false`",
  }),
  nulls: optional(list(nullText), "The texts that mean NULL, such as `[NA]`."),
  keep_empty: optional(
    flag,
    "In a column of text, an empty cell without quotes is the empty text.",
    { unset: "`false`" },
  ),
});

export const columnFields = column.type.fields;

const columns = mapping(withShorthand(column, (type) => ({ type })));

/** A named column has the spelling of numbers and of NULL that `"*"` has, unless it has its own. */
const rules: Option<GivenTypes> = {
  type: columns.type,
  read(value, path, faults) {
    const given = columns.read(value, path, faults);
    const others = given.get(otherColumns);
    return new Map(Array.from(given, ([name, own]) => [name, {
      type: givenType(own?.type),
      format: own?.format,
      utc: own?.utc,
      decimal_comma: own?.decimal_comma ?? others?.decimal_comma,
      thousands: own?.thousands ?? others?.thousands,
      unit: own?.unit ?? others?.unit,
      accounting: own?.accounting ?? others?.accounting,
      written: own,
      nulls: own?.nulls ?? others?.nulls,
      keep_empty: own?.keep_empty ?? others?.keep_empty,
    }]));
  },
};

export const typesOption: Option<GivenTypes> = withShorthand(
  checked(rules, (types, path, faults) => {
    for (const [name, rule] of types) {
      const [field, broken] = conflictOf(rule) ?? [];
      if (!field) continue;
      const place = `${path}[${JSON.stringify(name)}].${field}`;
      faults.add(place, broken!, rule[field]);
    }
  }),
  (type) => ({ [otherColumns]: type }),
);

export const keepValuesField = optional(
  flag,
  "`types: auto` leaves the values of JSON and of a database as they are. `copy` sets it for a target that [holds any value](types.md#json-and-databases).",
  { unset: "`false`" },
);

/** For the sources that read files and objects. */
export const autoFields = {
  target_types: optional(
    mapping(
      parsed(
        "must be a type such as decimal(10,2)",
        (name) => givenType(`${name}`),
      ),
    ),
    "The types that the [target has already](types.md#one-decision-for-a-run), by the name of the column, or as `TABLE.COLUMN` in a set of tables. `copy --append` sets them.",
  ),
  keep_values: keepValuesField,
  flatten: optional(
    flag,
    '`{"user":{"id":7}}` in JSON becomes `{"user__id":7}` before `types` applies. A row stays nested if two fields would get one name.',
    { unset: "`false`" },
  ),
};

export function warnOfMissingColumns(
  typing: RowTyping,
  log: Log,
  place: { readonly [name: string]: string },
): void {
  for (const column of typing.missing) {
    log.warn(`Input lacks a column that "types" names: ${column}`, place);
  }
}

function conflictOf(
  { type, format, utc, decimal_comma: hasComma, thousands }: ColumnRule,
): ["format" | "thousands", string] | undefined {
  if (thousands === (hasComma ? "," : ".")) {
    return ["thousands", 'must differ from the point; see "decimal_comma"'];
  }
  if (format === undefined) return undefined;
  const rule = type?.kind === "time"
    ? formatRule(utc ? `${format}%z` : format, type.form)
    : "needs the type date, time, timestamp or timestamptz";
  return rule ? ["format", rule] : undefined;
}
