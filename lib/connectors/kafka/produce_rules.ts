/** The rules that both producers follow: how messages are divided into requests, and what an error means. */
import { kafkaRequestBytes } from "./limits.ts";
import type { Messages } from "./produce_request.ts";
import type { ProtocolError } from "./wire/errors.ts";

/** The messages that become one batch, and at least their bytes in it. */
export interface Sized {
  readonly records: readonly number[];
  readonly size: number;
}

/** The most that Kafka puts before a message, and before a batch with the name of its topic. */
const messageHeadBytes = 16, batchHeadBytes = 330;

/** The records from `from` on that fit `bytesMax`, and at least one. */
export function chunkOf(
  { starts, ends }: Pick<Messages, "starts" | "ends">,
  records: readonly number[],
  from = 0,
  bytesMax = kafkaRequestBytes,
): Sized {
  let to = from, size = 0;
  for (; to < records.length; to++) {
    const i = records[to]!;
    const next = size + messageHeadBytes + ends[i]! - starts[i]!;
    if (to > from && next > bytesMax) break;
    size = next;
  }
  return { records: records.slice(from, to), size };
}

/** Divides the chunks of different partitions into requests. Each request has one leader. */
export function inRequests<T>(
  chunks: readonly T[],
  leaderOf: (chunk: T) => string | undefined,
  sizeOf: (chunk: T) => number,
): T[][] {
  const requests: T[][] = [];
  for (const led of Map.groupBy(chunks, leaderOf).values()) {
    let room = 0;
    for (const chunk of led) {
      const size = batchHeadBytes + sizeOf(chunk);
      if (size > room) {
        requests.push([]);
        room = kafkaRequestBytes;
      }
      requests.at(-1)!.push(chunk);
      room -= size;
    }
  }
  return requests;
}

/**
 * - `refused`: a message causes the error, and the broker has stored nothing of its chunk.
 * - `early`: the broker has stored nothing, and can store the chunk later.
 * - `doubtful`: the broker may have stored the chunk. Only the same sequence numbers cause no duplicate.
 * - `fatal`: the same request would fail again.
 */
export function meaningOf(
  { apiId, canRetry }: ProtocolError,
): "refused" | "early" | "doubtful" | "fatal" {
  switch (apiId) {
    case "MESSAGE_TOO_LARGE":
    case "RECORD_LIST_TOO_LARGE":
    case "INVALID_RECORD":
    case "INVALID_TIMESTAMP":
      return "refused";
    case "UNKNOWN_TOPIC_OR_PARTITION":
    case "NOT_ENOUGH_REPLICAS":
    case "BROKER_NOT_AVAILABLE":
    case "THROTTLING_QUOTA_EXCEEDED":
      return "early";
    // A broker that checks the content of messages can give this answer each time.
    case "CORRUPT_MESSAGE":
      return "fatal";
    default:
      return canRetry ? "doubtful" : "fatal";
  }
}
