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
  #first: RecordOutcome["id"] | undefined;
  #lastNumber = 0n;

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
    const first = outcomes[0]!.id, last = numberOf(outcomes.at(-1)!.id);
    if (!this.#first || numberOf(first) < numberOf(this.#first)) {
      this.#first = first;
    }
    if (last > this.#lastNumber) this.#lastNumber = last;
  }

  async *list(): AsyncGenerator<DeadLetter> {
    const first = this.#first;
    if (!first) return;
    if (this.#failure) throw this.#failure;
    for (const [router, failedFrom] of this.#newest) {
      await using letters = await this.#session.letters(router);
      for await (const letter of letters.list({ failedFrom })) {
        const id = (letter.sourceRecord ?? letter.record)?.id;
        if (
          id && id.sourceId === first.sourceId &&
          id.partition === (first.partition ?? 0) &&
          id.sequenceNumber >= numberOf(first) &&
          id.sequenceNumber <= this.#lastNumber
        ) yield letter;
      }
    }
  }
}

function numberOf({ sequenceNumber = 0n }: RecordOutcome["id"]): bigint {
  return BigInt(sequenceNumber);
}
