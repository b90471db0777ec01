/** Tells the user what `types: auto` has assumed, and which columns need a rule. A stage says each thing once. */
import { quote } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import {
  type ColumnRule,
  type GivenTypes,
  otherColumns,
} from "../../formats/cells/given_types.ts";
import type { Habit, Reading } from "../../formats/cells/readings.ts";
import { typedColumnsMax, unaskedSampleBytes } from "../../formats/limits.ts";

type Place = { readonly [name: string]: string };
type Readings = ReadonlyMap<string, Reading>;

const auto: ColumnRule = { type: undefined, written: { type: "auto" } };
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
      this.unaskedTypes.set(
        name,
        isPlain ? auto : { type: { kind: "string" } },
      );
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
    const assumed: [string, object][] = [];
    for (const [name, { assumed: rule, habit }] of readings) {
      if (rule && this.#isNew(name, rule)) assumed.push([name, rule]);
      const first = this.#habits.get(name) ?? habit;
      if (!first || this.#habits.size >= typedColumnsMax) continue;
      this.#habits.set(name, first);
      if (!habit || habit === first || !this.#isNew(name, "habit")) continue;
      this.#log.warn(
        `Column ${quote(name)} is read with ${quote(habit)}, but with ${
          quote(first)
        } in an earlier input. If that is wrong, give it a rule in "types"`,
        place,
      );
    }
    if (assumed.length > 0) {
      this.#log.info(`Assumed ${yamlOf(Object.fromEntries(assumed))}`, place);
    }
    this.#warn(readings, "stays text", place);
  }

  /** For columns without `auto`. What it would assume is a warning too. */
  unasked(readings: Readings, place: Place): void {
    const names = [...readings.keys()]
      .filter((name) =>
        readings.get(name)!.assumed && this.#isNew(name, "rule")
      );
    if (names.length > 0) {
      this.#log.warn(
        `${
          subject(names)
        } looks like numbers or dates, but is not read as such. Set ${
          this.#line([], {})
        }`,
        place,
      );
    }
    this.#warn(readings, "has no clear type", place);
  }

  /** Columns with the same choices share a warning. */
  #warn(readings: Readings, state: string, place: Place): void {
    const doubtful = [...readings]
      .filter(([name, { doubt }]) => doubt && this.#isNew(name, "rule"));
    const groups = Map.groupBy(
      doubtful,
      ([, { doubt }]) => yamlOf(doubt!.choices),
    );
    for (const group of groups.values()) {
      const names = group.map(([name]) => name);
      const { cause, choices } = group[0]![1].doubt!;
      const lines = choices.map((rule) => this.#line(names, rule));
      this.#log.warn(
        `${subject(names)} ${state}: ${cause}. Set ${lines.join(" or ")}`,
        place,
      );
    }
  }

  /** The whole option, so that it can replace the present one. */
  #line(names: readonly string[], rule: object): string {
    const all = new Map<string, unknown>([[otherColumns, auto.written]]);
    for (const [name, { written }] of this.#types) {
      all.set(name, {
        ...written,
        type: written?.type.replace("infer", "auto"),
      });
    }
    for (const name of names) all.set(name, rule);
    return `types: ${
      yamlOf(Object.fromEntries(all)).replace(/^\{ "\*": auto \}$/, "auto")
    }`;
  }

  #isNew(...topic: [column: string, what: unknown]): boolean {
    if (this.#said.size > 4 * typedColumnsMax) this.#said.clear();
    return this.#said.size < this.#said.add(JSON.stringify(topic)).size;
  }
}

function subject([first, ...others]: readonly string[]): string {
  const like = others.map(quote).join(", ");
  return `Column ${quote(first)}${like && `, like ${like},`}`;
}

/** On one line. A rule with only a type is that type. */
function yamlOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(yamlOf).join(", ")}]`;
  if (typeof value !== "object") {
    const isWord = /^(?!(true|false|null)$)[a-z_]\w*$/i.test(`${value}`);
    return isWord ? `${value}` : JSON.stringify(value);
  }
  const fields = Object.entries(value!).filter(([, each]) =>
    each !== undefined
  );
  return `{ ${
    fields.map(([name, each]) => `${yamlOf(name)}: ${yamlOf(each)}`).join(", ")
  } }`.replace(/(?<=: )\{ type: (\w+) \}/g, "$1");
}
