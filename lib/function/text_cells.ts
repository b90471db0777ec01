/** Warns once if a function gets cells of CSV that look like numbers or booleans, because `"19.90" + 5` is `"19.905"`. */
import { log } from "../base/log.ts";
import { BatchView } from "../data/batch_view.ts";
import { readJson } from "../data/json_reader.ts";
import {
  hintBatchesEvery,
  hintBatchesFirst,
  hintNamesMax,
  hintRecordsMax,
} from "./limits.ts";

/** A number with a zero in front is a code. */
const value = /^\s*(-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?|true|false)\s*$/i;

const conversion = /\b(Number|BigInt|parseFloat|parseInt)\([^()+]*\)/;
const harmless = new RegExp(`${conversion.source}|[{,]\\s*\\w+:`, "g");

export class TextCells {
  readonly #name: string;
  readonly #code: string;
  #calls = 0;
  #hasWarned = false;

  constructor(name: string, code: string) {
    this.#name = name;
    this.#code = code;
  }

  /** Takes a serialized ProcessBatchRequest. */
  look(request: Uint8Array): void {
    const call = this.#calls++;
    const isSample = call < hintBatchesFirst || call % hintBatchesEvery === 0;
    if (this.#hasWarned || !isSample) return;
    const names = valueColumns(BatchView.ofRequest(request));
    if (names.length === 0 || converts(this.#code, names)) return;
    this.#hasWarned = true;
    log.warn(
      'Function gets numbers or booleans as text, so "19.90" + 5 is "19.905" and "false" is true. Set "types: auto" on the source',
      {
        function: this.#name,
        columns: names.slice(0, hintNamesMax).join(", "),
      },
    );
  }
}

/** The columns in which most cells that are not empty look like a value. */
function valueColumns(batch: BatchView): readonly string[] {
  const scores = new Map<string, number>(), { starts, ends } = batch.payloads;
  for (let i = 0; i < Math.min(batch.count, hintRecordsMax); i++) {
    if (batch.cells(i) === undefined) continue;
    const row = readJson(batch, starts[i]!, ends[i]!, Number);
    for (const [name, cell] of Object.entries(row ?? {})) {
      if (typeof cell !== "string" || cell === "") continue;
      scores.set(name, (scores.get(name) ?? 0) + (value.test(cell) ? 1 : -1));
    }
  }
  return [...scores.keys()].filter((name) => scores.get(name)! > 0);
}

/** True if the code names these columns only in calls such as `Number(record.json.total)`, and as keys. */
function converts(code: string, names: readonly string[]): boolean {
  const isNamed = (text: string) =>
    names.some((name) =>
      new RegExp(`(?<!\\w)${RegExp.escape(name)}(?!\\w)`).test(text)
    );
  return isNamed(code) && conversion.test(code) &&
    !isNamed(code.replace(harmless, ""));
}
