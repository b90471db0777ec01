/** The pipeline `in -> out` of a mirror situation, with its source and its target. */
import { assert, assertEquals } from "@std/assert";
import { Code, messageOf } from "../../../lib/base/errors.ts";
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import type { Copies, SourceSchema, Texts } from "./mirror_subject.ts";
import { assertRows } from "./rows.ts";
import type { Trial } from "./trial.ts";

interface Settings {
  /** @default the id of the trial */
  readonly id?: string;
  /** Further options of the target. */
  readonly options?: object;
  /** The statements of a function before the target. They see the new row as `after`. */
  readonly code?: string;
}

export class Mirror {
  constructor(
    readonly trial: Trial,
    readonly sourceConnector: string,
    readonly source: SourceSchema,
    readonly copies: Copies,
  ) {}

  table(name: string): TableName {
    return { schema: this.trial.name, name };
  }

  /** Creates tables with the columns `id` and `name`, and the rows 1 to 5. */
  async create(...tables: readonly string[]): Promise<void> {
    for (const table of tables) {
      await this.source.run(
        `create table ${table} (id int primary key, name text);
        insert into ${table} values (1, 'a'), (2, 'b'), (3, 'Zoë 東京'), (4, ''), (5, null)`,
      );
    }
  }

  /** Returns the warnings. */
  apply({ id, options, code }: Settings = {}): Promise<string[]> {
    const { trial, source, copies } = this;
    const target = { ...copies.options, mirror: true, ...options };
    const mask =
      `export default (record) => { const { after } = record.json; ${code}; return record; }`;
    return trial.applyFile({
      id: id ?? trial.id,
      enabled: true,
      stages: [
        { id: "in", connector: { [this.sourceConnector]: source.options } },
        ...code ? [{ id: "mask", function: mask }] : [],
        { id: "out", connector: { [trial.connector]: target } },
      ],
      edges: [code ? "in -> mask -> out" : "in -> out"],
    });
  }

  /** Returns the reason why `apply` refuses the pipeline. */
  async refusal(settings: Settings = {}): Promise<string> {
    return (await rejection(this.apply(settings), Code.InvalidArgument))
      .message;
  }

  /** Waits until the copies of these tables equal the source. */
  async equal(...tables: readonly string[]): Promise<void> {
    for (const table of tables) {
      const { columns, rows } = await this.source.read(table);
      await this.has(this.table(table), columns, rows);
    }
  }

  /** Waits until a copy has exactly these rows. */
  async has(
    table: TableName,
    columns: readonly string[],
    rows: readonly Texts[],
  ): Promise<void> {
    const expected = linesOf(rows);
    let found: readonly string[] = [];
    await this.trial.until(async () => {
      found = await Promise.try(() => this.copies.read(table, columns))
        .then(linesOf, (error) => [messageOf(error)]);
      return found.length === expected.length &&
        found.every((line, at) => line === expected[at]);
    }).catch((error) => {
      assertRows(found, expected);
      throw error;
    });
  }

  /** True if the status says that the source has this many tables, and has copied all. */
  async hasCopied(tables: number): Promise<boolean> {
    const { admin, id } = this.trial;
    const [report] = Object.values(
      (await admin.getPipeline(id))!.status.mirrors,
    );
    return report?.tables.filter(({ phase }) => phase === "following")
      .length === tables;
  }

  /** Waits until the target's stage stops for this reason, and returns its words. */
  async stopped(reason: RegExp): Promise<string> {
    let trouble = "";
    await this.trial.until(async () =>
      reason.test(trouble = (await this.trial.stages())["out"]?.trouble ?? "")
    );
    return trouble;
  }

  /** Waits until the mirror asks for a new copy because of this table. */
  async asksForRecopy(table: string, why: string): Promise<void> {
    const { id, name } = this.trial;
    await this.stopped(
      new RegExp(`"${name}.${table}".*(${why}).*Run: conveyor recopy ${id}`),
    );
    assert(await this.trial.gaps(), "the status has a gap");
  }

  /** Takes the way out, if the table waits at a field of a function. */
  async passStop(table: string): Promise<void> {
    const stop = this.copies.stopsAt?.field;
    if (!stop) return;
    const { admin, id } = this.trial;
    let words: string | undefined;
    await this.trial.until(async () => {
      words = Object.values((await admin.getPipeline(id))!.status.mirrors)
        .flatMap(({ tables }) => tables.map(({ waitsFor }) => waitsFor))
        .find((text) => stop.reason.test(text));
      return words !== undefined;
    });
    await stop.mend(this.table(table), words!);
  }

  /** Runs `work` while the pipeline is disabled and its source has stopped reading. */
  async paused(work: () => unknown): Promise<void> {
    const { trial } = this, { admin, id } = trial;
    await admin.drainPipeline(id);
    await trial.until(async () => (await admin.metrics()).conveyor_pulls === 0);
    await work();
    await admin.enablePipeline(id);
  }

  /** Writes to `items` until the result is disposed. Its rows from 100 to 199 change, move, come and go. */
  writes(): AsyncDisposable {
    let isOver = false;
    const writing = (async () => {
      for (let n = 0; !isOver; n++) {
        const id = 100 + n * 37 % 100, other = 100 + n * 11 % 100;
        await this.source.run(`delete from items where id in (${id}, ${-id});
          insert into items (id, name) values (${id}, 'new ${n}');
          update items set name = 'changed ${n}' where id = ${other};
          update items set id = -id where abs(id) = ${100 + n * 7 % 100}`);
        await this.trial.stages();
      }
    })();
    this.trial.begin(writing);
    return {
      [Symbol.asyncDispose]: () => {
        isOver = true;
        return writing;
      },
    };
  }

  /** Runs `conveyor verify`. Returns its exit code, the wrong rows, and the number of repaired ones. */
  async verify(...flags: readonly string[]): Promise<Verdict> {
    const { router, id } = this.trial;
    const { code, stdout, stderr } = await router
      .ctl("verify", id, "-o", "json", ...flags);
    assertEquals(stdout.startsWith("{"), true, stderr);
    const { rows, repaired } = JSON.parse(stdout);
    const wrong = (rows as Record<string, string>[])
      .filter(({ verdict }) => verdict !== "busy")
      .map(({ key, verdict, columns }) =>
        `${key} ${verdict} ${columns}`.trim()
      );
    return { code, wrong: wrong.sort(), repaired };
  }
}

interface Verdict {
  readonly code: number;
  readonly wrong: readonly string[];
  readonly repaired: number;
}

function linesOf(rows: readonly Texts[]): string[] {
  return rows.map((row) => JSON.stringify(row)).sort();
}
