/** The sink service behind a source under test. It can stop answering after any number of rows. */
import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { until } from "../../fixtures/time/until.ts";

export class Receiver {
  /** The rows that the receiver has acknowledged, with their repeats. */
  readonly rows: string[] = [];
  /** The metadata of the records that it has acknowledged. */
  readonly metadata: Record["metadata"][] = [];
  /** With this number of rows the receiver holds each batch without an answer. */
  limit = Infinity;
  /** The number of batches that it holds now. */
  held = 0;
  rowsIn = (payload: Uint8Array): readonly string[] => [textOf(payload)];
  /** Runs before each answer. */
  beforeAnswer = (): Promise<void> => Promise.resolve();
  /** The idempotency key and the first row of each record, acknowledged or not. */
  readonly #offered: { readonly key: string; readonly row: string }[] = [];

  async write(records: readonly Record[], signal: AbortSignal): Promise<void> {
    const rows = records.flatMap(({ id, payload }) => {
      const rows = this.rowsIn(payload);
      this.#offered.push({ key: id!.idempotencyKey.toHex(), row: rows[0]! });
      return rows;
    });
    if (this.rows.length >= this.limit) {
      this.held++;
      await until(() => signal.aborted || this.rows.length < this.limit);
      this.held--;
    }
    await this.beforeAnswer();
    if (signal.aborted) {
      throw new ConveyorError(Code.Unavailable, "The call has ended");
    }
    for (const row of rows) this.rows.push(row);
    for (const { metadata } of records) this.metadata.push({ ...metadata });
  }

  /** Fails if a sink that drops repeats by their key would lose a row. */
  assertDistinctKeys(): void {
    this.#assertOne("row", "key");
  }

  /** Fails if a sink that drops repeats by their key would store a row twice. */
  assertStableKeys(): void {
    this.#assertOne("key", "row");
  }

  #assertOne(part: "key" | "row", per: "key" | "row"): void {
    const last = new Map(this.#offered.map((each) => [each[per], each[part]]));
    for (const each of this.#offered) {
      assertEquals(
        last.get(each[per]),
        each[part],
        `the ${per} ${each[per]} has two ${part}s`,
      );
    }
  }
}
