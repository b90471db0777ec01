/** Tells the user what `types: auto` has assumed, and which columns need a rule. A stage says each thing once. */
import { quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { type Advice, guess, ofSource } from "../../../base/problem.ts";
import { yamlOf } from "../../../base/option_words.ts";
import {
  type GivenTypes,
  otherColumns,
  type WrittenRule,
} from "../formats/cells/given_types.ts";
import type { Habit, Reading } from "../formats/cells/readings.ts";
import { typedColumnsMax } from "../formats/limits.ts";

/** Columns that a message about their reading names. It counts the others. */
const namedColumnsMax = 12;

type Place = { readonly [name: string]: string };
type Readings = ReadonlyMap<string, Reading>;

const logs = new WeakMap<Log, ReadingLog>();

export class ReadingLog {
  readonly #log: Log;
  readonly #types: GivenTypes;
  readonly #said = new Set<string>();
  /** For each column, the habit of the first input that had one. */
  readonly #habits = new Map<string, Habit>();

  constructor(log: Log, types: GivenTypes = new Map()) {
    this.#log = log;
    this.#types = types;
  }

  /** All inputs of a stage share one. */
  static of(log: Log, types: GivenTypes | undefined): ReadingLog {
    if (!logs.has(log)) logs.set(log, new ReadingLog(log, types));
    return logs.get(log)!;
  }

  followed(readings: Readings, place: Place): void {
    const open = readings.entries().filter(([, each]) => !isEvident(each));
    const assumed = this.#assumed(new Map(open));
    if (assumed) this.#log.info(`Assumed that ${assumed}`, place);
    this.#noteRemarks(readings, place);
    this.#logWarnings(readings, place);
    for (const [name, { habit }] of readings) {
      if (!habit || this.#habits.size >= typedColumnsMax) continue;
      const first = this.#habits.get(name) ?? habit;
      this.#habits.set(name, first);
      if (habit === first || !this.#isNew(name, "habit")) continue;
      const both = `${quote(habit)}, but with ${
        quote(first)
      } in an earlier input`;
      const advice = ofSource("If that is wrong, give it a rule in", "types");
      this.#log.warn(
        `${subject([name])} is read with ${both}`,
        place,
        guess(advice),
      );
    }
  }

  /** Empty if nothing is new. */
  #assumed(readings: Readings): string {
    const ruleOf = (name: string) => readings.get(name)!.assumed;
    const all = readings.keys()
      .filter((name) =>
        ruleOf(name) && this.#isNew(name, wordsOf(ruleOf(name)!))
      );
    return Array.from(
      Map.groupBy(all, (name) => wordsOf(ruleOf(name)!)),
      ([words, names]) => `${subject(names, "column")} has ${words}`,
    ).join("; ");
  }

  /** One note for all columns, with the first rule that would read each. */
  #noteRemarks(readings: Readings, place: Place): void {
    const remarkOf = (name: string) => readings.get(name)!.remark!;
    const all = readings.keys()
      .filter((name) => remarkOf(name) && this.#isNew(name, "remark"));
    const ruleOf = (name: string) => remarkOf(name).choices[0];
    for (const [hasRule, names] of Map.groupBy(all, (it) => !!ruleOf(it))) {
      const { cause } = remarkOf(names[0]!);
      this.#log.info(
        `Assumed that ${subject(names, "column")} is text: ${cause}`,
        place,
        guess(
          ...hasRule ? [this.#advice("For numbers, set", names, ruleOf)] : [],
        ),
      );
    }
  }

  /** Columns with the same choices share a warning. A late text has its own, with the field `column`. */
  #logWarnings(readings: Readings, place: Place): void {
    const warningOf = (name: string) => readings.get(name)!.warning;
    const all = readings.keys().filter((it) =>
      warningOf(it) && this.#isNew(it)
    );
    const groups = Map.groupBy(all, (name) => {
      const { isLate, choices } = warningOf(name)!;
      return yamlOf(isLate ? { name } : choices);
    });
    for (const names of groups.values()) {
      const { cause, choices, isLate } = warningOf(names[0]!)!;
      const all = choices.map((rule, at) =>
        this.#advice(at ? "or" : "Set", names, () => rule)
      );
      this.#log.warn(
        `${subject(names)} ${isLate ? "has a late" : "stays"} text: ${cause}`,
        isLate ? { ...place, column: names[0]! } : place,
        guess(...all),
      );
    }
  }

  /** The whole option, so that it can replace the present one. */
  #advice(
    intro: string,
    names: readonly string[],
    ruleOf?: (name: string) => object | undefined,
  ): Advice {
    const all = new Map<string, unknown>([[otherColumns, "auto"]]);
    for (const [name, { written }] of this.#types) {
      const type = written?.type.replace("infer", "auto");
      all.set(name, shortRule({ ...written, type }));
    }
    for (const name of names) all.set(name, shortRule(ruleOf!(name)!));
    const isAuto = all.size === 1 && all.get(otherColumns) === "auto";
    return ofSource(intro, "types", isAuto ? "auto" : Object.fromEntries(all));
  }

  #isNew(...topic: unknown[]): boolean {
    if (this.#said.size > 4 * typedColumnsMax) this.#said.clear();
    return this.#said.size < this.#said.add(JSON.stringify(topic)).size;
  }
}

/** True for times that nobody could read in another way, such as `2024/01/31` or `Feb 3 2024`. */
function isEvident({ assumed }: Reading): boolean {
  const { format, utc, nulls } = assumed ?? {};
  return !!format && /^%[YHI]|%[bB]/.test(format) && !utc && !nulls;
}

function subject([first, ...others]: string[], noun = "Column"): string {
  const named = others.slice(0, namedColumnsMax - 1);
  const rest = others.length - named.length;
  const like = named.map(quote).join(", ") + (rest ? ` and ${rest} more` : "");
  return `${noun} ${quote(first)}${like && `, like ${like},`}`;
}

function wordsOf(rule: WrittenRule): string {
  return [
    rule.format && `the format ${quote(rule.format)}`,
    rule.utc && "times in UTC",
    rule.decimal_comma && "a decimal comma",
    rule.thousands && `${quote(rule.thousands)} between thousands`,
    rule.unit && `the unit ${quote(rule.unit)}`,
    rule.accounting && "negative numbers such as (5) or 5-",
    rule.nulls && `${rule.nulls.map(quote).join(" or ")} for NULL`,
  ].filter(Boolean).join(" and ") || `the type ${rule.type}`;
}

/** A rule with only a type is that type. */
function shortRule(rule: { readonly type?: string | undefined }): unknown {
  const given = Object.values(rule).filter((it) => it !== undefined);
  return given.length === 1 && rule.type || rule;
}
