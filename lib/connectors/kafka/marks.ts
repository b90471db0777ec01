/**
 * Without topic ids, a topic that is created again has the old name and the old offsets. Only its messages
 * differ. So a read compares the last message that it has read with the message at that offset.
 */
import { returnBytes } from "../../base/byte_pool.ts";
import { FetchedRecords } from "./fetched_records.ts";
import type { ReadParts } from "./partition_read.ts";
import { markedOffset, positionOf } from "./position.ts";
import type { Topic } from "./topic_client.ts";

/** False if the log has no message at the offset of the mark, as after compaction or retention. */
export async function hasOtherMessage(
  { options, stage, lookups }: ReadParts,
  topic: Topic,
  partition: number,
  origin: string,
  mark: string,
): Promise<boolean> {
  const position = { epoch: -1, offset: markedOffset(mark) };
  const answer = await lookups.batchAt(topic, partition, position);
  if (answer.kind !== "messages") return false;
  const keeping = { ...options, tombstones: "keep" } as const;
  const records = new FetchedRecords(keeping, stage, partition, origin);
  records.load(answer, position);
  const event = records.next();
  returnBytes(answer.bytes);
  if (event.kind !== "records") return false;
  event.batch.release();
  const found = positionOf(origin, event.cursorAfter(0))!.mark!;
  return found !== mark && markedOffset(found) === position.offset;
}
