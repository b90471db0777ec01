/** Tells the user what `types: auto` has assumed, and which columns need a rule. A stage says each thing once. */
import { quote } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import {
  type ColumnRule,
  type GivenTypes,
  otherColumns,
  type WrittenRule,
} from "../../formats/cells/given_types.ts";
import type { Habit, Reading } from "../../formats/cells/readings.ts";
import { typedColumnsMax, unaskedSampleBytes } from "../../formats/limits.ts";

type Place = { readonly [name: string]: string };
type Readings = ReadonlyMap<string, Reading>;

const auto: ColumnRule = { type: undefined, written: { type: "auto" } };
const unwatched: ColumnRule = { type: { kind: "string" } };
const logs = new WeakMap<Log, ReadingLog>();

export class ReadingLog {
  /** How many more bytes of rows the stage looks at for columns without `auto`. */
  unaskedBytes: number;
  /** `auto` for each column that has no rule or a plain `infer`. */
  readonly unaskedTypes = new Map([[otherColumns, auto]]);
  readonly #log: Log;
  readonly #types: GivenTypes;
  readonly #said = new Set<string>();
  /** For each column, the habit of the first input that had one. */
  readonly #habits = new Map<string, Habit>();

  private constructor(log: Log, types: GivenTypes = new Map()) {
    this.#log = log;
    this.#types = types;
    for (const [name, { written, ...rule }] of types) {
      const isPlain = written?.type === "infer" &&
        !Object.values(rule).some(Boolean);
      this.unaskedTypes.set(name, isPlain ? auto : unwatched);
    }
    const hasAuto = this.unaskedTypes.values().some((rule) => rule === auto);
    this.unaskedBytes = hasAuto ? unaskedSampleBytes : 0;
  }

  /** All inputs of a stage share one. */
  static of(log: Log, types: GivenTypes | undefined): ReadingLog {
    if (!logs.has(log)) logs.set(log, new ReadingLog(log, types));
    return logs.get(log)!;
  }

  /** For columns that follow their readings. */
  followed(readings: Readings, place: Place): void {
    const assumed = this.#assumed(readings);
    if (assumed) this.#log.info(`Assumed that ${assumed}`, place);
    this.#warnOfDoubts(readings, "stays text", place);
    for (const [name, { habit }] of readings) {
      if (!habit || this.#habits.size >= typedColumnsMax) continue;
      const first = this.#habits.get(name) ?? habit;
      this.#habits.set(name, first);
      if (habit === first || !this.#isNew(name, "habit")) continue;
      const both = `${quote(habit)}, but with ${
        quote(first)
      } in an earlier input`;
      const advice = 'If that is wrong, give it a rule in "types"';
      this.#log.warn(
        `${subject([name])} is read with ${both}. ${advice}`,
        place,
      );
    }
  }

  /** For columns without `auto`. What it would assume is a warning too. */
  unasked(readings: Readings, place: Place): void {
    const assumed = this.#assumed(readings);
    const text = `Numbers or dates are misread: it seems that ${assumed}`;
    if (assumed) this.#log.warn(`${text}. Set ${this.#line([])}`, place);
    this.#warnOfDoubts(readings, "has no clear type", place);
  }

  /** Empty if nothing is new. */
  #assumed(readings: Readings): string {
    const ruleOf = (name: string) => readings.get(name)!.assumed;
    const all = readings.keys()
      .filter((name) => ruleOf(name) && this.#isNew(name, ruleOf(name)));
    return Array.from(
      Map.groupBy(all, (name) => wordsOf(ruleOf(name)!)),
      ([words, names]) => `${subject(names, "column")} has ${words}`,
    ).join("; ");
  }

  /** Columns with the same choices share a warning. */
  #warnOfDoubts(readings: Readings, state: string, place: Place): void {
    const doubtOf = (name: string) => readings.get(name)!.doubt;
    const all = readings.keys().filter((it) => doubtOf(it) && this.#isNew(it));
    const groups = Map.groupBy(all, (name) => yamlOf(doubtOf(name)!.choices));
    for (const names of groups.values()) {
      const { cause, choices } = doubtOf(names[0]!)!;
      const set = choices.map((rule) => this.#line(names, rule)).join(" or ");
      this.#log.warn(`${subject(names)} ${state}: ${cause}. Set ${set}`, place);
    }
  }

  /** The whole option, so that it can replace the present one. */
  #line(names: readonly string[], rule?: object): string {
    const all = new Map<string, unknown>([[otherColumns, auto.written]]);
    for (const [name, { written }] of this.#types) {
      const type = written?.type.replace("infer", "auto");
      all.set(name, { ...written, type });
    }
    for (const name of names) all.set(name, rule);
    const line = `types: ${yamlOf(Object.fromEntries(all))}`;
    return line.replace('{ "*": auto }', "auto");
  }

  #isNew(...topic: unknown[]): boolean {
    if (this.#said.size > 4 * typedColumnsMax) this.#said.clear();
    return this.#said.size < this.#said.add(JSON.stringify(topic)).size;
  }
}

function subject([first, ...others]: string[], noun = "Column"): string {
  const like = others.map(quote).join(", ");
  return `${noun} ${quote(first)}${like && `, like ${like},`}`;
}

function wordsOf(rule: WrittenRule): string {
  return [
    rule.format && `the format ${quote(rule.format)}`,
    rule.decimal_comma && "a decimal comma",
    rule.thousands && `${quote(rule.thousands)} between thousands`,
    rule.unit && `the unit ${quote(rule.unit)}`,
    rule.accounting && "negative numbers such as (5) or 5-",
    rule.nulls && `${rule.nulls.map(quote).join(" or ")} for NULL`,
  ].filter(Boolean).join(" and ") || `the type ${rule.type}`;
}

/** On one line. A rule with only a type is that type. */
function yamlOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(yamlOf).join(", ")}]`;
  if (typeof value !== "object") {
    const isWord = /^(?!(true|false|null)$)[a-z_]\w*$/i.test(`${value}`);
    return isWord ? `${value}` : JSON.stringify(value);
  }
  const fields = Object.entries(value!).filter(([, it]) => it !== undefined)
    .map(([name, each]) => `${yamlOf(name)}: ${yamlOf(each)}`);
  return `{ ${fields.join(", ")} }`.replace(/: \{ type: (\w+) \}/g, ": $1");
}
