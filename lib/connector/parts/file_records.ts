/** Makes records of the rows of one file or object, and logs the rows that are unreadable. */
import type { CursorRecord } from "../kit/cursor_record.ts";
import type { StageContext } from "../contract.ts";
import { sourceKey } from "./source_key.ts";
import { type Row, unreadableType } from "../../formats/row.ts";

export class FileRecords {
  readonly #file: string;
  readonly #recordType: string;
  readonly #stage: StageContext;
  #faults = 0;

  constructor(file: string, recordType: string, stage: StageContext) {
    this.#file = file;
    this.#recordType = recordType;
    this.#stage = stage;
  }

  /** `key` identifies the row. The cursor cannot do that, because it also names other files. */
  of({ end, payload, fault }: Row, key: string, cursor: string): CursorRecord {
    if (fault !== undefined) {
      return { ...this.unreadable(fault, key, cursor), payload };
    }
    return {
      cursor,
      id: { idempotencyKey: sourceKey(this.#stage, key) },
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
      this.#stage.log.warn(`Unreadable input passed on as ${unreadableType}`, {
        error,
        count: this.#faults,
      });
    }
    return {
      cursor,
      id: { idempotencyKey: sourceKey(this.#stage, key) },
      recordType: unreadableType,
      metadata: { file, error },
    };
  }
}
