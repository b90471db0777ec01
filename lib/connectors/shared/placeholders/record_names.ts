/** Gives each record the name of its table, file, topic or index, from a template. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { fieldNamed } from "../../../core/records/field.ts";
import { nameValueCharsMax } from "./limits.ts";
import { recordValue } from "./record_values.ts";
import { templateOf } from "./template.ts";

/** The names whose values a stage remembers, to find other values with the same name. It forgets the oldest. */
const rememberedNamesMax = 10_000;

/** The name for record `i`. Throws InvalidArgument. */
export type NameOf = (batch: BatchView, i: number) => string;

/** How one kind of target is named. */
export interface Naming {
  /** For messages: "table". */
  readonly noun: string;
  /** Puts the values between the texts of a template. A value must stay text in the name. */
  compose(texts: readonly string[], values: readonly string[]): string;
  /** The rule that a composed name breaks: "must have at most 63 bytes". `start` is the first of the texts. */
  brokenRule(name: string, start: string): string | undefined;
  /** Names with the same identity are one target. Without it, different values may share a target. */
  readonly identity?: (name: string) => string;
}

/** True if the text has placeholders, and each is a part or the time of a record. */
export function isRecordTemplate(text: string): boolean {
  const { names } = templateOf(text);
  return names.length > 0 && names.every(recordValue);
}

/** The placeholders that are parts of a record, such as `json.country`. */
export function partsIn(template: string): readonly string[] {
  return templateOf(template).names.filter(fieldNamed);
}

/** Any other text than a template of a record is the name of all records. */
export function namesFor(template: string, naming: Naming): NameOf {
  if (!isRecordTemplate(template)) return () => template;
  const { texts, names: placeholders } = templateOf(template);
  const reads = placeholders.map((name) => recordValue(name)!);
  const { noun, identity } = naming;
  const refusal = (words: string): Error =>
    new ConveyorError(Code.InvalidArgument, `The ${noun} ${words}`);
  /** The names by the key of their values, and the values by the identity of their names. */
  const names = new Map<string, string>();
  const owners = new Map<string, readonly string[]>();

  const newName = (values: readonly string[]): string => {
    const odd = values.findIndex((value) =>
      value.length > nameValueCharsMax || !value.isWellFormed() ||
      value.includes("\0")
    );
    if (odd >= 0) {
      throw refusal(
        `needs "${
          placeholders[odd]
        }" as a text of at most ${nameValueCharsMax} characters without a zero byte, found ${
          quote(values[odd])
        }`,
      );
    }
    const name = naming.compose(texts, values);
    const rule = naming.brokenRule(name, texts[0]!);
    if (rule) throw refusal(`${rule}, found ${quote(name)}`);
    const id = identity?.(name);
    if (id === undefined) return name;
    const owner = owners.get(id);
    const other = owner?.findIndex((value, n) => value !== values[n]) ?? -1;
    if (other < 0) return remember(owners, id, values), name;
    throw refusal(
      `${quote(name)} has the records whose "${placeholders[other]}" is ${
        quote(owner![other])
      }, found ${
        quote(values[other])
      }. Change one of the two values in a function`,
    );
  };

  const values = placeholders.map(() => "");
  return (batch, i) => {
    for (let n = 0; n < reads.length; n++) {
      const value = reads[n]!(batch, i);
      if (!value) {
        throw refusal(`needs "${placeholders[n]}", which the record lacks`);
      }
      values[n] = value;
    }
    const key = values.length === 1 ? values[0]! : values.join("\0");
    return names.get(key) ?? remember(names, key, newName([...values]));
  };
}

function remember<T>(known: Map<string, T>, key: string, value: T): T {
  if (known.size >= rememberedNamesMax) {
    known.delete(known.keys().next().value!);
  }
  known.set(key, value);
  return value;
}

/** A character as in a URL: `%2F`. */
export function percentEscape(character: string): string {
  return new TextEncoder().encode(character).toHex().toUpperCase()
    .replace(/../g, "%$&");
}
