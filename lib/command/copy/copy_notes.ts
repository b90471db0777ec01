// Pure: no I/O, no clock, no randomness.
/** The log of `copy`. A person reads it, so its lines need no time, no pipeline and no stage, and say nothing twice. */
import { fieldsText, type LogLine } from "../../base/log.ts";
import { advised, type Problem } from "../../base/problem.ts";
import { runWarningsMax } from "../../../clients/limits.ts";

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

  /** Undefined if the line says nothing new, or must wait for the end. */
  noteOf({ level, message, fields, problem }: LogLine): Note | undefined {
    if (level === "debug" || repeated.includes(problem?.kind)) return;
    const { pipeline: _pipeline, stage: _stage, ...rest } = fields;
    // The log has put the advice at the end of the message.
    const advice = advised("", problem?.advice);
    const fact = message.slice(0, message.length - advice.length) +
      (Object.keys(rest).length > 0 ? ` (${fieldsText(rest).trim()})` : "");
    if (!this.#isNew(fact)) return;
    const text = this.#isNew(advice) ? fact + advice : fact;
    const note: Note = level === "info" ? [text] : [text, "Warning"];
    if (problem?.kind !== "left_out" || this.last.length >= runWarningsMax) {
      return note;
    }
    this.last.push(note);
  }

  #isNew(text: string): boolean {
    if (this.#said.has(text)) return false;
    if (this.#said.size < runWarningsMax) this.#said.add(text);
    return true;
  }
}
