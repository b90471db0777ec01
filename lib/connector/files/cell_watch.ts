/** Tries `types: auto` on the first rows of one input, for the columns that have no rule. It changes no row. */
import { ByteWriter } from "../../data/byte_writer.ts";
import { RowTyping } from "../../formats/cells/row_typing.ts";
import type { ReadingLog } from "./reading_log.ts";

export class CellWatch {
  readonly #typing: RowTyping;
  readonly #log: ReadingLog;
  /** Undefined while the sample is open. */
  #copy: ByteWriter | undefined;

  constructor(
    log: ReadingLog,
    place: Record<string, string>,
    input: { readonly header?: string } | "values" = {},
  ) {
    this.#log = log;
    this.#typing = new RowTyping(
      log.unaskedTypes,
      { add: (readings) => log.unasked(readings, place) },
      "sheet" in place,
    );
    if (input === "values") this.#typing.judgeValues();
    else this.#typing.header(input.header ?? "");
  }

  add(payload: Uint8Array, cells: string | undefined): void {
    this.#log.unaskedBytes -= payload.length;
    if (!this.#copy) return this.#typing.look({ payload, cells });
    this.#copy.length = 0;
    this.#typing.apply(this.#copy.raw(payload), 0, cells);
  }

  settle(): void {
    this.#copy ??= new ByteWriter();
    this.#typing.settle();
  }
}
