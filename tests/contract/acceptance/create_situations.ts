/** The situations for a sink that creates its table. The database's own queries judge the columns. */
import { assertEquals } from "@std/assert";
import { cellMark } from "../../../lib/core/records/cell_marks.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import type { CreatedTarget } from "./subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (trial: Trial, target: CreatedTarget) => Promise<void>;
/** A row of CSV. `null` is an empty cell without quotes. */
type Row = { readonly [name: string]: string | null };

const out = { batch: { linger: "20ms" } };

export const createSituations = {
  async "types of cells"(trial, { options, query }): Promise<void> {
    await trial.apply(options, out);
    await push(
      trial,
      { n: "9", mm: "9.5", wet: "True", zip: "007", note: null, late: null },
      { n: "10", mm: "55.25", wet: "False", zip: "10", note: "", late: null },
    );
    await restart(trial, options);
    await push(
      trial,
      { n: "11", mm: null, note: null, late: "9" },
      { late: "10" },
    );
    assertEquals(
      await query(
        `select max(n), sum(mm), min(zip), count(note), max(late) from ${trial.name}`,
      ),
      ["11|64.75|007|1|10"],
    );
    assertEquals(await query(`select n from ${trial.name} where wet`), ["9"]);
  },

  async "value that does not fit"(trial, { options, query }): Promise<void> {
    const first = {
      n: "1",
      amount: "7",
      ok: "TRUE",
      at: "2026-01-31 13:45:00.250+02:00",
    };
    await trial.apply(options, out);
    await push(trial, first);
    await push(trial, { n: "2", amount: "10.5" });
    assertEquals(await query(`select max(amount) from ${trial.name}`), [
      "10.5",
    ]);
    await restart(trial, options);
    await push(trial, { n: "3", amount: "007", ok: "maybe", at: "today" });
    assertEquals(await query(`select * from ${trial.name} order by n`), [
      Object.values(first).join("|"),
      "2|10.5|null|null",
      "3|007|maybe|today",
    ]);
    await logged(trial, /WARN.*was widened.*amount/);
    await logged(trial, /WARN.*became text.*amount/);
  },

  async "names that no column can have"(trial, target): Promise<void> {
    const long = "How did you like the service during your last visit ".repeat(
      2,
    );
    const names = ["", "xmin", "Name", "name", `${long}A`, `${long}B`];
    const row = Object.fromEntries(names.map((name, at) => [name, `${at}`]));
    await trial.apply(target.options, out);
    await push(trial, row);
    await restart(trial, target.options);
    await push(trial, Object.fromEntries(Object.entries(row).toReversed()));
    assertEquals(await target.query(`select * from ${trial.name}`), [
      "0|1|2|3|4|5",
      "0|1|2|3|4|5",
    ]);
    await logged(trial, /another name.*unnamed/);
  },

  async "table that exists"(trial, { options, query }): Promise<void> {
    await query(`create table ${trial.name} (note text)`);
    await trial.apply(options, out);
    await push(trial, { note: null, n: "9" }, { note: "", n: "10" });
    assertEquals(await query(`select count(note), max(n) from ${trial.name}`), [
      "2|9",
    ]);
    await logged(trial, /empty cells.*types.*note/);
  },

  async "infer_types: false"(trial, { options, query }): Promise<void> {
    await trial.apply({ ...options, infer_types: false }, out);
    await push(trial, { n: "9", note: null });
    await restart(trial, options);
    await push(trial, { n: "10", note: null });
    assertEquals(await query(`select count(note), max(n) from ${trial.name}`), [
      "2|9",
    ]);
  },
} satisfies { readonly [name: string]: Situation };

function push(trial: Trial, ...rows: readonly Row[]): Promise<void> {
  return trial.push(rows.map((row) => ({
    payload: bytesOf(JSON.stringify(row, (_, value) => value ?? "")),
    cells: cellMark(
      Object.entries(row).filter(([, cell]) => !cell)
        .map(([name, cell]) => [name, cell === null]),
    ),
  })));
}

/** Other options give the stage a new driver, which knows only what the table shows. */
async function restart(trial: Trial, options: object): Promise<void> {
  await trial.apply({ ...options, keep_types: false }, out);
}

function logged(trial: Trial, words: RegExp): Promise<void> {
  return trial.until(() =>
    trial.router.process.lines.some((line) =>
      line.includes(`${trial.id}/out`) && words.test(line)
    )
  );
}
