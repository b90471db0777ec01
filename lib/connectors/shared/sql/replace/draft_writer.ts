/**
 * Makes a table sink with `replace` or `require_empty` write to a draft: a table with the same columns and keys.
 * The sink's table does not change until `once` asks for the swap, so a failed or killed run leaves it whole.
 * In the draft, the columns that the sink has made have no type yet. `lib/connectors/shared/column_types/usual_type.ts` gives it.
 */
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { type Log, logTo, withFields } from "../../../../base/log.ts";
import { advises } from "../../../../base/problem.ts";
import type {
  Draft,
  SinkDriver,
  StageContext,
  Writer,
} from "../../contract/contract.ts";
import { digest } from "../../contract/digest.ts";
import {
  openTargetSet,
  type TargetSet,
  type TargetSetup,
} from "../../placeholders/target_set.ts";
import { hasPlaceholder } from "../../placeholders/template.ts";
import type { LateKey } from "../options.ts";
import type { FormerTypes } from "./former_types.ts";
import { draftOption, type ReplaceOptions } from "./options.ts";
import { notEmpty } from "./swap_steps.ts";

/** The tables of one call are those of one stage, and share a connection. */
export interface Drafts<Options> {
  /** The first table that has rows. */
  withRows(
    tables: readonly Options[],
    stage: StageContext,
  ): Promise<Options | undefined>;
  /** Throws FailedPrecondition if a table could not be replaced. */
  check(tables: readonly Options[], stage: StageContext): Promise<void>;
  /**
   * Takes the right to replace the tables, drops the drafts of killed runs, and makes new ones. If a table
   * is missing, the writer makes its draft. Throws Unavailable while another run has that right.
   * `prepare` can change the tables: it runs with the right, and before the drafts are made.
   */
  open(
    tables: readonly Options[],
    stage: StageContext,
    prepare?: () => Promise<void>,
  ): Promise<OpenDrafts>;
}

export interface OpenDrafts {
  /** One for each table. */
  readonly drafts: readonly OpenDraft[];
  /** Throws Unavailable if the run has lost its right, and perhaps rows of a draft. */
  requireHeld(): void;
  /** Counts the rows of each draft, and then asks if the run still has its right. */
  count(): Promise<readonly number[]>;
  /** Gives each draft its `lateKey`, or throws. */
  addKeys?(): Promise<void>;
  readonly swap: NonNullable<Writer["swap"]>;
  /** Drops the drafts that are still there. */
  close(): Promise<void>;
}

export interface OpenDraft {
  /** The draft, as the option `table` would name it. */
  readonly name: string;
  /** True if the draft stores each row that it does not refuse, unless `on_conflict` is set. */
  readonly keepsEachRow: boolean;
  readonly formerTypes: FormerTypes;
  /** True if the table's triggers or counters show the order of the draft's rows. */
  readonly showsOrder?: boolean;
  readonly lateKey?: LateKey | undefined;
  readonly madeFrom?: Draft["madeFrom"];
  readonly wasMissing?: Draft["wasMissing"];
}

/** The start of the names of a table's drafts. */
export function draftPrefix(table: string): string {
  return `_conveyor_draft_${digest([table]).slice(0, 12)}_`;
}

/** No two runs have the same draft, so a write of a killed run cannot arrive in a later draft. */
export function newDraftName(table: string): string {
  return draftPrefix(table) + crypto.randomUUID().slice(-8);
}

export function otherRun(table: string): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Another run is replacing the table ${quote(table)}`,
  );
}

export function lostDraft(reason: string): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot trust the new rows, because ${reason}. Run the pipeline again`,
  );
}

export function withReplace<Options extends ReplaceOptions>(
  driver: SinkDriver<Options>,
  drafts: Drafts<Options>,
): SinkDriver<Options> {
  return {
    ...driver,
    hasData: async (options, stage) =>
      hasPlaceholder(options.table)
        ? undefined
        : !!await drafts.withRows([options], stage),
    async check(options, stage, ...rest) {
      if (draftOption(options)) {
        await checkDrafts(
          drafts,
          [options],
          stage,
          () => canUpdate(driver, options, stage),
        );
      }
      return await driver.check!(options, stage, ...rest);
    },
    async open(options, stage) {
      if (!draftOption(options)) return await driver.open(options, stage);
      const { writes: [write], ...rest } = await openDrafts(
        drafts,
        [{ options, stage }],
        (setups) => openTargetSet({ open: driver.open }, setups),
      );
      return { ...rest, write: write! };
    },
  };
}

/** True if the table has a key for `on_conflict: update`, or can get one. */
function canUpdate<Options>(
  driver: SinkDriver<Options>,
  options: Options,
  stage: StageContext,
): Promise<boolean> {
  return driver.check!({ ...options, on_conflict: "update" }, stage).then(
    () => true,
    (error) => advises(error?.problem, "key"),
  );
}

