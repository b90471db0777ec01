/** The driver of an SQL sink: for one table, for the tables that the records name, or for those of a snapshot. */
import {
  Code,
  ConveyorError,
  hasCode,
  messageOf,
  quote,
} from "../../../base/errors.ts";
import type { SinkDriver, Writer } from "../contract/contract.ts";
import { withSnapshot } from "../placeholders/snapshot_writer.ts";
import { openTargetSet, type TargetSetup } from "../placeholders/target_set.ts";
import { type Targets, withTargets } from "../placeholders/target_writer.ts";
import { hasPlaceholder } from "../placeholders/template.ts";
import {
  type OpenBuilder,
  type OpenSet,
  withCompletion,
} from "./definitions/completion.ts";
import { OutOfTime } from "./halves.ts";
import { optionsForTable } from "./options.ts";
import {
  checkDrafts,
  type Drafts,
  openDrafts,
  withReplace,
} from "./replace/draft_writer.ts";
import { draftOption, type ReplaceOptions } from "./replace/options.ts";
import { notEmpty } from "./replace/swap_steps.ts";

export function tableDriver<Options extends ReplaceOptions>(
  oneTable: SinkDriver<Options>,
  drafts: Drafts<Options>,
  openBuilder: OpenBuilder<Options>,
  own: Required<Pick<Targets<Options>, "naming" | "checkServer" | "share">>,
): SinkDriver<Options> {
  const targets: Targets<Options> = {
    ...own,
    template: ({ table }) => table,
    optionsFor: optionsForTable,
  };
  const driver = withTargets(withReplace(oneTable, drafts), targets);
  return withSnapshot(driver, targets, async (setups, options, stage) => {
    const open = (each: readonly TargetSetup<Options>[]) =>
      openTargetSet(own.share(options, stage), each);
    const tables = setups.map((it) => it.options);
    const completed = (openSet: OpenSet) =>
      withCompletion(
        openSet,
        tables,
        !!draftOption(options),
        openBuilder,
        stage,
      );
    if (draftOption(options)) {
      await checkDrafts(drafts, tables, stage);
      return await completed((loosen) =>
        openDrafts(drafts, setups, open, loosen)
      );
    }
    const appends = options.on_conflict === "error";
    // Before the run, `once` could ask only about a table without placeholders.
    const full = appends && options.require_empty === undefined &&
      hasPlaceholder(options.table) && await drafts.withRows(tables, stage);
    if (full) throw notEmpty(quote(full.table));
    const set = await completed(async (loosen) => {
      await loosen?.();
      return await open(setups);
    });
    if (!appends) return set;
    const writes = set.writes.map((write, n) =>
      withoutRepeats(write, tables[n]!.table)
    );
    return { ...set, writes };
  });
}

/** A write that has failed may have committed. A draft finds that by its count, but here a repeat would double rows. */
function withoutRepeats(
  write: Writer["write"],
  table: string,
): Writer["write"] {
  let stop: Error | undefined;
  const stopBy = (reason: string) =>
    stop = new ConveyorError(
      Code.FailedPrecondition,
      `A write to the table ${
        quote(table)
      } has failed, and a repeat could double its rows: ${reason}. The tables have a part of the new rows. With "replace" or on_conflict: update, a run can be repeated`,
    );
  return async (batch, call) => {
    if (stop) throw stop;
    const failed = (error: unknown) =>
      hasCode(error, Code.FailedPrecondition) || error instanceof OutOfTime
        ? error
        : stopBy(messageOf(error));
    const failures = await write(batch, { ...call, cutShort: failed })
      .catch((error) => Promise.reject(failed(error)));
    if (stop) throw stop;
    if (call.signal.aborted) throw stopBy("it took too long");
    return failures;
  };
}
