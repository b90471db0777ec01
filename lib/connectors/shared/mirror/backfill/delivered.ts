/**
 * Remembers the transactions that a target may have. A target can be ahead of the stored cursor, so the cursor does
 * not show every loss in a failover. The target would keep the lost changes, and skip new ones as repeats.
 */
import { inTime } from "../../../../base/pause.ts";
import type { StageMemory } from "../../contract/contract.ts";
import type { CopyProgress } from "./progress.ts";

/** Time for the cluster to store what an ending read has sent. Without that, a failover costs a copy. */
const deliveredSaveMs = 2_000;

export const aheadWarning =
  "All tables are copied again, because the server may lack transactions that were delivered before a failover";

const noteName = "delivered";

/** The server of a read. Each source has its own text for a set of transactions. */
export interface Primary {
  /** It changes in a failover. */
  readonly id: number;
  readonly transactions: string;
  /** True if it has these transactions of the primary with this id. */
  has(transactions: string, id: number): boolean | Promise<boolean>;
  union(first: string, second: string): string;
}

/** The stored form. Later versions must read it. */
interface Note {
  readonly origin: string;
  /** The ids of the last read, and of its server. */
  readonly read: string;
  readonly server: number;
  /** Undefined while that read runs, and if its router has died. */
  readonly sent?: string;
  /** A cursor with this offset is from before a loss. */
  readonly outdated: number | undefined;
}

export class Delivered {
  readonly #memory: StageMemory | undefined;
  #begun: { readonly note: Note; readonly primary: Primary } | undefined;
  /** What earlier reads may have delivered. */
  #earlier: string | undefined;

  constructor(memory: StageMemory | undefined) {
    this.#memory = memory;
  }

  /** Comes before the first record of a read. True if a target may have changes that this server lacks. */
  async begin(
    { origin, offset }: Pick<CopyProgress, "origin" | "offset">,
    primary: Primary,
  ): Promise<boolean> {
    const last = await this.#load(), { id: server, transactions } = primary;
    let isAhead = false;
    if (last?.origin === origin) {
      const sent = last.sent ??
        (last.server === server ? transactions : undefined);
      isAhead = sent === undefined || last.outdated === offset ||
        !await primary.has(sent, last.server);
      if (!isAhead) this.#earlier = sent;
    }
    const read = crypto.randomUUID(), outdated = isAhead ? offset : undefined;
    const note = { origin, read, server, outdated };
    await this.#save(note);
    this.#begun = { note, primary };
    return isAhead;
  }

  /** All tables are copied again, so earlier reads no longer count. */
  forget(): void {
    this.#earlier = undefined;
  }

  /** Stores what the read has sent, if it has begun. If this fails, the read counts as that of a router that has died. */
  async end(transactions: string): Promise<void> {
    if (!this.#begun) return;
    const { note, primary } = this.#begun;
    const sent = primary.union(this.#earlier ?? transactions, transactions);
    const saving = this.#load().then((last) =>
      last?.read === note.read ? this.#save({ ...note, sent }) : undefined
    );
    await inTime(deliveredSaveMs, saving.catch(() => {}));
  }

  async #load(): Promise<Note | null> {
    return JSON.parse(await this.#memory?.load(noteName) ?? "null");
  }

  async #save(note: Note): Promise<void> {
    await this.#memory?.save(noteName, JSON.stringify(note));
  }
}
