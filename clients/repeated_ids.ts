/** An ack names its record by partition and number, so a pushed batch must end before an id comes again. */
import type { MessageInit } from "../proto/codec.ts";
import type { RecordId } from "../proto/messages/common.ts";

/** Returns a test for the ids of one batch, in order. It is true if an earlier call had the id. */
export function repeatTest(): (id: MessageInit<RecordId>) => boolean {
  const highest = new Map<number, bigint>();
  const seen: MessageInit<RecordId>[] = [];
  return (id) => {
    const { partition = 0, sequenceNumber = 0n } = id;
    if (sequenceNumber > (highest.get(partition) ?? -1n)) {
      highest.set(partition, sequenceNumber);
    } else if (
      seen.some((other) =>
        other.sequenceNumber === sequenceNumber &&
        (other.partition ?? 0) === partition
      )
    ) return true;
    seen.push(id);
    return false;
  };
}
