/** Sums up dead letters for people: their number, and the first reasons. */
import type { DeadLetter } from "../../../../proto/messages/dead_letters.ts";

/** Reasons of dead letters that `push` and `once` print. Further ones are only counted. */
const letterReasonsShown = 5;

export interface LetterReason {
  readonly stage: string;
  readonly count: number;
  /** The reason of the first dead letter. Others can differ in numbers and quoted values. */
  readonly reason: string;
}

export class LetterReasons {
  count = 0;
  /** True if a source could not read a part of a file. */
  hasUnreadableFile = false;
  readonly #reasons = new Map<string, LetterReason>();

  get first(): readonly LetterReason[] {
    return [...this.#reasons.values()];
  }

  /** One indented line for each of the first reasons. */
  get lines(): readonly string[] {
    return this.first.map(({ stage, count, reason }) =>
      `  ${count} at "${stage}": ${reason}`
    );
  }

  add(
    { stageId: stage, errorMessage, record }: Pick<
      DeadLetter,
      "stageId" | "errorMessage" | "record"
    >,
  ): void {
    this.count++;
    const { file, line, error } = record?.metadata ?? {};
    if (file && error) this.hasUnreadableFile = true;
    const kind = `${stage} ${errorMessage.replace(/\d+|"[^"]*"/g, "")}`;
    const known = this.#reasons.get(kind);
    if (!known && this.#reasons.size >= letterReasonsShown) return;
    // The reason of an unreadable record names its place already.
    const place = file && line && !error ? `${file}, line ${line}: ` : "";
    this.#reasons.set(kind, {
      stage,
      count: (known?.count ?? 0) + 1,
      reason: known?.reason ?? place + errorMessage,
    });
  }
}

export function lettersText(count: number): string {
  return `${count} dead ${count === 1 ? "letter" : "letters"}`;
}
