/**
 * Finds the dead letters that a push has made. An ack does not say how its record was settled, so
 * this compares the new dead letters of each router with the numbers of the pushed records.
 */
import {
  Code,
  ConveyorError,
  hasCode,
  messageOf,
} from "../../../base/errors.ts";
import type { DeadLetter } from "../../../../proto/messages/dead_letters.ts";
import type { Timestamp } from "../../../../proto/messages/google.ts";
import type { RecordOutcome } from "../../../../clients/push_ledger.ts";
import type { Session } from "../../session.ts";

interface PushedRange {
  readonly sourceId: string;
  readonly partition: number;
  first: bigint;
  last: bigint;
}

export class PushedLetters {
  readonly #session: Session;
  /** By router, the time of its latest dead letter before the push. Clocks can differ. */
  readonly #newest = new Map<string, Timestamp | undefined>();
  /** Why the dead letters cannot be read. The role of a source may not read them. */
  #failure: unknown;
  /** The ids of the pushed records. They are all in one fresh partition. */
  #pushed: PushedRange | undefined;

  private constructor(session: Session) {
    this.#session = session;
  }

  static async start(session: Session): Promise<PushedLetters> {
    const pushed = new PushedLetters(session);
    await Promise.all(session.routers.map(async (router) => {
      await using letters = await session.letters(router);
      pushed.#newest.set(router, (await letters.stats()).newest);
    })).catch((error) => pushed.#failure = error);
    return pushed;
  }

  /** Throws PermissionDenied if the caller's role may not read dead letters. */
  requireRight(): void {
    if (!hasCode(this.#failure, Code.PermissionDenied)) return;
    throw new ConveyorError(
      Code.PermissionDenied,
      `Cannot push with --fail-on-dead-letters: ${messageOf(this.#failure)}`,
    );
  }

  /** The numbers of a push only rise, but its acks can come in any order. */
  add(outcomes: readonly RecordOutcome[]): void {
    for (const { id } of outcomes) {
      const { sourceId = "", partition = 0, sequenceNumber: number = 0n } = id;
      this.#pushed ??= { sourceId, partition, first: number, last: number };
      if (number < this.#pushed.first) this.#pushed.first = number;
      if (number > this.#pushed.last) this.#pushed.last = number;
    }
  }

  async *list(): AsyncGenerator<DeadLetter> {
    const range = this.#pushed;
    if (range === undefined) return;
    if (this.#failure) throw this.#failure;
    for (const [router, failedFrom] of this.#newest) {
      await using letters = await this.#session.letters(router);
      for await (const letter of letters.list({ failedFrom })) {
        const id = (letter.sourceRecord ?? letter.record)?.id;
        if (
          id?.sourceId === range.sourceId && id.partition === range.partition &&
          id.sequenceNumber >= range.first && id.sequenceNumber <= range.last
        ) yield letter;
      }
    }
  }
}
