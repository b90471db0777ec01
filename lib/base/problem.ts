// Pure: no I/O, no clock, no randomness.
/**
 * What an error or a warning is about, as data. Code decides by these fields, never by a sentence.
 *
 *   text:   "The table does not exist"
 *   advice: [{ intro: "Create it, or set", option: "create", value: true }]
 *   `advised(text, advice)` gives "The table does not exist. Create it, or set create: true".
 *   `copy` passes its own wording, which ends with "Create it, or set --write 'create: true'".
 */
import { type Code, ConveyorError } from "./errors.ts";

/** The fields of an error or a warning. Later versions can add kinds. */
export interface Problem {
  /** What has happened. The manual of `once` explains the kinds. */
  readonly kind?:
    | "changed_values"
    | "dead_letter"
    | "dead_letters_full"
    | "gap"
    | "guess"
    | "has_rows"
    | "needs_repair"
    | "new_columns"
    | "not_loaded"
    | "unreadable";
  /** The id of the stage. */
  readonly stage?: string;
  /** The message without its advice, and without the name of its stage or call. */
  readonly text?: string;
  /** The options that remove the problem. */
  readonly advice?: readonly Advice[];
}

/** An option of the stage's connector. A name with a dot is a setting of the pipeline. */
export interface Advice {
  /** The name, as a pipeline file has it. */
  readonly option: string;
  /** Absent if the user must choose it. */
  readonly value?: unknown;
  /** The words before the option, such as "To keep both, set", or "or". */
  readonly intro: string;
  /** True if a sink advises an option of its source. */
  readonly of_source?: true;
}

/** `intro` goes before the option. */
export function set(intro: string, option: string, value?: unknown): Advice {
  return { intro, option, ...value !== undefined && { value } };
}

/** The input could be read in another way. */
export function guess(...advice: Advice[]): Problem {
  return { kind: "guess", advice };
}

/** The target does not get the values as the records have them. */
export function changed(...advice: Advice[]): Problem {
  return { kind: "changed_values", advice };
}

/** For a target with rows, if a run must not add to them unasked. */
export const hasRows: Problem = {
  kind: "has_rows",
  advice: [
    set("To add to them, set", "require_empty", false),
    set("To replace them, also set", "replace", true),
  ],
};

/** Joins a text and its advice. Without `words`, the advice is for a pipeline file. */
export function advised(
  text: string,
  advice: readonly Advice[] = [],
  words: (advice: Advice) => string = inYaml,
): string {
  return advice.reduce(
    (all, each) =>
      `${all}${each.intro === "or" ? "" : "."} ${each.intro} ${words(each)}`,
    text,
  );
}

/** An error whose message is the text and the advice of its problem. */
export function errorWith(
  code: Code,
  problem: Problem & { text: string },
): ConveyorError {
  const message = advised(problem.text, problem.advice);
  return new ConveyorError(code, message, { problem });
}

function inYaml({ option, value, of_source }: Advice): string {
  return (value === undefined ? `"${option}"` : `${option}: ${yamlOf(value)}`) +
    (of_source ? " on the source" : "");
}

/** On one line. */
export function yamlOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(yamlOf).join(", ")}]`;
  if (typeof value !== "object") {
    const isWord = /^(?!(true|false|null)$)[a-z_]\w*$/i.test(`${value}`);
    return isWord ? `${value}` : JSON.stringify(value);
  }
  const fields = Object.entries(value!).filter(([, it]) => it !== undefined)
    .map(([name, each]) => `${yamlOf(name)}: ${yamlOf(each)}`);
  return `{ ${fields.join(", ")} }`;
}

/** `hide` takes the secrets out of a text. A value with a secret is left out. */
export function withoutSecrets(
  { text, advice, ...rest }: Problem,
  hide: (text: string) => string,
): Problem {
  const safe = (each: Advice): Advice =>
    hide(inYaml(each)) === inYaml(each) ? each : { ...each, value: undefined };
  return {
    ...rest,
    ...text && { text: hide(text) },
    ...advice && { advice: advice.map(safe) },
  };
}
