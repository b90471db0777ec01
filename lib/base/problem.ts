// Pure: no I/O, no clock, no randomness.
/**
 * What an error or a warning is about, as data. Code decides by these fields, never by a sentence.
 *
 *   text:   "The table does not exist"
 *   advice: [{ intro: "Create it, or set", of: "sink", option: "create", value: true }]
 *   `advised(text, advice)` gives "The table does not exist. Create it, or set create: true".
 */
import { type Code, ConveyorError } from "./errors.ts";
import { optionText, yamlOf } from "./option_words.ts";

/** The fields of an error or a warning. Later versions can add kinds. */
export interface Problem {
  /** What has happened. The manual of `once` explains the kinds. */
  readonly kind?:
    | "became_text"
    | "buffer_full"
    | "certificate"
    | "changed_values"
    | "dead_letter"
    | "dead_letters_full"
    | "gap"
    | "guess"
    | "has_rows"
    | "left_out"
    | "needs_repair"
    | "new_columns"
    | "not_loaded"
    | "plaintext"
    | "record_blocked"
    | "unreadable"
    | "widened";
  /** The id of the stage. */
  readonly stage?: string;
  /** The message without its advice, and without the name of its stage or call. */
  readonly text?: string;
  /** The wrong value, as the message shows it. */
  readonly found?: string;
  /** The options that remove the problem. */
  readonly advice?: readonly Advice[];
}

/** Data that a connector leaves out unasked. See `left_out_data.ts`. */
export interface LeftOutData {
  /** `router/hosting/stages/left_out_kinds.ts` has the text and the advice of each. */
  readonly kind:
    | "lost_buffer"
    | "new_query_columns"
    | "protobuf_field"
    | "replaced_target"
    | "shared_group"
    | "trimmed_entries"
    | "unpublished_tables"
    | "vanished_column";
  /** Tells apart the cases of one kind that end on their own, such as those of two tables. */
  readonly part?: string;
  readonly isOver?: boolean;
}

/** The problem of a log line. Only the router sees `leftOutData` and `port`. */
export interface LoggedProblem extends Problem {
  readonly leftOutData?: LeftOutData;
  /** A port has failed, or works again. See `port_outages.ts`. */
  readonly port?: { readonly outage?: string };
}

/** An option with its value. */
export interface Advice {
  /** The name, as a pipeline file has it. */
  readonly option: string;
  /** Absent if the user must choose it. */
  readonly value?: unknown;
  /** The words before the option, such as "To keep both, set", or "or". */
  readonly intro: string;
  /** Who has the option. A sink can advise an option of its source. */
  readonly of: "source" | "sink" | "pipeline";
}

/** `intro` goes before the option. */
export function ofSource(
  intro: string,
  option: string,
  value?: unknown,
): Advice {
  return { intro, of: "source", option, ...value !== undefined && { value } };
}

export function ofSink(...advice: Parameters<typeof ofSource>): Advice {
  return { ...ofSource(...advice), of: "sink" };
}

/** The input could be read in another way. */
export function guess(...advice: Advice[]): Problem {
  return { kind: "guess", advice };
}

/** The target does not get the values as the records have them. */
export function changed(...advice: Advice[]): Problem {
  return { kind: "changed_values", advice };
}

/** A copy lacks a part of its source, such as a view or an index, or has it in another form. */
export const leftOut: Problem = { kind: "left_out" };

/** For a column that gets the wider type `kind`, and keeps the spelling of its values. In JSON, texts get quotes. */
export function widenedTo(kind: string): Problem | undefined {
  if (kind === "json" || kind === "mixed") return undefined;
  return {
    kind: kind === "string" || kind === "text" ? "became_text" : "widened",
  };
}

/** For a target with rows, if a run must not add to them unasked. */
export const hasRows: Problem = {
  kind: "has_rows",
  advice: [
    ofSink("To add to them, set", "require_empty", false),
    ofSink("To replace them instead, set", "replace", true),
  ],
};

/** For a source that matches nothing. */
export const allowNoFiles: readonly Advice[] = [
  ofSource("If that is no fault, set", "require_files", false),
];

export function advises(problem: Problem | undefined, option: string): boolean {
  return !!problem?.advice?.some((each) => each.option === option);
}

/** Joins a text and its advice. */
export function advised(text: string, advice: readonly Advice[] = []): string {
  for (const { intro, of, option, value } of advice) {
    text += `${intro === "or" ? "" : "."} ${intro} ${
      optionText(of, option, value)
    }`;
  }
  return text;
}

/** An error whose message is the text and the advice of its problem. */
export function errorWith(
  code: Code,
  problem: Problem & { text: string },
): ConveyorError {
  const message = advised(problem.text, problem.advice);
  return new ConveyorError(code, message, { problem });
}

/** `hide` takes the secrets out of a text. A value with a secret is left out. */
export function withoutSecrets(
  { text, advice, found: _found, ...rest }: Problem,
  hide: (text: string) => string,
): Problem {
  const safe = (each: Advice): Advice => {
    const shown = yamlOf(each.value ?? "");
    return hide(shown) === shown ? each : { ...each, value: undefined };
  };
  return {
    ...rest,
    ...text && { text: hide(text) },
    ...advice && { advice: advice.map(safe) },
  };
}
