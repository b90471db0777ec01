/** Notes each table that a source no longer sends, because its copy then looks current and is not. */
import type { Log } from "../../../../base/log.ts";
import type { StageMemory, TableName } from "../../contract/contract.ts";
import { unfollowedName } from "../copy_report.ts";
import type { CopyProgress } from "./progress.ts";
import type { CopiedTable } from "./records.ts";

/** Copies that the status names because their source no longer sends them. It forgets the oldest. */
const unfollowedTablesMax = 20;

/** The name of the text in the memory of the stage. */
export const sentName = "sent";

/** The stored form: `schema.table` by id. Later versions must read it. */
export type SentNames = Readonly<Record<string, string>>;

export class SentTables {
  readonly #log: Log;
  readonly #memory: StageMemory | undefined;
  #names: SentNames | undefined;
  #followed: CopyProgress["tables"] | undefined;

  /** Without a memory, a table that goes between two reads is not noticed. */
  constructor(log: Log, memory: StageMemory | undefined) {
    this.#log = log;
    this.#memory = memory;
  }

  /** `found` lacks the tables that are being altered. */
  async follow(
    { tables }: Pick<CopyProgress, "tables">,
    found: readonly (TableName & { readonly id: number })[],
  ): Promise<void> {
    if (tables === this.#followed) return;
    const stored = await this.#stored();
    const before = Object.entries(stored);
    const now: SentNames = Object.fromEntries([
      ...before.filter(([id]) => id in tables),
      ...found.map(({ id, schema, name }) => [id, `${schema}.${name}`]),
    ]);
    const taken = new Set(Object.values(now)), text = JSON.stringify(now);
    const left = before.flatMap(([id, table]) =>
      id in now || taken.has(table) ? [] : table
    );
    for (const table of left) {
      this.#log.warn(
        "Table was dropped or has left the mirror: its copy keeps the old rows",
        { table },
      );
    }
    if (text !== JSON.stringify(stored)) {
      await this.#noteUnfollowed(left, taken);
      await this.#memory?.save(sentName, text);
    }
    this.#names = now;
    this.#followed = tables;
  }

  /** A change can have a new name of its table before `follow` gets it. A mirror then must find the old name gone. */
  async noteRenames(tables: readonly CopiedTable[]): Promise<void> {
    const stored = await this.#stored();
    const renamed = tables.filter(({ id, name }) =>
      (stored[id] ?? name) !== name
    );
    if (renamed.length === 0) return;
    const now = {
      ...stored,
      ...Object.fromEntries(renamed.map(({ id, name }) => [id, name])),
    };
    await this.#memory?.save(sentName, JSON.stringify(now));
    this.#names = now;
    this.#followed = undefined;
  }

  async #stored(): Promise<SentNames> {
    this.#names ??= JSON.parse(await this.#memory?.load(sentName) ?? "{}");
    return this.#names!;
  }

  async #noteUnfollowed(left: string[], sent: Set<string>): Promise<void> {
    const stored = await this.#memory?.load(unfollowedName) ?? "[]";
    const names = new Set([...JSON.parse(stored), ...left]).difference(sent);
    const text = JSON.stringify([...names].slice(-unfollowedTablesMax));
    if (text !== stored) await this.#memory?.save(unfollowedName, text);
  }
}
