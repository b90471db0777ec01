/** The options of the sink that need `mirror`. */
import { choice, flag, optional } from "../../shared/contract/option.ts";
import { fittingFields } from "./fitting.ts";

export const targetFields = {
  ...fittingFields,
  bytes_as_text: optional(
    flag,
    "A mirror writes bytes as their text in UTF-8 if [your column](../mirror.md#options-for-mysql) has a text type.",
    { default: false },
  ),
  on_misfit: optional(
    choice("continue", "stop"),
    "With `stop`, a mirror stops if a table cannot take a change. It does not build the table again, drop a constraint that refuses a row, or let the table wait.",
    { unset: "`continue`" },
  ),
  dropped_rules: optional(
    choice("drop", "keep"),
    "With `keep`, a mirror leaves the constraints, indexes and defaults that the source has dropped, until they refuse a row. Queries at the target can still need them.",
    { unset: "`drop`" },
  ),
  foreign_keys: optional(
    choice("keep", "at_switch"),
    "With `at_switch`, keys that would act on the mirror's writes are dropped until the [cutover](../cutover.md#tables-that-the-application-has-created).",
    { unset: "`keep`" },
  ),
};
