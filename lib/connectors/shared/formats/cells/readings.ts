// Pure
/**
 * Finds the rule of `types` that a person would write for each column of a sample, if the sample leaves
 * one. `types: auto` follows the result.
 */
import { quote } from "../../../../base/errors.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import {
  type DataType,
  isNumeric,
  isText,
} from "../../column_types/data_type.ts";
import { TypeSample } from "../../column_types/inference.ts";
import { withoutZeros } from "../../column_types/number_text.ts";
import { timeIn } from "../../column_types/time_text.ts";
import type { Spelling, WrittenRule } from "./given_types.ts";
import { numberSpelling, numberSpellingsOf } from "./number_spelling.ts";
import { isLikeDate, timeFormatsOf, timeReader } from "./time_format.ts";

/** Different cells that show whether a column can have numbers or times. Otherwise it is text. */
const readingTrialCells = 100;
/** Odd cells of a column that a warning offers as `nulls`. With more, it offers none. */
const strayNullsMax = 5;

export interface ColumnSample {
  readonly texts: ReadonlySet<string>;
  /** How many cells are numbers already, as in a sheet. */
  readonly numbers: number;
  readonly isSheet: boolean;
  /** What the user has said of the spelling. */
  readonly given: Spelling;
  readonly earlier: Earlier;
}

/** What the earlier inputs of a run, or its target, say about a column. */
export interface Earlier {
  /** "mixed" says only that a database has numbers somewhere in the column. */
  readonly type?: DataType | undefined;
  /** They decide if the column's own input leaves two readings. */
  readonly habits: ReadonlySet<Habit>;
  /** True if the target has numbers, and none with three digits after the point. */
  readonly lacksThousandths?: boolean;
  readonly keptBlank?: string | undefined;
}

export const nothingEarlier: Earlier = { habits: new Set() };

export interface Reading {
  /** It is "null" while the column has no value. */
  readonly type: DataType;
  /** Missing if the cells are written as programs write them. */
  readonly assumed?: WrittenRule | undefined;
  /** True if `assumed` says only that the text cells of a sheet are numbers. They lose no spelling. */
  readonly isPlain?: boolean;
  /** Missing if the values are the same with each habit. */
  readonly habit?: Habit | undefined;
  /** Why the column stays text, and the rules that the user can choose from. */
  readonly warning?: Warning;
  /** The same for a column that is probably meant as text. */
  readonly remark?: Warning;
  /** The few cells that are the cause of the warning. */
  readonly strays?: readonly string[];
  /** A word such as "n/a" that has stayed in JSON, because the column had no type yet. */
  readonly keptBlank?: string | undefined;
}

export interface Warning {
  readonly cause: string;
  readonly choices: readonly WrittenRule[];
  /** True if earlier cells of the column have become values, and may have lost their spelling. */
  readonly isLate?: boolean;
}

/** What the columns of a file share: the mark before a fraction, or the order of day and month. */
export type Habit = string;
/** Spreadsheets put semicolons between the fields if their numbers have a decimal comma. */
export const semicolons: Habit = ";";

export function habitOf({ format, decimal_comma }: Spelling): Habit {
  return format?.slice(0, "%d/%m".length) ?? (decimal_comma ? "," : ".");
}

