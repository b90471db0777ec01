/**
 * Finds the dead letters that a push has made. An ack does not say how its record was settled, so
 * this compares the new dead letters of each router with the numbers of the pushed records.
 */
import { Code, ConveyorError, hasCode, messageOf } from "../../base/errors.ts";
import type { DeadLetter } from "../../../proto/messages/dead_letters.ts";
import type { Timestamp } from "../../../proto/messages/google.ts";
import type { RecordOutcome } from "../../../clients/push_ledger.ts";
import type { Session } from "../session.ts";

export class PushedLetters {
  readonly #session: Session;
  /** By router, the time of its latest dead letter before the push. Clocks can differ. */
  readonly #newest = new Map<string, Timestamp | undefined>();
  /** Why the dead letters cannot be read. The role of a source may not read them. */
  #failure: unknown;
  #sourceId: string | undefined;
  /** The pushed numbers by partition. A push moves to another partition if it meets a second producer. */
  readonly #ranges = new Map<number, { first: bigint; last: bigint }>();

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
      const { sourceId, partition = 0, sequenceNumber: number = 0n } = id;
      const range = this.#ranges.get(partition);
      this.#sourceId = sourceId;
      if (!range) this.#ranges.set(partition, { first: number, last: number });
      else if (number < range.first) range.first = number;
      else if (number > range.last) range.last = number;
    }
  }

  async *list(): AsyncGenerator<DeadLetter> {
    if (this.#ranges.size === 0) return;
    if (this.#failure) throw this.#failure;
    for (const [router, failedFrom] of this.#newest) {
      await using letters = await this.#session.letters(router);
      for await (const letter of letters.list({ failedFrom })) {
        const id = (letter.sourceRecord ?? letter.record)?.id;
        const range = id && this.#ranges.get(id.partition);
        if (
          range && id.sourceId === this.#sourceId &&
          id.sequenceNumber >= range.first && id.sequenceNumber <= range.last
        ) yield letter;
      }
    }
  }
}
