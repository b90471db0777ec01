/**
 * Sends the parts of a snapshot through the log, several at a time. One by one, each would wait for
 * the disks and the network of a majority. Two nodes may swap the order of parts. A part that
 * arrives too early is refused, and sent again after the missing ones.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";

/** Parts of a restore that go through the log at the same time. */
export const restorePartsInFlightMax = 4;

/**
 * Sends one part. FailedPrecondition with the field `part` means that another one must come first.
 */
export type SendPart = (part: number, data: Uint8Array) => Promise<unknown>;

/** A part in flight. */
interface Sent {
  readonly part: number;
  readonly data: Uint8Array;
  /** False if another part must come first. Rejects for other errors. */
  readonly taken: Promise<boolean>;
}

/** Sends all parts and resolves with their number. Rejects if one cannot be written. */
export async function sendParts(
  parts: AsyncIterable<Uint8Array>,
  send: SendPart,
): Promise<number> {
  const inFlight: Sent[] = [];
  let count = 0;
  try {
    for await (const data of parts) {
      if (inFlight.length === restorePartsInFlightMax) {
        await settleFirst(inFlight, send);
      }
      const part = count++;
      const taken = send(part, data).then(() => true, orOutOfOrder);
      // It may fail before its result is read.
      taken.catch(() => {});
      inFlight.push({ part, data, taken });
    }
    while (inFlight.length > 0) await settleFirst(inFlight, send);
  } finally {
    // After a failure, later parts may still be in flight.
    await Promise.allSettled(inFlight.map(({ taken }) => taken));
  }
  return count;
}

/**
 * Waits for the first part. If it was refused as too early, waits for all others and sends it
 * again.
 */
async function settleFirst(inFlight: Sent[], send: SendPart): Promise<void> {
  if (await inFlight[0]!.taken) {
    inFlight.shift();
    return;
  }
  // If a part is missing, the later ones are refused too.
  await Promise.all(inFlight.map(({ taken }) => taken));
  for (const { part, data } of inFlight) await send(part, data);
  inFlight.length = 0;
}

function orOutOfOrder(error: unknown): false {
  const isOutOfOrder = error instanceof ConveyorError &&
    error.code === Code.FailedPrecondition &&
    error.details.some(({ field }) => field === "part");
  if (isOutOfOrder) return false;
  throw error;
}