/** These mean NULL, except among texts. */
export const nullWord =
  /^(n\.?[/ ]?a\.?|k\.a\.|nan|nat|<na>|\(?null\)?|none|nil|missing|0000-00-00|\\N|[-–—.]{1,3}|[?:…]|#(n\/a|div\/0!|value!|ref!|num!|null!|name\?))$/i;

/** True for a text that means NULL beside numbers, times or booleans. */
export function isBlank(text: string): boolean {
  const value = text.trim();
  return !value || nullWord.test(value);
}

/** As a number, `4.10` is `4.1`. */
export const mergingZeros = /\.\d*[1-9]0+$/;

/** `known` are the habits that the file has shown so far. The result has them too. */
export function readingsOf(
  columns: readonly ColumnSample[],
  known: Iterable<Habit>,
): { readings: Reading[]; habits: Set<Habit> } {
  const tried = columns.map(triedColumn), habits = new Set(known);
  for (const { best } of tried) {
    if (best.length === 1) habits.add(habitOf(best[0]!.rule));
  }
  return { readings: tried.map((each) => readingOf(each, habits)), habits };
}

/** The reading after one more cell, which is the only one of `sample`. It has a warning if the cell contradicts. */
export function laterReading(
  known: Reading,
  sample: ColumnSample,
  habits: ReadonlySet<Habit>,
  merges: boolean,
): Reading {
  const { type, assumed, habit } = known, [cell = ""] = sample.texts;
  const numbers = Number(isNumeric(type));
  const next = readingsOf([{ ...sample, numbers }], habit ? [habit] : habits)
    .readings[0]!;
  if (type.kind === "null") return next;
  const own = { type: nameOf(type), ...assumed };
  const withOwn = (rule: object = {}): WrittenRule => {
    const set = Object.entries(rule).filter(([, each]) => each !== undefined);
    return { ...own, ...Object.fromEntries(set) };
  };
  if (nullWord.test(cell.trim())) {
    return { ...known, assumed: { ...own, nulls: [cell] }, isPlain: false };
  }
  const agrees = (a?: string, b?: string): boolean => !a || !b || a === b;
  if (
    numbers && isNumeric(next.type) && agrees(habit, next.habit) &&
    agrees(assumed?.unit, next.assumed?.unit) && !merges
  ) {
    const rule = next.assumed ? withOwn(next.assumed) : assumed;
    const isPlain = [known, next].every(keepsSpelling);
    return { type, assumed: rule, habit: habit ?? next.habit, isPlain };
  }
  const isZoned = own.format && own.type !== "time" &&
    nameOf(next.type) === "timestamptz";
  const rules = merges
    ? [own]
    : isZoned
    ? [{ type: "timestamptz", utc: true }]
    : numbers && next.warning?.choices || [];
  const choices = rules.filter((rule) => rule.type !== "text").map(withOwn);
  return lateWarnedText(cell, "is unlike the first rows", [...choices, asText]);
}

/** False if a cell may have had another spelling than its value, as `NA` or `+5`. */
export function keepsSpelling({ assumed, isPlain = false }: Reading): boolean {
  return !assumed || isPlain;
}

/** Holds the reading of a whole sample against the type that its column has had before. */
export function likeEarlier(own: Reading, column: ColumnSample): Reading {
  const { type } = column.earlier, cells = [...column.texts];
  const value = cells.find((cell) => !isBlank(cell));
  if (!type || cells.length === 0) return own;
  if (isText(type)) {
    if (!own.assumed) return value === undefined ? text : own;
    const choices = [own.assumed, asText];
    return warnedText(value ?? cells[0]!, "follows rows with text", choices);
  }
  if (value !== undefined) {
    const isAlike = isNumeric(type)
      ? isNumeric(own.type)
      : own.type.kind === type.kind;
    if (isAlike || type.kind === "mixed") return own;
    if (own.warning) {
      return { ...own, warning: { ...own.warning, isLate: true } };
    }
    const choices = [...own.remark?.choices ?? [], asText];
    return lateWarnedText(value, "is unlike the earlier rows", choices);
  }
  const isOpen = own.warning || own.type.kind === "null";
  return isOpen ? { type, assumed: { type: nameOf(type), nulls: cells } } : own;
}

/** Returns a function that gives a cell the spelling of programs, or undefined if it lacks that of the rule. */
export function speller(
  rule: WrittenRule,
): (text: string) => string | undefined {
  if (rule.format) {
    const read = timeReader(rule.format, forms[rule.type]!);
    return (text) => [text, read(text) ?? ""].find(isTime);
  }
  const read = numberSpelling(rule);
  return (text) => number.exec((read ? read(text) : text) ?? "")?.[1];
}

function isTime(text: string): boolean {
  const { bytes, length } = cellOf(text);
  return !!timeIn(bytes, 1, length - 1);
}

const number =
  /^(?:\+(?!-))?(-?(?:(?:0|[1-9]\d*)(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d{1,6})?|-?(?:[iI]nf|Infinity))$/;
const forms: Record<string, "date" | "clock" | "local" | "instant"> = {
  date: "date",
  time: "clock",
  timestamp: "local",
  timestamptz: "instant",
};
export const text: Reading = { type: { kind: "string" } };
export const asText: WrittenRule = { type: "text" };

interface Trial {
  readonly rule: WrittenRule;
  /** The result of `speller` for each value. */
  readonly read: readonly (string | undefined)[];
  readonly strays: readonly string[];
}

interface TriedColumn extends ColumnSample {
  readonly values: readonly string[];
  readonly nulls: string[];
  /** The trials with the fewest strays. None if most values are neither numbers nor times. */
  readonly best: readonly Trial[];
}

function triedColumn(column: ColumnSample): TriedColumn {
  const values: string[] = [], nulls: string[] = [];
  for (const text of column.texts) {
    const value = text.trim();
    if (nullWord.test(value)) nulls.push(text);
    else if (value) values.push(value);
  }
  const trialsOf = (some: readonly string[]): Trial[] => {
    const rules = rulesFor(some, column.given);
    const trials = rules.map((rule) => {
      const read = some.map(speller(rule));
      return { rule, read, strays: some.filter((_, k) => !read[k]) };
    });
    const others = some.filter((value, k) =>
      !trials.some(({ read }) => read[k]) && !/^-?0\d+[.,]\d+$/.test(value)
    );
    return others.length > (some.length + column.numbers) / 2 ? [] : trials;
  };
  const isSettled = values.every(isTime) ||
    trialsOf(values.slice(0, readingTrialCells)).length === 0;
  const trials = isSettled || hasCodes(values) ? [] : trialsOf(values);
  const fewest = Math.min(...trials.map(({ strays }) => strays.length));
  const best = trials.filter(({ strays }) => strays.length === fewest);
  return { ...column, values, nulls, best };
}

function rulesFor(values: readonly string[], given: Spelling): WrittenRule[] {
  const formats = timeFormatsOf(values.slice(0, readingTrialCells));
  if (formats.length > 0) return formats;
  const hasComma = given.decimal_comma ??
    (given.thousands === "," ? false : undefined);
  return numberSpellingsOf(values)
    .filter((each) =>
      !!each.decimal_comma === (hasComma ?? !!each.decimal_comma)
    )
    .map((each) => ({ type: "decimal", ...each }));
}

/** `007`, `C536` and `+49` are codes, and so is their column. */
function hasCodes(values: readonly string[]): boolean {
  return values.some((value) => /^(0|\+|[A-Z]+-?)\d[\d ]*$/.test(value)) &&
    !values.some((value) => /^-\d|\d[.,/-]\d/.test(value));
}

function readingOf(column: TriedColumn, habits: ReadonlySet<Habit>): Reading {
  const { values, texts, numbers, best } = column;
  const nulls = column.nulls.length > 0 ? column.nulls : undefined;
  if (values.length === 0 && numbers === 0) {
    if (!nulls) return { type: { kind: "null" } };
    const choices = [{ type: "auto", nulls }, asText];
    return warnedText(nulls[0]!, "can be a text or NULL", choices);
  }
  const trial = best.length > 0 ? chosen(column, habits) : undefined;
  if (!trial && best.length > 0) return twoReadings(column);
  const found = trial && warningOf(trial, column);
  if (found) return found;
  const read = trial?.read as string[] ?? values;
  const type = typeOfAll(numbers > 0 ? ["0", ...read] : read);
  if (isText(type)) {
    if (trial?.rule.format) return besideOffsets(column, trial);
    return values.every(isLikeDate)
      ? warnedText(values[0]!, "looks like a date, but is in no known form", [
        asText,
      ])
      : text;
  }
  const isPlain = !nulls &&
    read.every((value, k) => value === values[k]) &&
    [...texts].every((text) => text === text.trim());
  const name = numbers > 0 ? "decimal" : nameOf(type);
  const rule = { ...trial?.rule, type: name, nulls };
  const habit = trial && isDisputed(column) ? habitOf(rule) : undefined;
  if (!isPlain) return { type, habit, assumed: rule };
  return column.isSheet && values[0] && isNumeric(type)
    ? { type, habit, assumed: rule, isPlain }
    : { type, habit };
}

/** Another program has added times in ISO 8601. A date is then midnight in UTC, but a time of day needs its zone. */
function besideOffsets(column: TriedColumn, trial: Trial): Reading {
  const { values, nulls } = column;
  const rule = { ...ruleOf(trial, nulls), type: "timestamptz", utc: true };
  const read = /^time(stamptz)?$/.test(trial.rule.type)
    ? []
    : values.map(speller(rule));
  const type = typeOfAll(read.map((value) => value ?? "?"));
  const [iso = values[0]!] = values.filter(isTime);
  if (type.kind !== "time") {
    return warnedText(iso, "is unlike the other cells", [asText]);
  }
  return trial.rule.type === "date"
    ? { type, assumed: rule, habit: habitOf(rule) }
    : warnedText(iso, "has an offset, and other cells have none", [
      rule,
      asText,
    ]);
}

/** False if the values do not depend on a habit, as for whole numbers. */
function isDisputed({ best: [a, b] }: TriedColumn): boolean {
  return !b || !!a!.rule.format || a!.read.some((v, k) => v !== b.read[k]);
}

/** Undefined if two readings remain. */
function chosen(
  column: TriedColumn,
  habits: ReadonlySet<Habit>,
): Trial | undefined {
  const { best, values, numbers } = column, first = best[0]!;
  if (best.length === 1 || !isDisputed(column)) return first;
  const { earlier } = column;
  const usual = [habits, earlier.habits]
    .map((some) => best.filter(({ rule }) => some.has(habitOf(rule))))
    .find(({ length }) => length > 0) ?? [];
  const isPlain = first.read.every((value, k) => value === values[k]);
  if (usual.length > 0) {
    const isRisky = usual[0]!.rule.thousands === "," && habits.has(semicolons);
    return usual.length === 1 && !isRisky ? usual[0] : undefined;
  }
  if (earlier.lacksThousandths) return undefined;
  // A program that writes `12.500` for 12.5 would write `980.000`.
  const isUneven = values.some((value) => /\.\d\d0$/.test(value)) &&
    (numbers > 0 || values.some((value) => /^-?[1-9]\d*$/.test(value)));
  return isPlain && !isUneven && !habits.has(semicolons) ? first : undefined;
}

function twoReadings({ best, values, nulls }: TriedColumn): Reading {
  const [a, b] = best.map(({ read }) => read);
  const value = values.find((_, k) => a![k] !== b![k]) ?? values[0]!;
  const choices = best.map((trial) => ruleOf(trial, nulls));
  return warnedText(value, "has two readings", choices);
}

/** What speaks against the only reading. */
function warningOf(
  trial: Trial,
  { values, nulls }: TriedColumn,
): Reading | undefined {
  const { rule: { format, unit, accounting, thousands }, read, strays } = trial;
  const against = (value: string, cause: string): Reading =>
    warnedText(value, cause, [ruleOf(trial, nulls), asText]);
  const first = values[0]!;
  if (strays[0]) {
    return { ...against(strays[0], "is unlike the other cells"), strays };
  }
  if (format?.includes("%y")) return against(first, "has no century");
  if (format) return undefined;
  if (unit && !/\p{Sc}/u.test(unit)) return against(first, "has a unit");
  const signed = accounting && values.every((v) => /^\(?\d+[)-]?$/.test(v)) &&
    values.find((value) => /[)-]/.test(value));
  if (signed) return against(signed, "need not be negative");
  const isLikeId = (value: string): boolean =>
    value.length === first.length && /^\d+([. ]\d{3}){2,}$/.test(value);
  if (thousands && values.every(isLikeId)) {
    return against(first, "can be a code");
  }
  const padded = read.filter((value) => mergingZeros.test(value!));
  const all = new Set(padded.length > 0 ? read : []);
  const twin = padded.find((value) => {
    const short = withoutZeros(value!);
    return short !== value && all.has(short);
  });
  return twin
    ? against(twin, `and "${withoutZeros(twin)}" would be the same number`)
    : undefined;
}

/** The rule reads a few strays with words as NULL. */
function ruleOf({ rule, strays }: Trial, known: string[]): WrittenRule {
  const words = strays.filter((value) => /\p{L}|^\P{N}+$/u.test(value));
  const nulls = [...known, ...words.length > strayNullsMax ? [] : words];
  return { ...rule, nulls: nulls.length > 0 ? nulls : undefined };
}

export function warnedText(
  value: string,
  cause: string,
  choices: WrittenRule[],
): Reading {
  return { ...text, warning: { cause: `${quote(value)} ${cause}`, choices } };
}

export function lateWarnedText(
  ...given: Parameters<typeof warnedText>
): Reading {
  return {
    ...text,
    warning: { ...warnedText(...given).warning!, isLate: true },
  };
}

const cell = new ByteWriter();

/** The result is valid until the next call. */
export function cellOf(text: string): ByteWriter {
  cell.length = 0;
  return cell.text(JSON.stringify(text));
}

function typeOfAll(values: readonly string[]): DataType {
  const sample = new TypeSample();
  for (const [k, value] of values.entries()) {
    const { bytes, length } = cellOf(value);
    sample.add(bytes, 0, length, true);
    if (k === readingTrialCells && isText(sample.type)) break;
  }
  const { type } = sample;
  return type.kind === "number" && type.isInteger ? { kind: "long" } : type;
}

export function nameOf(type: DataType): string {
  if (type.kind === "long") return "integer";
  if (isNumeric(type) || type.kind === "mixed") return "decimal";
  const form = type.kind === "time" && type.form;
  return Object.keys(forms).find((name) => forms[name] === form) ?? type.kind;
}
