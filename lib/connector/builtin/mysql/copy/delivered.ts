/**
 * Remembers the transactions that a target may have. A target can be ahead of the stored cursor, so the cursor does
 * not show every loss in a failover. The target would keep the lost changes, and skip new ones as repeats.
 */
import { inTime } from "../../../../base/pause.ts";
import type { StageMemory } from "../../../contract.ts";
import { GtidSet } from "../binlog/gtid_set.ts";
import { compared } from "../changes/gaps.ts";
import type { ServerLog } from "../changes/server_log.ts";
import { mysqlLastSaveMs } from "../limits.ts";
import type { CopyState } from "./copy_state.ts";

const noteName = "delivered";

/** The stored form. Later versions must read it. */
interface Note {
  readonly origin: string;
  /** The ids of the last read, and of its server. */
  readonly read: string;
  readonly server: number;
  /** Undefined while that read runs, and if its router has died. */
  readonly gtids?: string;
  /** A cursor with this offset is from before a loss. */
  readonly outdated: number | undefined;
}

export class Delivered {
  readonly #memory: StageMemory | undefined;
  #note: Note | undefined;
  /** What earlier reads may have delivered. */
  #earlier = GtidSet.parse("");

  constructor(memory: StageMemory | undefined) {
    this.#memory = memory;
  }

  /** Comes before the first record of a read. True if a target may have changes that this server lacks. */
  async begin(
    { origin, offset }: Pick<CopyState, "origin" | "offset">,
    log: ServerLog,
  ): Promise<boolean> {
    const last = await this.#load(), { server } = log;
    let isAhead = false;
    if (last?.origin === origin) {
      const gtids = last.gtids !== undefined
        ? GtidSet.parse(last.gtids)
        : last.server === server && log.executed;
      if (gtids && last.outdated !== offset && !compared(gtids, log).lacking) {
        this.#earlier = gtids;
      } else isAhead = true;
    }
    const read = crypto.randomUUID(), outdated = isAhead ? offset : undefined;
    await this.#save(this.#note = { origin, read, server, outdated });
    return isAhead;
  }

  /** All tables are copied again, so earlier reads no longer count. */
  forget(): void {
    this.#earlier = GtidSet.parse("");
  }

  /** If this fails, the read counts as that of a router that has died. */
  async end(sent: GtidSet): Promise<void> {
    const note = this.#note!, gtids = `${this.#earlier.union(sent)}`;
    const saving = this.#load().then((last) =>
      last?.read === note.read ? this.#save({ ...note, gtids }) : undefined
    );
    await inTime(mysqlLastSaveMs, saving.catch(() => {}));
  }

  async #load(): Promise<Note | null> {
    return JSON.parse(await this.#memory?.load(noteName) ?? "null");
  }

  async #save(note: Note): Promise<void> {
    await this.#memory?.save(noteName, JSON.stringify(note));
  }
}
