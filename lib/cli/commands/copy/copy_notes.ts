// Pure: no I/O, no clock, no randomness.
/** The log of `copy`. A person reads it, so its lines need no time, no pipeline and no stage, and say nothing twice. */
import { quote } from "../../../base/errors.ts";
import { fieldsText, type LogLine } from "../../../base/log.ts";
import { advised, type Problem } from "../../../base/problem.ts";
import { runWarningsMax } from "../../../../clients/limits.ts";

/** The end of the run shows these. */
const repeated: readonly Problem["kind"][] = [
  "new_columns",
  "unreadable",
  "dead_letter",
  "needs_repair",
];

/** The command prints the label before the text. */
export type Note = readonly [text: string, label?: "Warning" | "Note"];

export class CopyNotes {
  /** What the run has left out or changed. It is said last, where the reader looks. */
  readonly last: Note[] = [];
  readonly #said = new Set<string>();
  /** The warnings about columns that the source could not type. */
  readonly #guesses: string[] = [];
  /** The places in `last` of the warnings whose counts still grow, by their targets and columns. */
  readonly #counts = new Map<string, number>();
  readonly #isFresh: boolean;

  /** With `isFresh`, the target has only the rows of this run, so nobody knew the first type of a column. */
  constructor(isFresh = false) {
    this.#isFresh = isFresh;
  }

  /** Undefined if the line says nothing new, or must wait for the end. */
  noteOf(line: LogLine): Note | undefined {
    if (!this.#matters(line)) return;
    const { level, message, fields, problem } = line;
    const { pipeline: _pipeline, stage: _stage, ...rest } = fields;
    // The log has put the advice at the end of the message.
    const advice = advised("", problem?.advice);
    const fact = message.slice(0, message.length - advice.length) +
      (Object.keys(rest).length > 0 ? ` (${fieldsText(rest).trim()})` : "");
    if (!this.#isNew(fact)) return;
    if (fields.cells && this.last.length < runWarningsMax) {
      const { cells: _cells, columns, ...target } = rest;
      return void this.#recount(
        `${fieldsText(target)} ${columns}, `,
        fact + advice,
      );
    }
    const isGuess = level === "warn" && problem?.kind === "guess";
    if (isGuess && this.#guesses.length < runWarningsMax) {
      this.#guesses.push(fact);
    }
    const text = this.#isNew(advice) ? fact + advice : fact;
    const note: Note = level === "info" ? [text] : [text, "Warning"];
    if (problem?.kind !== "left_out" || this.last.length >= runWarningsMax) {
      return note;
    }
    this.last.push(note);
  }

  /** True if a warning of the source has named the column already. */
  hasGuessed(column: string): boolean {
    return this.#guesses.some((text) => text.includes(quote(column)));
  }

  #matters({ level, fields, problem }: LogLine): boolean {
    if (level === "debug" || repeated.includes(problem?.kind)) return false;
    if (!this.#isFresh) return true;
    if (problem?.kind !== "became_text") return problem?.kind !== "widened";
    return !this.hasGuessed(`${fields.column}`);
  }

  /** A sink repeats its count of changed cells as it grows, and adds to the list of their columns. */
  #recount(columns: string, text: string): void {
    const [earlier = columns, at = this.last.length] =
      this.#counts.entries().find(([each]) => columns.startsWith(each)) ?? [];
    this.#counts.delete(earlier);
    this.#counts.set(columns, at);
    this.last[at] = [text, "Warning"];
  }

  #isNew(text: string): boolean {
    if (this.#said.has(text)) return false;
    if (this.#said.size < runWarningsMax) this.#said.add(text);
    return true;
  }
}