export async function checkDrafts<Options extends ReplaceOptions>(
  drafts: Drafts<Options>,
  tables: readonly Options[],
  stage: StageContext,
  canUpdate?: () => Promise<boolean>,
): Promise<void> {
  const full = tables[0]!.require_empty && await drafts.withRows(tables, stage);
  if (full) throw notEmpty(quote(full.table), await canUpdate?.());
  await drafts.check(tables, stage);
}

/** `openSet` opens the writers of the drafts. */
export async function openDrafts<Options extends ReplaceOptions>(
  drafts: Drafts<Options>,
  setups: readonly TargetSetup<Options>[],
  openSet: (setups: readonly TargetSetup<Options>[]) => Promise<TargetSet>,
  prepare?: () => Promise<void>,
): Promise<TargetSet> {
  const { stage } = setups[0]!, { memory } = stage;
  // A new driver would know nothing of the records that the last one has acknowledged.
  if (await memory?.load(memoryName)) throw lostDraft("the sink has restarted");
  await using opened = new AsyncDisposableStack();
  const tables = setups.map(({ options }) => options);
  const open = await drafts.open(tables, stage, prepare);
  opened.defer(() => open.close());
  const words = open.drafts.map(({ name }, n) =>
    new TableWords(name, tables[n]!.table)
  );
  const set = await openSet(setups.map(({ options, stage }, n) => {
    const { name: table, formerTypes, showsOrder, lateKey } = open.drafts[n]!;
    return {
      options: { ...options, table, formerTypes, showsOrder, lateKey },
      stage: { ...stage, log: words[n]!.log(stage.log) },
    };
  })).catch((error) => {
    throw words.reduce((error, each) => each.error(error), error);
  });
  opened.defer(async () => await set.close?.());
  await memory?.save(memoryName, open.drafts[0]!.name);
  const parts = opened.move();
  return {
    writes: set.writes.map((write, n) => async (batch, call) => {
      open.requireHeld();
      const failures = await write(batch, call)
        .catch((error) => Promise.reject(words[n]!.error(error)));
      return failures.map(({ error, ...range }) =>
        error ? { ...range, error: words[n]!.error(error) } : range
      );
    }),
    async draft(written) {
      await set.finish?.(0);
      const draft = await finished(open, tables, written);
      await open.addKeys?.();
      open.drafts.forEach(({ formerTypes }, n) =>
        formerTypes.report(tables[n]!.table, stage.log)
      );
      return draft;
    },
    swap: open.swap,
    close: () => parts.disposeAsync(),
  };
}

const memoryName = "draft";

async function finished(
  open: OpenDrafts,
  tables: readonly ReplaceOptions[],
  written: number,
): Promise<Draft> {
  const { create, on_conflict, require_empty: isNew = false } = tables[0]!;
  const counts = await open.count();
  const rows = counts.reduce((sum, each) => sum + each);
  const keepsEachRow = on_conflict === "error" &&
    open.drafts.every((draft) => draft.keepsEachRow);
  // If the answer to a commit is lost, its batch is written again.
  if (rows > written || rows < written && keepsEachRow) {
    throw lostDraft(`${written} records have become ${rows} rows`);
  }
  const skipsConflicts = on_conflict === "nothing";
  const parts = open.drafts.map(({ name, madeFrom, wasMissing }, n) => ({
    ...{ table: tables[n]!.table, name, rows: counts[n]! },
    ...{ create, skipsConflicts, isNew, madeFrom },
    wasMissing,
    lostColumns: tables[n]!.copied?.lostColumns,
  }));
  return { ...parts[0]!, rows, parts };
}

/** Users know their table, so messages about the draft name that table. */
class TableWords {
  readonly #draft: string;
  readonly #bareDraft: string;
  readonly #table: string;

  constructor(draft: string, table: string) {
    this.#draft = draft;
    this.#bareDraft = draft.split(".").at(-1)!;
    this.#table = table;
  }

  error<T>(error: T): T {
    if (error instanceof Error) error.message = this.#text(error.message);
    return error;
  }

  log(log: Log): Log {
    return logTo((line) => {
      const { fields } = withFields(
        line,
        (value) => typeof value === "string" ? this.#text(value) : value,
      );
      log[line.level](this.#text(line.message), fields, line.problem);
    });
  }

  #text(text: string): string {
    const table = (): string => this.#table;
    // The draft has one view in place of the table's views.
    return text.replaceAll(this.#draft, this.#bareDraft)
      .replaceAll(
        `view ${this.#bareDraft}_views`,
        `a view of ${this.#bareDraft}`,
      )
      .replace(new RegExp(`(\\w+\\.)?${this.#bareDraft}(?!\\w)`, "g"), table)
      .replaceAll(this.#bareDraft, table);
  }
}
