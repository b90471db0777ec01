/** The loop of a copy, without a server. */
import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import type { CursorRecord } from "../../../../../../lib/sdk/cursors/cursor_record.ts";
import { changeEntry } from "../../../../../../lib/core/records/table_change.ts";
import { recordsOf } from "../../../../../fixtures/drivers/batches.ts";
import {
  stageOf,
  textOf,
} from "../../../../../fixtures/drivers/direct_stage.ts";
import { chunkRows, ModelDatabase, ModelRead } from "./model_database.ts";
import { testSeeds } from "../../../../../fixtures/test_seed.ts";

/** Does what the format asks of a sink. Each table starts with a row that only a copy can remove. */
class Target {
  readonly cursors: string[] = [];
  /** The kind of each record. */
  readonly kinds: string[] = [];
  readonly #tables: Map<number, { value: number; position: string }>[];
  #position = "";

  constructor(readonly db: ModelDatabase) {
    this.#tables = db.tables.map(() =>
      new Map([[999, { value: 0, position: "" }]])
    );
  }

  /** Reads from the last cursor to the end, or until `stops`. Returns true at the end. */
  async read(stops = (_: ModelRead) => false): Promise<boolean> {
    const start = {
      signal: new AbortController().signal,
      until: "now",
    } as const;
    const parts = { stage: stageOf(), start, server: "model", progressMs: 0 };
    const read = new ModelRead(this.db, parts, this.cursors.at(-1));
    for await (const event of read.events()) {
      for (const record of recordsOf(event)) this.#apply(record);
      if (stops(read)) return false;
    }
    return true;
  }

  assertEqual(what?: string): void {
    const tables = this.#tables.map((rows) =>
      new Map(rows.entries().map(([id, { value }]) => [id, value]))
    );
    assertEquals(tables, this.db.tables, what);
  }

  #apply({ cursor, skip, key, payload, metadata = {} }: CursorRecord): void {
    this.cursors.push(cursor);
    const position = metadata[changeEntry.position]!;
    if (skip || position < this.#position) return;
    this.#position = position;
    const rows = this.#tables[Number(metadata[changeEntry.table])]!;
    const { kind, since } = JSON.parse(metadata[changeEntry.notice] ?? "{}");
    const { after: value } = JSON.parse(textOf(payload));
    this.kinds.push(kind ?? "row");
    if (kind === "copied") {
      for (const [id, row] of rows) if (row.position < since) rows.delete(id);
    } else if (value !== null) rows.set(+textOf(key), { value, position });
    else if (!kind) rows.delete(+textOf(key));
  }
}

function quiet(sizes: number[]): Target {
  const db = new ModelDatabase(sizes);
  db.meanwhile = () => db.showAll();
  return new Target(db);
}

Deno.test("small tables share a request, and records of one kind follow each other", async () => {
  const target = quiet(Array(150).fill(1));
  await target.read();
  target.assertEqual();
  assertEquals(target.db.requests, 2);
  assertEquals(
    target.kinds.filter((kind, n, all) => kind !== all[n - 1]),
    ["copy", "row", "copied", "copy", "row", "copied"],
  );
});

Deno.test("the next chunk is read while the rows of the last one wait for the pipeline", async () => {
  const target = quiet([3 * chunkRows]);
  await target.read(() => target.kinds.includes("row"));
  await new Promise((resolve) => setTimeout(resolve));
  assertEquals(target.db.requests, 2);
});

Deno.test("a locked table keeps the rows before it, and the status names it", async () => {
  const target = quiet([1, 1, 1]);
  target.db.locked.add(1);
  await target.read(({ copier }) =>
    copier.waitsFor?.waitsFor === "a lock on s.1"
  );
  assertEquals(target.kinds.slice(3), ["row", "copied"]);
  target.db.locked.clear();
  await target.read();
  target.assertEqual();
});

Deno.test("a copy is exact under writes, late commits, requests and crashes", async () => {
  for (const seed of testSeeds(25)) {
    const random = seededRandom(seed);
    const below = (end: number): number => Math.floor(random() * end);
    const sizes = Array.from({ length: 6 }, () => below(4 * chunkRows));
    const db = new ModelDatabase(sizes, random), target = new Target(db);
    db.meanwhile = () => {
      if (random() < 0.3) db.showAll();
      if (db.log.length > 150 || random() < 0.5) return;
      const table = below(sizes.length), id = below(4 * chunkRows);
      const value = random() < 0.3 ? undefined : db.log.length;
      db.log.push(
        random() < 0.9
          ? { kind: "change", table, id, value }
          : { kind: "recopy", table, ...random() < 0.5 && { id } },
      );
    };
    while (!await target.read(() => random() < 0.03)) {
      // The cluster has not stored the last cursors.
      target.cursors.splice(Math.max(1, target.cursors.length - below(8)));
    }
    db.meanwhile = () => db.showAll();
    assert(await target.read());
    target.assertEqual(`seed ${seed}`);
  }
});
