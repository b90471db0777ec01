/** Writes records to the standard output of the router, whose log goes to standard error. */
import type { Log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { withHead } from "../shared/formats/row_writer.ts";
import type { SinkDriver } from "../shared/contract/contract.ts";
import { SinkRows } from "../shared/files/sink_rows.ts";
import { WriteQueue } from "../shared/files/write_queue.ts";
import { writeEncoded } from "../shared/sink/write_encoded.ts";
import { diskError, writeAll } from "../file/disk.ts";
import type { StdoutOptions } from "./definition.ts";

/** The pause of `stdout` before it writes to a full, non-blocking pipe again. */
const fullPipePauseMs = 2;
/** The largest write that a pipe of Linux never takes in part. */
const pipeBytes = 4_096;

/** All stages share the output. A pipe takes a large write in parts, which must not mix. */
const queue = new WriteQueue();
const isTerminal = Deno.stdout.isTerminal();

/** True once a write has shown that the parent process made the pipe non-blocking. */
let isNonBlocking = false;

export const driver: SinkDriver<StdoutOptions> = {
  open(options, stage) {
    const text = new SinkRows(options.format, options, stage), { log } = stage;
    let isFirst = true;
    const write = async (head: Uint8Array, rows: Uint8Array): Promise<void> => {
      const bytes = isFirst ? withHead(head, rows) : rows;
      try {
        await writeOut(isTerminal ? withoutControls(bytes) : bytes, log);
      } catch (error) {
        const isClosed = error instanceof Deno.errors.BrokenPipe;
        if (isClosed) await stage.run?.outputClosed();
        throw diskError("write to standard output", error);
      }
      isFirst &&= bytes.length === 0;
    };
    return {
      async write(batch, call) {
        const { head, row } = await text.forBatch(batch);
        if (batch.count === 0) await write(head, new Uint8Array(0));
        return await writeEncoded(
          batch,
          row,
          ({ bytes }) => queue.run(call, () => write(head, bytes)),
        );
      },
      close: () => text.close(),
    };
  },
};

async function writeOut(bytes: Uint8Array, log: Log): Promise<void> {
  if (isNonBlocking) return await writeAll(inPieces, bytes);
  try {
    await writeAll(Deno.stdout, bytes);
  } catch (error) {
    if (!(error instanceof Deno.errors.WouldBlock)) throw error;
    // The runtime does not say how much it has written.
    isNonBlocking = true;
    log.warn(
      "Standard output is a non-blocking pipe, and was full. One line may be cut, and its batch is written again",
    );
    await writeAll(inPieces, withHead(Uint8Array.of(10), bytes));
  }
}

/** A pipe takes a small write as a whole, or not at all. */
const inPieces = {
  write: (bytes: Uint8Array): Promise<number> =>
    Deno.stdout.write(bytes.subarray(0, pipeBytes)).catch(async (error) => {
      if (!(error instanceof Deno.errors.WouldBlock)) throw error;
      await pause(fullPipePauseMs);
      return 0;
    }),
};

/** A terminal would obey the control characters in a payload. */
function withoutControls(bytes: Uint8Array): Uint8Array {
  const text = new TextDecoder().decode(bytes);
  return new TextEncoder().encode(text.replace(/[^\P{Cc}\t\n]/gu, "\ufffd"));
}
