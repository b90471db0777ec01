/** What a run says about its changes to the tables of earlier copies: one warning for each kind of change. */
import { Code, ConveyorError } from "../../../../base/errors.ts";
import type { Log } from "../../../../base/log.ts";
import { leftOut } from "../../../../base/problem.ts";
import type { Target } from "../definitions/completion.ts";
import type { UpkeepStep } from "./steps.ts";

export type Task<Step = UpkeepStep> = Step & { readonly target: Target };

interface Note {
  readonly kind: keyof typeof texts;
  readonly task: Task;
  readonly reason: string | undefined;
}

const texts = {
  added: "These are added, because the source has them",
  dropped:
    "These are dropped, because the source no longer has them in this form",
  broken: "Copied rules are dropped, because the rows no longer allow them",
  stuck: "The source no longer has these, but the target cannot drop them",
  emptied:
    "The source no longer has these columns. They have lost their values, but the target cannot drop them",
  missing: "Copied rules are missing until a later run adds them",
  type:
    "Columns keep their old type, although that of their source has changed",
  key: "Tables lack the primary key of their source",
  renamed:
    "These are not added, because the table was copied from a source with another name. To follow this source, run once with --replace, which keeps only its rows",
  "keep unknown":
    "The source lacks these rules. They stay, because they may be yours. If they refuse rows, drop them",
  "keep key":
    "The source has another primary key now, so the old key can merge rows. Replace the table once",
};

export class Notes {
  readonly #log: Log;
  /** A replace tries a type before and after the rows. */
  readonly #said = new Set<string>();
  #notes: Note[] = [];

  constructor(log: Log) {
    this.#log = log;
  }

  /** The note of a lost column stands for those of its rules. */
  add(kind: Note["kind"], task: Task, reason?: string): void {
    if (task.kind === "drop column") {
      this.#notes = this.#notes.filter((it) =>
        it.task.target !== task.target || !isRuleOf(it, [task.column.name])
      );
    }
    this.#notes.push({ kind, task, reason });
  }

  /** With `awaitsColumns`, the rules of lost columns are left for a later call. */
  report({ awaitsColumns = false } = {}): void {
    const { now = [], later = [] } = Object.groupBy(
      this.#notes,
      (it) =>
        awaitsColumns && isRuleOf(it, it.task.target.source.lostColumns)
          ? "later"
          : "now",
    );
    this.#notes = later;
    for (const [kind, notes] of Map.groupBy(now, (it) => it.kind)) {
      const names = notes.map(({ task, reason }) =>
        labelOf(task) + (reason ? `: ${reason}` : "")
      )
        .filter((name) => !this.#said.has(kind + name));
      if (names.length === 0) continue;
      for (const name of names) this.#said.add(kind + name);
      this.#log.warn(
        texts[kind],
        { names: names.join("; ") },
        ["dropped", "added", "renamed"].includes(kind) ? undefined : leftOut,
      );
    }
  }
}

/** For a required change of a type. With `isLocked`, another try can succeed. */
export function oldTypeError(
  task: Task & { kind: "retype" },
  reason: string,
  isLocked: boolean,
  isAppend: boolean,
): ConveyorError {
  const step = isLocked
    ? "End the transactions that use the table, and run again"
    : /\bdenied\b/.test(reason)
    ? "Run once with a login that may create, alter and drop tables"
    : "Drop what uses the column, run again, and then restore it";
  const skipping = task.isLate && isAppend
    ? ". To skip the rows that have arrived, add --write 'on_conflict: nothing'"
    : "";
  const { column, types: [wanted] } = task;
  return new ConveyorError(
    isLocked ? Code.Unavailable : Code.FailedPrecondition,
    `No ${task.isLate ? "further " : ""}row was written, because ${
      labelOf(task)
    } (${column.type}) could change the source's values, and cannot become ${
      wanted!.sql
    }: ${reason}. ${step}${skipping}`,
  );
}

function isRuleOf(
  { kind, task }: Note,
  columns: readonly string[] = [],
): boolean {
  return kind === "dropped" && task.kind === "drop" &&
    task.part.columns.some((name) => columns.includes(name));
}

function labelOf(task: Task): string {
  const table = task.target.bareName;
  return "part" in task
    ? `${task.part.kind} of ${table} (${task.part.columns.join(", ")})`
    : `column ${table}.${task.column.name}`;
}
