/**
 * Checks that a service returns one result for each record that it was sent, and no other. Without
 * this check, a missing or foreign result would lose a record silently.
 */
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../lib/base/errors.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record, RecordId } from "../proto/messages/common.ts";

/** Tracks the records that were sent and have no result yet. */
export class UnansweredRecords {
  readonly #path: string;
  readonly #owed = new Map<string, number>();
  #count = 0;

  /** `path` names the method in errors. */
  constructor(path: string) {
    this.#path = path;
  }

  /** Records without a result. */
  get count(): number {
    return this.#count;
  }

  /** Adds the records of a batch before it is sent. */
  sendAll(records: unknown, field: string): void {
    if (records === undefined) return;
    if (!Array.isArray(records)) {
      throw invalidArgument(field, "must be an array", records);
    }
    records.forEach((record, i) => this.send(record, `${field}[${i}]`));
  }

  /** Adds a record before it is sent. One without identity is InvalidArgument. */
  send(record: Pick<MessageInit<Record>, "id">, field: string): void {
    const id: MessageInit<RecordId> = record?.id ?? {};
    const sourceId: unknown = id.sourceId;
    // A string that is not well-formed changes when it is encoded, and its result would match no
    // record.
    if (
      typeof sourceId !== "string" || sourceId === "" ||
      !sourceId.isWellFormed()
    ) {
      throw invalidArgument(
        `${field}.id.sourceId`,
        "must be a non-empty string of well-formed Unicode",
        sourceId,
      );
    }
    const key = keyOf(id);
    this.#owed.set(key, (this.#owed.get(key) ?? 0) + 1);
    this.#count++;
  }

  /** Takes a result. If no record waits for it, this is DataLoss. */
  settle(id: RecordId | undefined): void {
    if (!id) throw this.#broken("it has a result without a record id");
    const key = keyOf(id);
    const owed = this.#owed.get(key);
    if (owed === undefined) {
      throw this.#broken(
        `it has a result for record ${
          shown(key)
        }, which was not sent or has one already`,
      );
    }
    if (owed === 1) this.#owed.delete(key);
    else this.#owed.set(key, owed - 1);
    this.#count--;
  }

  /** Checks at the end that no record is without a result. Else this is DataLoss. */
  finish(): void {
    if (this.#count === 0) return;
    const [first] = this.#owed.keys();
    throw this.#broken(
      `it has no result for ${this.#count} records, the first being ${
        shown(first!)
      }`,
    );
  }

  #broken(what: string): ConveyorError {
    return new ConveyorError(
      Code.DataLoss,
      `Cannot trust the answer of "${this.#path}": ${what}`,
    );
  }
}

/** The source is last because it may hold any character: so keys are unique. */
export function keyOf(id: MessageInit<RecordId>): string {
  return `${id.partition ?? 0}/${id.sequenceNumber ?? 0n}/${id.sourceId ?? ""}`;
}

function shown(key: string): string {
  const [partition, sequence] = key.split("/", 2);
  const sourceId = key.slice(`${partition}/${sequence}/`.length);
  return `${quote(sourceId)}/${partition}/${sequence}`;
}
