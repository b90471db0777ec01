/** How the values of a record become parts of a table's name. */
import type { Naming } from "../shared/placeholders/record_names.ts";
import { interleaved } from "../shared/placeholders/template.ts";

/** The sink quotes the whole name. SQLite ignores the case of ASCII letters. */
export const tableNaming: Naming = {
  noun: "table",
  compose: interleaved,
  brokenRule: (name) =>
    /^(sqlite|pragma)_/i.test(name)
      ? "must not belong to SQLite itself"
      : undefined,
  identity: (name) => name.replace(/[A-Z]/g, (letter) => letter.toLowerCase()),
};
