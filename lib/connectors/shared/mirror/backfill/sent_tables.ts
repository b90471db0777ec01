/**
 * Notes each table that a source no longer sends, because its copy then looks current and is not. It also notes the
 * first tables of each mirror behind a function. Any later table has a name that the function may not know.
 */
import type {
  StageContext,
  StageMemory,
  TableName,
} from "../../contract/contract.ts";
import { digest } from "../../contract/digest.ts";
import { unfollowedName } from "../copy_report.ts";
import type { CopyProgress } from "./progress.ts";

/** Copies that the status names because their source no longer sends them. It forgets the oldest. */
const unfollowedTablesMax = 20;

/** The name of the text in the memory of the stage. */
const sentName = "sent";

/** The stored form: `schema.table` by id. Later versions must read it. */
type Names = Readonly<Record<string, string>>;

/** The text with this name has the first tables of a mirror, as a list of `schema.table`. Later versions must read it. */
function firstName(mirrorId: string): string {
  return `first-${digest([mirrorId]).slice(0, 16)}`;
}

/** `memory` is that of the source. Undefined until the source has listed its tables. */
export async function firstTables(
  memory: StageMemory,
  mirrorId: string,
): Promise<string[] | undefined> {
  // The source stores the first tables before it adds a later one to this text.
  const sent = await memory.load(sentName);
  const first = await memory.load(firstName(mirrorId)) ?? sent;
  return first === undefined ? undefined : Object.values(JSON.parse(first));
}

type Stage = Pick<StageContext, "log" | "memory" | "sinksBehind">;

export class SentTables {
  readonly #stage: Stage;
  #text: string | undefined;
  #followed: CopyProgress["tables"] | undefined;

  /** Without a memory, a table that goes between two reads is not noticed. */
  constructor(stage: Stage) {
    this.#stage = stage;
  }

  /** `found` lacks the tables that are being altered. */
  async follow(
    { tables }: Pick<CopyProgress, "tables">,
    found: readonly (TableName & { readonly id: number })[],
  ): Promise<void> {
    if (tables === this.#followed) return;
    const { log, memory } = this.#stage;
    const stored = this.#text ?? await memory?.load(sentName);
    const before = Object.entries(JSON.parse(stored ?? "{}") as Names);
    const now: Names = Object.fromEntries([
      ...before.filter(([id]) => id in tables),
      ...found.map(({ id, schema, name }) => [id, `${schema}.${name}`]),
    ]);
    const taken = new Set(Object.values(now)), text = JSON.stringify(now);
    const left = before.flatMap(([id, table]) =>
      id in now || taken.has(table) ? [] : table
    );
    for (const table of left) {
      log.warn(
        "Table was dropped or has left the mirror: its copy keeps the old rows",
        { table },
      );
    }
    await this.#noteFirst(JSON.parse(stored ?? text));
    if (text !== stored) {
      await this.#noteUnfollowed(left, taken);
      await memory?.save(sentName, text);
    }
    this.#text = text;
    this.#followed = tables;
  }

  async #noteFirst(names: Names): Promise<void> {
    const { memory, sinksBehind } = this.#stage;
    for (const id of (await sinksBehind?.())?.indirectMirrors ?? []) {
      if (await memory?.load(firstName(id)) !== undefined) continue;
      await memory?.save(firstName(id), JSON.stringify(Object.values(names)));
    }
  }

  async #noteUnfollowed(left: string[], sent: Set<string>): Promise<void> {
    const { memory } = this.#stage;
    const stored = await memory?.load(unfollowedName) ?? "[]";
    const names = new Set([...JSON.parse(stored), ...left]).difference(sent);
    const text = JSON.stringify([...names].slice(-unfollowedTablesMax));
    if (text !== stored) await memory?.save(unfollowedName, text);
  }
}
