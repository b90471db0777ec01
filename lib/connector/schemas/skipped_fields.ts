/** Warns once of each field that Protobuf messages have and their schema lacks. */
import type { Log } from "../../base/log.ts";
import { noteOmission } from "../../base/omission.ts";
import type { NoteSkipped } from "../../formats/byte_reader.ts";
import { warnedNamesMax } from "../limits.ts";

/** If the user has chosen the schema, it may be partial on purpose, so a skipped field is no problem. */
export function skippedFieldWarning(log: Log, isChosen: boolean): NoteSkipped {
  const warned = new Map<string, Set<number>>();
  let count = 0;
  return (type, number) => {
    if (!isChosen) noteOmission(log, "protobuf_field", { type, number });
    const numbers = warned.get(type);
    if (numbers?.has(number) || count >= warnedNamesMax) return;
    warned.set(type, new Set(numbers).add(number));
    count++;
    log.warn(
      "Field is not in the Protobuf schema, so records lack its values. Use a schema that has it",
      { type, number },
    );
  };
}
