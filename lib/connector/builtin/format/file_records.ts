/** Makes records of the rows of one file or object, and logs the rows that are unreadable. */
import { Buffer } from "node:buffer";
import type { Log } from "../../../base/log.ts";
import type { CursorRecord } from "../../cursor_record.ts";
import { type Row, unreadableType } from "./row.ts";

export class FileRecords {
  readonly #file: string;
  readonly #recordType: string;
  readonly #log: Log;
  #faults = 0;

  constructor(file: string, recordType: string, log: Log) {
    this.#file = file;
    this.#recordType = recordType;
    this.#log = log;
  }

  /** `key` is the idempotency key. The cursor is no good for that, as it also names other files. */
  of({ end, payload, fault }: Row, key: string, cursor: string): CursorRecord {
    if (fault !== undefined) {
      return { ...this.unreadable(fault, key, cursor), payload };
    }
    return {
      cursor,
      id: { idempotencyKey: Buffer.from(key) },
      recordType: this.#recordType,
      payload,
      metadata: { file: this.#file, line: `${end.line}` },
    };
  }

  unreadable(fault: string, key: string, cursor: string): CursorRecord {
    const file = this.#file;
    const error = `Cannot read ${JSON.stringify(file)}: ${fault}`;
    // A wrong option makes every line unreadable, so only the 1st, 10th, 100th, … is logged.
    if (Number.isInteger(Math.log10(++this.#faults))) {
      this.#log.warn(`Unreadable input passed on as ${unreadableType}`, {
        error,
        count: this.#faults,
      });
    }
    return {
      cursor,
      id: { idempotencyKey: Buffer.from(key) },
      recordType: unreadableType,
      metadata: { file, error },
    };
  }
}
