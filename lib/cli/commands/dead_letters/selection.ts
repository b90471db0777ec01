/** Reads the words and flags that select dead letters. */
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import type {
  LetterSelection,
  SelectOptions,
} from "../../../../clients/dead_letter_client.ts";
import type { Timestamp } from "../../../../proto/messages/google.ts";
import { readTimestamp } from "../../../../proto/time_text.ts";
import { momentRule } from "../../../pipelines/files/read_form.ts";
import type { Call } from "../../command.ts";
import { selectingText } from "../../selecting_text.ts";

/** It has only the fields that the operator has given. */
export function selectionOf(
  { words, flags }: Pick<Call, "words" | "flags">,
): LetterSelection {
  const ids = words.filter((id) => id !== undefined);
  const fields = Object.entries(
    {
      deadLetterIds: ids.length > 0 ? ids : undefined,
      pipelineId: selectingText(flags, "pipeline"),
      stageId: selectingText(flags, "stage"),
      errorCode: selectingText(flags, "error-code"),
      failedFrom: timeOf(flags, "failed-from"),
      failedBefore: timeOf(flags, "failed-before"),
      where: selectingText(flags, "where"),
      search: selectingText(flags, "search"),
    } satisfies LetterSelection,
  );
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}

/** Requires a selection, as the router does: a forgotten one must not mean all. */
export function selective(what: string, call: Call): LetterSelection {
  const selection = selectionOf(call);
  const some = Object.keys(selection).length > 0;
  const all = call.flags.isSet("all");
  if (all !== some) {
    // `failedFrom` from the beginning of time: a selection that matches all.
    return all ? { failedFrom: { seconds: 0n, nanos: 0 } } : selection;
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    all
      ? 'Cannot accept "--all": it cannot be combined with other selections'
      : `Cannot ${what} dead letters: select them by ID, --pipeline, --stage or other ` +
        "flags, or use --all",
  );
}

/** Options for the calls of one command. At its end, they warn of the dead letters on which `--where` has failed. */
export function untestedWarning(
  { note }: Call,
): Disposable & { readonly options: SelectOptions } {
  let count = 0;
  let first = "";
  const onUntested = (more: number, reason: string): void => {
    count += more;
    first ||= reason;
  };
  return {
    options: { onUntested },
    [Symbol.dispose]: () => {
      if (count === 0) return;
      note(
        `Warning: ${count} dead letters are left out, because ${first}. --search can find them`,
      );
    },
  };
}

function timeOf(flags: Flags, name: string): Timestamp | undefined {
  const text = flags.text(name);
  const time = text === undefined ? undefined : readTimestamp(text);
  if (time !== undefined || text === undefined) return time;
  throw invalidArgument(`--${name}`, momentRule, text);
}
