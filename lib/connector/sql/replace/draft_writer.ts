/**
 * Makes a table sink with `replace` or `require_empty` write to a draft: a table with the same columns and keys.
 * The sink's table does not change until `once` asks for the swap, so a failed or killed run leaves it whole.
 * In the draft, the columns that the sink has made have no type yet, as before a first run.
 */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import type {
  Draft,
  SinkDriver,
  StageContext,
  Writer,
} from "../../contract.ts";
import { digest } from "../../digest.ts";
import { hasPlaceholder } from "../../names/template.ts";
import { draftOption, type ReplaceOptions } from "./options.ts";
import { notEmpty } from "./swap_steps.ts";

export interface Drafts<Options> {
  /** False for a missing table. */
  hasRows(options: Options, stage: StageContext): Promise<boolean>;
  /** Throws FailedPrecondition if the table could not be replaced. */
  check(options: Options, stage: StageContext): Promise<void>;
  /**
   * Takes the right to replace the table, drops the drafts of killed runs, and makes a new one. If the table
   * is missing, the writer makes the draft. Throws Unavailable while another run has that right.
   */
  open(options: Options, stage: StageContext): Promise<OpenDraft>;
}

export interface OpenDraft {
  /** The draft, as the option `table` would name it. */
  readonly name: string;
  /** True if the draft stores each row that it does not refuse, unless `on_conflict` is set. */
  readonly keepsEachRow: boolean;
  /** The columns of the sink that must keep their type, each with the reason. */
  readonly keptTypes: Map<string, string>;
  readonly madeFrom?: Draft["madeFrom"];
  /** Throws Unavailable if the run has lost its right, and perhaps rows of the draft. */
  requireHeld(): void;
  /** Counts the rows, and then asks if the run still has its right. */
  count(): Promise<number>;
  readonly swap: NonNullable<Writer["swap"]>;
  /** Drops the draft if it is still there. */
  close(): Promise<void>;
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
        : await drafts.hasRows(options, stage),
    async check(options, stage, ...rest) {
      if (options.require_empty && await drafts.hasRows(options, stage)) {
        throw notEmpty(quote(options.table));
      }
      if (draftOption(options)) await drafts.check(options, stage);
      return await driver.check!(options, stage, ...rest);
    },
    async open(options, stage) {
      if (!draftOption(options)) return await driver.open(options, stage);
      // A new driver would know nothing of the records that the last one has acknowledged.
      if (await stage.memory?.load(memoryName)) {
        throw lostDraft("the sink has restarted");
      }
      await using opened = new AsyncDisposableStack();
      const draft = await drafts.open(options, stage);
      opened.defer(() => draft.close());
      const words = new TableWords(draft.name, options.table);
      const writer = await driver.open(
        { ...options, table: draft.name, keptTypes: draft.keptTypes },
        { ...stage, log: words.log(stage.log) },
      );
      opened.defer(async () => await writer.close?.());
      await stage.memory?.save(memoryName, draft.name);
      const parts = opened.move();
      return {
        async write(batch, call) {
          draft.requireHeld();
          const failures = await writer.write(batch, call)
            .catch((error) => Promise.reject(words.error(error)));
          return failures.map(({ error, ...range }) =>
            error ? { ...range, error: words.error(error) } : range
          );
        },
        draft: (written) => finished(draft, options, written),
        swap: draft.swap,
        close: () => parts.disposeAsync(),
      };
    },
  };
}

const memoryName = "draft";

async function finished(
  draft: OpenDraft,
  { table, create, on_conflict, require_empty: isNew = false }: ReplaceOptions,
  written: number,
): Promise<Draft> {
  const rows = await draft.count();
  // If the answer to a commit is lost, its batch is written again.
  if (
    rows > written ||
    rows < written && on_conflict === "error" && draft.keepsEachRow
  ) {
    throw lostDraft(`${written} records have become ${rows} rows`);
  }
  const skipsConflicts = on_conflict === "nothing";
  const { name, madeFrom } = draft;
  return { table, name, rows, create, skipsConflicts, isNew, madeFrom };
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
    const at = (level: keyof Log): Log["info"] => (message, fields = {}) =>
      log[level](
        this.#text(message),
        Object.fromEntries(
          Object.entries(fields).map(([name, value]) => [
            name,
            typeof value === "string" ? this.#text(value) : value,
          ]),
        ),
      );
    return {
      debug: at("debug"),
      info: at("info"),
      warn: at("warn"),
      error: at("error"),
    };
  }

  #text(text: string): string {
    const table = (): string => this.#table;
    // The draft has one view in place of the table's views, and `replace` refuses a replay.
    return text.replaceAll(this.#draft, this.#bareDraft)
      .replaceAll(
        `view ${this.#bareDraft}_views`,
        `a view of ${this.#bareDraft}`,
      )
      .replaceAll(this.#bareDraft, table)
      .replace(/replay the record$/, "run the pipeline again");
  }
}
