/**
 * Runs writes one after the other. A write to a disk or a pipe cannot be canceled. If it hangs, its
 * retries wait here and leave when they time out, so they hold no thread and repeat no record.
 */
import { abortable } from "../../../base/abortable.ts";
import type { WriteCall } from "../contract/contract.ts";

export class WriteQueue {
  /** The functions that start the writes. The first write is running. */
  readonly #starts: (() => void)[] = [];

  async run(
    { signal, checkLease }: Pick<WriteCall, "signal" | "checkLease">,
    write: () => Promise<void>,
  ): Promise<void> {
    const starts = this.#starts;
    const { promise: turn, resolve: start } = Promise.withResolvers<void>();
    try {
      if (starts.push(start) > 1) await abortable(turn, signal);
      if (checkLease) await checkLease();
      await write();
    } finally {
      starts.splice(starts.indexOf(start), 1);
      starts[0]?.();
    }
  }
}
