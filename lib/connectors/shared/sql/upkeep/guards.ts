/** Wraps the writes to a table, so that a rule or a type gives way only when a row needs that. */
import { Code, hasCode } from "../../../../base/errors.ts";
import type { Failure, Writer } from "../../contract/contract.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import type { Task } from "./notes.ts";
import type { WatchStep } from "./steps.ts";

type Write = Writer["write"];

/** Widens each watched column before the first batch with a value that the column cannot hold. */
export function wideningFirst(
  write: Write,
  watches: readonly WatchStep[],
  widen: (columns: readonly string[]) => Promise<void>,
): Write {
  let left = watches;
  let widening: Promise<void> | undefined;
  return async (batch, call) => {
    while (widening) await widening;
    const narrow = tooNarrow(left, batch);
    if (narrow.length > 0) {
      widening = widen(narrow.map((it) => it.column.name))
        .then(() => void (left = left.filter((it) => !narrow.includes(it))))
        .finally(() => widening = undefined);
      await widening;
    }
    call.signal.throwIfAborted();
    return await write(batch, call);
  };
}

function tooNarrow(
  watches: readonly WatchStep[],
  batch: BatchView,
): readonly WatchStep[] {
  const decoder = new TextDecoder();
  let holding = watches;
  for (let i = 0; i < batch.count && holding.length > 0; i++) {
    const row = rowWithDigits(decoder.decode(batch.payload(i)));
    holding = holding.filter(({ field, holds }) => {
      const value = row?.[field];
      return value === null || typeof value === "string" && holds(value);
    });
  }
  return watches.filter((it) => !holding.includes(it));
}

/** Each number becomes its text, so that no digit is lost. Undefined if the payload is no JSON. */
function rowWithDigits(json: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(
      json,
      (_, value, context?: { source: string }) =>
        typeof value === "number" ? context!.source : value,
    );
  } catch {
    return undefined;
  }
}

/**
 * If the table refuses a row, the rules that the refusal names are lifted, and the row is written again. If the
 * refusal names none of them, all are lifted.
 */
export function liftingAfterRefusal(
  write: Write,
  tasks: readonly Task[],
  isUpdate: boolean,
  lift: (tasks: readonly Task[]) => Promise<void>,
): Write {
  // A primary key, its counter and its NOT NULL can only go together.
  const losesKey = tasks.some((it) =>
    "part" in it && it.part.kind === "primary key"
  );
  let untried: readonly Task[] | undefined = tasks;
  let lifting: Promise<void> | undefined;
  const liftFor = async (refusals: readonly Failure[]) => {
    const named = untried!.filter((it) => !losesKey && isNamedIn(refusals, it));
    await lift(named.length > 0 ? named : tasks);
    untried = named.length > 0
      ? untried!.filter((it) => !named.includes(it))
      : undefined;
  };
  return async function guarded(batch, call) {
    const atStart = untried;
    const failures = await write(batch, call);
    const refusals = failures.filter(isRefusal);
    if (!atStart || refusals.length === 0) return failures;
    // Another write may have lifted the rule in the meantime.
    if (untried === atStart) {
      lifting ??= liftFor(refusals).finally(() => lifting = undefined);
      await lifting;
    }
    if (isUpdate) return await guarded(batch, call);
    // An append must not repeat the other rows. A range without an error comes again.
    return failures.map((it) =>
      isRefusal(it) ? { from: it.from, to: it.to } : it
    );
  };
}

function isRefusal({ error }: Failure): boolean {
  return hasCode(error, Code.InvalidArgument);
}

/** A database names an index or a key by its name, and a NOT NULL by its column. */
function isNamedIn(refusals: readonly Failure[], task: Task): boolean {
  if (task.kind !== "lift") return false;
  const { kind, name, columns } = task.part;
  const word = kind === "not null" ? columns[0] : name;
  if (!word) return false;
  const quoted = new RegExp(`["'\`.]${RegExp.escape(word)}(["'\`]|$)`);
  return refusals.some(({ error }) => quoted.test(error!.message));
}
