/** Writes records to the standard output of the router, whose log goes to standard error. */
import type { SinkDriver } from "../../record_contract.ts";
import { diskError, writeAll } from "../file/disk.ts";
import { joinRows, rowWriter } from "../../../formats/row_writer.ts";
import { writeEncoded } from "../write_encoded.ts";
import type { StdoutOptions } from "./definition.ts";

export const driver: SinkDriver<StdoutOptions> = {
  open(options) {
    const { head, row } = rowWriter(options.format, options);
    const isTerminal = Deno.stdout.isTerminal();
    let isFirst = true;
    const write = (rows: readonly Uint8Array[]): void => {
      const bytes = joinRows(rows, isFirst ? head : undefined);
      try {
        writeAll(Deno.stdout, isTerminal ? withoutControls(bytes) : bytes);
      } catch (error) {
        throw diskError("write to standard output", error);
      }
      isFirst = false;
    };
    return { writeBatch: (records) => writeEncoded(records, row, write) };
  },
};

/** A terminal would obey the control characters in a payload. */
function withoutControls(bytes: Uint8Array): Uint8Array {
  const text = new TextDecoder().decode(bytes);
  return new TextEncoder().encode(text.replace(/[^\P{Cc}\t\n]/gu, "\ufffd"));
}
