/** The option of all sinks that choose the types of new columns. */
import { flag, optional } from "./option.ts";

export const inferenceFields = {
  infer_types: optional(
    flag,
    "Gives new columns the [most useful type](types.md). With `false`, CSV cells and the dates of JSON stay text, also empty cells.",
    { default: true },
  ),
  keep_types: optional(
    flag,
    "`true` refuses a record that would turn a column of the target [into text](types.md#widening). `false` lets each column become text.",
    { unset: "refuses it if earlier values could change" },
  ),
};
