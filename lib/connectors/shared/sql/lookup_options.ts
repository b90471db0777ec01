/** What the lookups in SQL databases share. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { type Field, required, text } from "../contract/option.ts";

export const queryField: Field<string> = required(
  text(),
  "A `select` that finds at most one row. `$1`, `$2`, … are the values of `lookup.key_fields`.",
);

/** Throws FailedPrecondition if two columns of the result have one name. */
export function requireDistinct(names: readonly string[]): void {
  const twice = names.find((name, at) => names.indexOf(name) < at);
  if (twice === undefined) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `The query has two columns named ${quote(twice)}. Rename one with "as"`,
  );
}

export function severalRows(): ConveyorError {
  return new ConveyorError(
    Code.InvalidArgument,
    'The query finds several rows for the record. Narrow it, or end it with "order by … limit 1"',
  );
}
