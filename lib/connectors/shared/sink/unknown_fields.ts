/**
 * The option `unknown_fields` of the sinks for tables, and what happens to a field without a column if it is not set.
 *
 *   the field                                             a table with a key     another table
 *   is null                                               skipped                skipped
 *   is a column of a database, a header or a schema       the records wait       dead letter
 *   comes from a webhook, a service, or a line of JSON    dead letter            dead letter
 *
 * Later changes of a row pass a dead letter, so its replay would restore old values. But one sender must not stop all.
 */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { isNullCell } from "../../../core/records/cell_marks.ts";
import { type DataType, typeAt } from "../column_types/data_type.ts";
import type { StageContext } from "../contract/contract.ts";
import { choice, type Field, optional } from "../contract/option.ts";
import { isNotice } from "./notices.ts";

const char = { quote: 34, n: 110 };

export type UnknownFields = "ignore" | "dead_letter";

const rules = choice("ignore", "dead_letter");
const warnRule =
  "must be ignore or dead_letter: remove it, so that no value is lost. To store a record without such a field, set ignore";

/** `unset` describes the default. */
export function unknownFieldsField(
  unset: string,
): Field<UnknownFields | undefined> {
  return optional<UnknownFields>(
    {
      type: rules.type,
      read(value, path, faults) {
        if (value !== "warn") return rules.read(value, path, faults);
        faults.add(path, warnRule, value);
        return "ignore";
      },
    },
    "What happens to a record that has a field without a column.",
    { unset },
  );
}

class UnknownField extends ConveyorError {
  readonly field: string;

  constructor(field: string, message: string) {
    super(Code.InvalidArgument, message);
    this.field = field;
  }
}

/** True if a field of record `i` is null, or an empty cell that means NULL. `start` and `end` enclose its value. */
export function meansNull(
  batch: BatchView,
  i: number,
  { name, start, end }: { name: string; start: number; end: number },
): boolean {
  const first = batch.bytes[start];
  return first === char.n ||
    first === char.quote && end - start === 2 && isNullCell(batch, i, name);
}

/** For a table with a key. Returns the error with which the batch must wait, if a refusal is for a column of the source. */
export async function lackedColumn(
  batch: BatchView,
  refusals: Iterable<readonly [number, Error | undefined]>,
  { feeders, types }: StageContext,
): Promise<Error | undefined> {
  const lacks = [...refusals].flatMap(([i, error]) =>
    error instanceof UnknownField && !isNotice(batch, i) ? [{ i, error }] : []
  );
  if (lacks.length === 0) return undefined;
  const kind = await feeders?.() ?? "senders";
  if (kind === "senders") return undefined;
  let lack = lacks.find(({ i }) => kind !== "others" || batch.hasCells(i));
  if (!lack && types) {
    const { atSource } = await types.load();
    lack = lacks.find(({ error }) => announces(atSource, error.field));
  }
  return lack && new ConveyorError(Code.FailedPrecondition, lack.error.message);
}

/** The schema of a change has its columns in `after`. */
function announces(atSource: DataType, field: string): boolean {
  return [atSource, typeAt(atSource, ["after"])].some((row) =>
    row.kind === "object" && row.fields.some(([name]) => name === field)
  );
}

/** `table` names the table in the message. */
export function unknownFieldRefusal(
  field: string,
  table: string,
  step = "Add the column",
): Error {
  return new UnknownField(
    field,
    `The field ${
      quote(field)
    } has no column in ${table} that the sink can write. ${step}, or set ${
      optionText("sink", "unknown_fields", "ignore")
    }`,
  );
}
