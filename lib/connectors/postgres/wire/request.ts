/** Writes a statement for the connections that read the server's bytes themselves. */
import { Buffer } from "node:buffer";
import { frameOf } from "./frames.ts";

/** Parse, Bind, Execute and Sync, with values and results as text. Each value has one character for each byte. */
export function requestOf(
  text: string,
  values: readonly string[],
  result: "rows" | "described" = "rows",
): Uint8Array {
  const integer = (value: number, size: number): Uint8Array => {
    const bytes = Buffer.alloc(size);
    bytes.writeUIntBE(value, 0, size);
    return bytes;
  };
  const bound = values.flatMap((
    value,
  ) => [integer(value.length, 4), Buffer.from(value, "latin1")]);
  const count = integer(values.length, 2);
  return Buffer.concat([
    parseOf(text),
    message("B", [Buffer.alloc(4), count, ...bound, Buffer.alloc(2)]),
    ...result === "described" ? [message("D", [Buffer.from("P\0")])] : [],
    message("E", [Buffer.alloc(5)]),
    message("S", []),
  ]);
}

/** Locks the tables of the statement until the next Sync. */
export function parseOf(text: string): Uint8Array {
  return message("P", [Buffer.from(`\0${text}\0\0\0`)]);
}

function message(type: string, parts: Uint8Array[]): Uint8Array {
  return frameOf(type.charCodeAt(0), Buffer.concat(parts));
}
