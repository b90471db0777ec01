/** Thousands of reads start or retry at about the same time, so their questions share requests. */
import { systemClock } from "../../base/clock.ts";
import { pause } from "../../base/pause.ts";

/** Least time between two requests of a source for leaders or offsets. Questions wait for the next. */
const kafkaLookupMs = 200;

/**
 * Sends one request at a time, with all questions that have come since the previous one. So no answer is
 * older than its question. `gapMs` is the least time between two requests.
 */
export function sharedRequest<Question, Answer>(
  closing: AbortSignal,
  request: (questions: readonly Question[]) => Promise<Answer>,
  gapMs = kafkaLookupMs,
): (question: Question) => Promise<Answer> {
  const questions: Question[] = [];
  let next: Promise<Answer> | undefined;
  let nextMs = 0;
  const send = async (): Promise<Answer> => {
    await next?.catch(() => {});
    await pause(Math.max(0, nextMs - systemClock.monotonicMs()), closing);
    nextMs = systemClock.monotonicMs() + gapMs;
    return await request(questions.splice(0));
  };
  return (question) => questions.push(question) > 1 ? next! : next = send();
}

/** A partition in a request. */
export interface TopicPartition {
  readonly name: string;
  readonly partitionIndex: number;
}

export interface OffsetQuestion extends TopicPartition {
  readonly currentLeaderEpoch: number;
  readonly timestamp: bigint;
}

/** The form in which requests list partitions. Of entries for the same partition, the last one counts. */
export function byTopic<Entry extends TopicPartition>(
  entries: Iterable<Entry>,
): { name: string; partitions: Entry[] }[] {
  const once = new Map(Array.from(entries, (each) => [keyOf(each), each]));
  return Array.from(
    Map.groupBy(once.values(), ({ name }) => name),
    ([name, partitions]) => ({ name, partitions }),
  );
}

/** Returns the function that finds a partition in an answer. */
export function byPartition<Answer extends { partitionIndex: number }>(
  topics: readonly { name: string; partitions: readonly Answer[] }[],
): (partition: TopicPartition) => Answer | undefined {
  const answers = new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map((each) => [keyOf({ ...each, name }), each] as const)
    ),
  );
  return (partition) => answers.get(keyOf(partition));
}

function keyOf({ name, partitionIndex }: TopicPartition): string {
  return `${name} ${partitionIndex}`;
}
