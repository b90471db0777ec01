/**
 * Stores the dead letters of a sidecar in the cluster, as a pod has no disk that outlives it. A
 * record is settled when a router has stored its dead letter. Until then its stage keeps the record.
 */
import type { DeadLetterClient } from "../../clients/dead_letter_client.ts";
import type { MessageInit } from "../../proto/codec.ts";
import type { DeadLetter } from "../../proto/messages/dead_letters.ts";
import { recordCodec } from "../../proto/shared_codecs.ts";
import type { Clock } from "../base/clock.ts";
import type { Random } from "../base/random.ts";
import { timestampOf } from "../base/wire_time.ts";
import { LetterIds } from "../records/dead_letters/letter_id.ts";
import type { DeadLetterPort, FailedRecord } from "../records/flow/ports.ts";
import { letterBytesAtOnce } from "../records/limits.ts";

export class ClusterLetters implements DeadLetterPort {
  readonly #letters: Pick<DeadLetterClient, "keep">;
  readonly #clock: Clock;
  /** A dead letter that is sent again keeps its id, so that it is stored once. */
  readonly #named: WeakMap<FailedRecord, string> = new WeakMap();
  readonly #ids: LetterIds;
  /** Dead letters produced by replays in flight, by their `replayOf`. */
  readonly #collected: Map<string, MessageInit<DeadLetter>[]> = new Map();
  #replays = 0;

  constructor(
    letters: Pick<DeadLetterClient, "keep">,
    clock: Clock,
    random: Random,
  ) {
    this.#letters = letters;
    this.#clock = clock;
    // Used instead of a node number in ids, and larger than any of these.
    const sidecar = 2 ** 52 + Math.floor(random() * 2 ** 52);
    this.#ids = new LetterIds(sidecar, undefined);
  }

  /** The router applies the limits of the pipeline. */
  async put(letters: readonly FailedRecord[]): Promise<number> {
    const others = letters.filter((letter) => !this.#collect(letter));
    if (others.length > 0) {
      await this.#letters.keep(others.map((letter) => ({
        ...messageOf(letter),
        deadLetterId: this.#idOf(letter),
      })));
    }
    return letters.length;
  }

  /**
   * Runs a replay under its own id. Resolves with its result and the dead letters that it produced.
   * The caller stores these, not the cluster.
   */
  async collect<T>(
    replay: (letterId: string) => Promise<T>,
  ): Promise<{ outcome: T; left: readonly MessageInit<DeadLetter>[] }> {
    const id = `${++this.#replays}`;
    const left: MessageInit<DeadLetter>[] = [];
    this.#collected.set(id, left);
    try {
      return { outcome: await replay(id), left };
    } finally {
      this.#collected.delete(id);
    }
  }

  /** Whether the caller of the replay stores the dead letter. */
  #collect(letter: FailedRecord): boolean {
    const left = this.#collected.get(letter.replayOf ?? "");
    left?.push(messageOf(letter));
    return left !== undefined;
  }

  #idOf(letter: FailedRecord): string {
    let id = this.#named.get(letter);
    if (id === undefined) {
      id = this.#ids.next(this.#clock.nowMs());
      this.#named.set(letter, id);
    }
    return id;
  }
}

function messageOf(letter: FailedRecord): MessageInit<DeadLetter> {
  const { pipelineId, stageId, errorCode, errorMessage, attempts, lineage } =
    letter;
  const { sourceRecord } = letter;
  // A message that is too large would stop the stage.
  const fits = sourceRecord &&
    sourceRecord.length + letter.record.length <= letterBytesAtOnce;
  return {
    record: recordCodec.decode(letter.record),
    ...fits && { sourceRecord: recordCodec.decode(sourceRecord) },
    pipelineId,
    stageId,
    errorCode,
    errorMessage,
    attempts,
    lineage,
    firstFailure: timestampOf(letter.firstFailureMs),
    lastFailure: timestampOf(letter.lastFailureMs),
  };
}
