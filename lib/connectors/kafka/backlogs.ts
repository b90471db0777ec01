/** Divides the records of a batch by partition, and into chunks. */
import type { ConveyorError } from "../../base/errors.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import type { SessionCall } from "../shared/connection/session_writer.ts";
import { encodingFault } from "../shared/sink/write_encoded.ts";
import {
  fingerprint,
  type InDoubtWrite,
  type InDoubtWrites,
} from "./in_doubt_writes.ts";
import type { OutgoingMessages } from "./outgoing_messages.ts";
import { partitionKey } from "./produce_request.ts";
import { chunkOf, type Sized } from "./produce_rules.ts";
import type { Target } from "./sink_topics.ts";
import type { Leader, Topic } from "./topic_client.ts";

/** The messages of a batch that one partition has not confirmed. */
export interface Backlog {
  topic: Topic;
  readonly partition: number;
  /** Names the topic and the partition. */
  readonly key: string;
  /** A chunk with `doubt` was sent by an earlier write. */
  readonly chunks: (Sized & { readonly doubt?: InDoubtWrite })[];
  /** Why the last attempt at the first chunk failed. */
  failure?: unknown;
  /** True if the broker may have stored that chunk anyway. */
  isInDoubt?: boolean;
  /** The leader that may still get and store a request with the first chunk. */
  unansweredBy?: Leader | undefined;
  /** Times in a row that the broker closed the connection at the chunk. */
  cuts?: number;
  /** Ends the write, once the answers for the other partitions are noted. */
  fatal?: ConveyorError;
}

/** Adds the messages of a topic to `messages`, and refuses the records that cannot become one. */
export function backlogsOf(
  [topic, records]: Target,
  batch: BatchView,
  messages: OutgoingMessages,
  doubts: InDoubtWrites,
  { refuse }: SessionCall,
): Backlog[] {
  const byPartition = new Map<number, number[]>();
  for (let n = 0, count = records?.length ?? batch.count; n < count; n++) {
    const i = records ? records[n]! : n;
    try {
      const partition = messages.add(i, topic);
      if (!byPartition.get(partition)?.push(i)) byPartition.set(partition, [i]);
    } catch (error) {
      refuse(i, encodingFault(error));
    }
  }
  const backlogs = new Map<number, Backlog>();
  const chunksOf = (partition: number): Backlog["chunks"] => {
    const key = partitionKey(topic.name, partition);
    const backlog = backlogs.get(partition) ??
      { topic, partition, key, chunks: [] };
    backlogs.set(partition, backlog);
    return backlog.chunks;
  };
  if (!doubts.isEmpty) {
    const all = [...byPartition.values()].flat().sort((a, b) => a - b);
    const found = doubts.find(
      topic.id,
      all,
      (i) => fingerprint(batch, messages, i),
      messages.keyHashes,
    );
    for (const [doubt, own] of found) {
      chunksOf(doubt.partition).push({
        ...chunkOf(messages, own, 0, Infinity),
        doubt,
      });
    }
    const taken = new Set([...found.values()].flat());
    for (const [partition, own] of byPartition) {
      byPartition.set(partition, own.filter((i) => !taken.has(i)));
    }
  }
  for (const [partition, own] of byPartition) {
    for (let from = 0; from < own.length;) {
      const chunk = chunkOf(messages, own, from);
      chunksOf(partition).push(chunk);
      from += chunk.records.length;
    }
  }
  return [...backlogs.values()];
}
