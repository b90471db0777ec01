/** Decides about the fields that Protobuf messages have and their schema lacks. */
import type { Log } from "../../../base/log.ts";
import type { NoteSkipped } from "../formats/byte_reader.ts";
import { Misfit } from "../formats/misfit.ts";
import { warnedNamesMax } from "../limits.ts";

/** For the schema that a message itself names. */
export function refuseSkipped(type: string, number: number): never {
  throw new Misfit(
    `has the field ${number}, which the type ${type} of its own schema lacks. Name the schema that you want in "value_schema" or "key_schema"`,
  );
}

/** For a schema that the user has chosen, which may be partial on purpose. Warns once of each field. */
export function skippedFieldWarning(log: Log): NoteSkipped {
  const warned = new Map<string, Set<number>>();
  let count = 0;
  return (type, number) => {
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
