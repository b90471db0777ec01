/** The option `unknown_fields` of the sinks for tables, and the refusal of a field without a column. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import { choice, type Field, optional } from "../contract/option.ts";

/** Only a stored pipeline has `warn`. */
export type UnknownFields = "ignore" | "dead_letter" | "warn";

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
        faults.addIfNew(path, warnRule, value);
        return value;
      },
    },
    "What happens to a record that has a field without a column.",
    { unset },
  );
}

/** `table` names the table in the message. */
export function unknownFieldRefusal(
  field: string,
  table: string,
  step = "Add the column",
): Error {
  return new ConveyorError(
    Code.InvalidArgument,
    `The field ${
      quote(field)
    } has no column in ${table} that the sink can write. ${step}, or set ${
      optionText("sink", "unknown_fields", "ignore")
    }`,
  );
}
