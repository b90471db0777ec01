/** Writes records to the standard output of the router, whose log goes to standard error. */
import { rowWriter, withHead } from "../../../formats/row_writer.ts";
import type { SinkDriver } from "../../contract.ts";
import { writeEncoded } from "../../parts/write_encoded.ts";
import { WriteQueue } from "../../parts/write_queue.ts";
import { diskError, writeAll } from "../file/disk.ts";
import type { StdoutOptions } from "./definition.ts";

/** All stages share the output. A pipe takes a large write in parts, which must not mix. */
const queue = new WriteQueue();
const isTerminal = Deno.stdout.isTerminal();

export const driver: SinkDriver<StdoutOptions> = {
  open(options, { log }) {
    const { head, row } = rowWriter(options.format, options, log);
    let isFirst = true;
    const write = async (rows: Uint8Array): Promise<void> => {
      const bytes = isFirst ? withHead(head, rows) : rows;
      try {
        await writeAll(
          Deno.stdout,
          isTerminal ? withoutControls(bytes) : bytes,
        );
      } catch (error) {
        throw diskError("write to standard output", error);
      }
      isFirst = false;
    };
    return {
      write: (batch, { signal }) =>
        writeEncoded(
          batch,
          row,
          ({ bytes }) => queue.run(signal, () => write(bytes)),
        ),
    };
  },
};

/** A terminal would obey the control characters in a payload. */
function withoutControls(bytes: Uint8Array): Uint8Array {
  const text = new TextDecoder().decode(bytes);
  return new TextEncoder().encode(text.replace(/[^\P{Cc}\t\n]/gu, "\ufffd"));
}
