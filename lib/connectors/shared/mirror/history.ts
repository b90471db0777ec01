/**
 * What a mirror has written, as the cluster remembers it. The target cannot tell that it was restored
 * from a backup, but it then lacks a position or a mark that is kept here.
 */
import { inTime, pause } from "../../../base/pause.ts";
import type { StageContext, TableName } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import { mirrorMarksMax, mirrorRememberMs } from "./limits.ts";
import { mirrorStop, tableLabel } from "./stops.ts";
import { shellWord } from "../../../base/option_words.ts";

/** With more tables than this, a mirror waits longer before it stores its position, in proportion. */
const mirrorMarksPerSave = 100;
/** A write of a mirror waits this long for the acceptance of its gap. Then the stage stops, and tries again. */
const mirrorGapWaitMs = 500;

/** The name of the history in the memory of its stage. */
export const historyName = "history";

/** The stored form. Later versions must read it. */
interface Written {
  readonly origin: string;
  /** The positions of the last write, and of the start of the last copy. */
  position: string;
  since: string;
  /** For a target without a position of its own: the mark of each table, by a digest of its name. */
  marks?: Record<string, string>;
}

export class History {
  readonly #stage: StageContext;
  readonly #closing = new AbortController();
  #written: Written = { origin: "", position: "", since: "" };
  #markCount = 0;
  /** The text that the cluster is known to have, and the text of the last save that has begun. */
  #saved = "";
  #sent = "";
  #saving: Promise<void> | undefined;
  #hasBegunCopy = false;
  /** The last accepted gap, with the start of the first copy after it once that is known. */
  #accepted: { readonly origin: string; copyStart?: string } | undefined;

  constructor(stage: StageContext) {
    this.#stage = stage;
  }

  /** The last position that any router is known to have written. */
  async load(origin: string): Promise<string> {
    const own = [this.#saved, this.#sent];
    const text = await this.#stage.memory?.load(historyName);
    const isNew = this.#written.origin !== origin;
    if (isNew) this.#written = { origin, position: "", since: "" };
    // The stage may have been a source with a cursor of its own.
    if (text?.startsWith(`{"origin":${JSON.stringify(origin)},"position":`)) {
      const { position, since, marks }: Written = JSON.parse(text);
      this.#raise("position", position);
      this.#raise("since", since);
      if (isNew || !own.includes(text) && text !== this.#sent) {
        if (marks) this.#written.marks = marks;
        this.#saved = text;
      }
    }
    this.#markCount = Object.keys(this.#written.marks ?? {}).length;
    return this.#written.position;
  }

  /** Stores a committed position soon, so that no write waits for the cluster. */
  wrote(position: string): void {
    if (this.#raise("position", position)) this.#saving ??= this.#keepSaving();
  }

  markOf(table: TableName): string | undefined {
    return this.#written.marks?.[idOf(table)];
  }

  /** Stores soon what the target of the table must have from now on. Undefined forgets the mark. */
  mark(table: TableName, mark: string | undefined): void {
    const marks = this.#written.marks ??= {}, id = idOf(table);
    if (marks[id] === mark) return;
    if (id in marks) this.#markCount--;
    if (mark === undefined) delete marks[id];
    else if (id in marks || this.#markCount < mirrorMarksMax) marks[id] = mark;
    if (id in marks) this.#markCount++;
    this.#saving ??= this.#keepSaving();
  }

  /** `keep` stores it, so the copies of one batch share a save. */
  beganCopy(position: string): void {
    if (!this.#raise("since", position)) return;
    if (this.#accepted) this.#accepted.copyStart ??= position;
    this.#hasBegunCopy = true;
  }

  /** Resolves when the cluster knows the start of the last copy. */
  async keep(): Promise<void> {
    if (this.#hasBegunCopy) await this.save();
    this.#hasBegunCopy = false;
  }

  /**
   * Reports the loss of rows as a gap, and throws unless an operator has accepted it, which asks for a new
   * copy of all tables. The acceptance holds for each table until a copy begins, so a later loss is a new gap.
   * A batch can fail after the start of that copy. Its earlier records then come again, and are no new gap.
   */
  async requireAccepted(
    source: TableName,
    position: string,
    what: string,
  ): Promise<void> {
    const { gaps, pipelineId } = this.#stage, accepted = this.#accepted;
    if (
      accepted?.origin === this.#written.origin &&
      position < (accepted.copyStart ?? "")
    ) return;
    if (gaps) {
      await this.load(this.#written.origin);
      const { origin, since } = this.#written, waiting = new AbortController();
      await gaps.keep({ kind: "gap", id: `${origin}/${since}`, what });
      const passing = gaps.pass(waiting.signal).then(() => true);
      if (
        await inTime(mirrorGapWaitMs, passing).finally(() => waiting.abort())
      ) return void (this.#accepted = { origin });
    }
    throw mirrorStop(
      `The mirror stops at table ${
        tableLabel(source)
      }. ${what}. Run: conveyor recopy ${shellWord(pipelineId)}`,
    );
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#saving;
  }

  #raise(field: "position" | "since", value: string): boolean {
    if (value <= this.#written[field]) return false;
    this.#written[field] = value;
    return true;
  }

  async #keepSaving(): Promise<void> {
    const { signal } = this.#closing;
    do {
      await pause(
        mirrorRememberMs * Math.max(1, this.#markCount / mirrorMarksPerSave),
        signal,
      );
      await this.save().catch(() => {});
    } while (!signal.aborted && this.#saved !== JSON.stringify(this.#written));
    this.#saving = undefined;
  }

  /** Resolves when the cluster has all of it. */
  async save(): Promise<void> {
    const text = this.#sent = JSON.stringify(this.#written);
    await this.#stage.memory?.save(historyName, text);
    this.#saved = text;
  }
}

/** The position of the last write. `text` can also be the cursor of a source that had the stage's id. */
export function positionIn(text = ""): string {
  return /,"position":"([^"]*)"/.exec(text)?.[1] ?? "";
}

function idOf({ schema, name }: TableName): string {
  return digest([schema, name]).slice(0, 12);
}
