/**
 * The driver for `replace` and `require_empty`. The usual writers of files work in a hidden folder. The
 * target does not change until `once` asks for the swap, so a failed or killed run leaves it whole.
 */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import type {
  Draft,
  StageContext,
  Writer,
} from "../../shared/contract/contract.ts";
import { despiteOutage } from "../../shared/files/upkeep.ts";
import {
  fixedStart,
  hasPlaceholder,
} from "../../shared/placeholders/template.ts";
import { lostDraft } from "../../shared/sql/replace/draft_writer.ts";
import { type FileSinkOptions, sinkFormat } from "../definition.ts";
import { diskError, ifFound } from "../disk.ts";
import { namedTargets } from "../named_targets.ts";
import {
  type Destination,
  hasData,
  type NewFile,
  oldParts,
  type Retry,
  targetOf,
} from "./destination.ts";
import { DraftFolder } from "./draft_folder.ts";
import { draftEnding, publishedName } from "./options.ts";

const memoryName = "draft";

/** The template of the targets. Its folders before the first placeholder are the `root`, for which the folder of drafts stands. */
function split(options: FileSinkOptions): { root: string; rest: string } {
  const template = targetOf(options);
  const root = fixedStart(template).replace(/[^/]*$/, "");
  return { root, rest: template.slice(root.length) };
}

function inFolder(options: FileSinkOptions, drafts: string): FileSinkOptions {
  const place = options.path === undefined ? "folder" : "path";
  return { ...options, [place]: drafts + split(options).rest };
}

/** The usual check runs for a place that does not exist, because the content of the old files does not matter. */
export async function checkDrafts(
  destination: Destination,
  options: FileSinkOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  const { root, rest } = split(options);
  const drafts = `${destination.draftsIn}/${draftEnding}/`;
  const named = (text: string) => text.replaceAll(drafts, () => root);
  const warnings = await namedTargets().check!(inFolder(options, drafts), stage)
    .catch((error) => {
      throw new ConveyorError(error.code, named(messageOf(error)));
    });
  if (!hasPlaceholder(rest)) await oldParts(destination, root + rest, options);
  return warnings.map(named);
}

/** The writer closes the destination. */
export async function draftWriter(
  destination: Destination,
  options: FileSinkOptions,
  stage: StageContext,
): Promise<Writer> {
  await using opened = new AsyncDisposableStack();
  opened.use(destination);
  // A new driver would know nothing of the records that the last one has acknowledged.
  if (await stage.memory?.load(memoryName)) {
    throw lostDraft("the sink has restarted");
  }
  const { draftsIn, target: table } = destination,
    { root, rest } = split(options);
  const folder = opened.use(new DraftFolder(draftsIn, table));
  const drafts = `${folder.path}/`;
  /** The targets, without the root. */
  const targets = new Set<string>(), unchecked = new Set<string>();
  const own = inFolder(options, drafts), format = sinkFormat(options);
  const former = format === "parquet" && !options.value_schema
    ? new (await import("./former_files.ts")).FormerFiles(
      destination,
      options,
      stage,
    )
    : undefined;
  const writer = await namedTargets(async (name) => {
    const target = publishedName(name.slice(drafts.length));
    if (!targets.has(target)) unchecked.add(target);
    targets.add(target);
    return await former?.columnsOf(root + target);
  }).open({
    ...own,
    format,
    ...own.path
      ? { path: own.path + draftEnding }
      : { rewrite: own.rewrite ?? true },
  }, stage);
  opened.defer(async () => await writer.close?.());
  // A write that is still running would make the removed folder again.
  let writing: Promise<unknown> = Promise.resolve();
  opened.defer(async () => void await writing);
  await stage.memory?.save(memoryName, drafts);
  const parts = opened.move();
  const filesOf = (target: string): NewFile[] =>
    (options.path === undefined
      ? draftsBelow(drafts, target)
      : [target + draftEnding])
      .map((path) => ({
        draft: drafts + path,
        name: root + publishedName(path),
      }))
      .filter(({ draft }) => ifFound(() => Deno.statSync(draft)));
  const checkNewTargets = async (): Promise<void> => {
    for (const target of unchecked) {
      await oldParts(destination, root + target, options);
      unchecked.delete(target);
    }
  };
  const hasOldData = async (): Promise<boolean> => {
    for (const target of targets) {
      if (await hasData(destination, root + target, options)) return true;
    }
    return false;
  };
  let rows = 0, waitMs = 0;
  const retry: Retry = (work) => despiteOutage(waitMs, work);
  return {
    async write(batch, call) {
      await checkNewTargets();
      call.signal.throwIfAborted();
      const written = writer.write(batch, call);
      writing = Promise.allSettled([writing, written]).then(() => {});
      const failures = await written;
      rows += failures.reduce(
        (sum, { from, to }) => sum - (to - from),
        batch.count,
      );
      return failures;
    },
    finish: (ms) => writer.finish?.(waitMs = ms),
    async draft(written): Promise<Draft> {
      // The writers would make the folder again, with only the later rows.
      if (folder.wasRemoved) throw lostDraft(`"${drafts}" was removed`);
      // A write that has timed out is repeated, even if it has then succeeded.
      if (rows > written) {
        throw lostDraft(`${written} records have become ${rows} rows`);
      }
      await retry(checkNewTargets);
      try {
        await destination.prepare([...targets].flatMap(filesOf), retry);
      } catch (error) {
        throw error instanceof ConveyorError
          ? error
          : diskError(`write to "${table}"`, error);
      }
      for (const target of targets) {
        const last = filesOf(target).map(({ draft }) => draft).sort().at(-1);
        await former?.report(root + target, last);
      }
      // A login may have only the right to write.
      const wasMissing = options.replace &&
        !await hasOldData().catch(() => true);
      return {
        table,
        name: drafts,
        rows,
        wasMissing,
        create: true,
        skipsConflicts: false,
      };
    },
    async swap() {
      const old: (readonly string[])[] = [];
      for (const target of targets) {
        if (filesOf(target).length === 0) continue;
        old.push(
          await retry(() => oldParts(destination, root + target, options)),
        );
      }
      if (options.replace && hasPlaceholder(rest)) {
        const found = await retry(() =>
          Array.fromAsync(destination.targets(root + rest))
        );
        const kept = new Set(
          found.filter((it) => !targets.has(it.slice(root.length))),
        );
        if (kept.size > 0) {
          stage.log.info(
            "Earlier files stay, because no record has named them",
            { count: kept.size, first: [...kept][0] },
          );
        }
      }
      await destination.publish(old.flat(), retry).catch((error) => {
        throw new ConveyorError(Code.Unknown, messageOf(error));
      });
      return true;
    },
    close: () => parts.disposeAsync(),
  };
}

function draftsBelow(drafts: string, below: string): string[] {
  if (!ifFound(() => Deno.statSync(drafts + below))) return [];
  return Array.from(Deno.readDirSync(drafts + below)).flatMap((
    { name, isFile },
  ) =>
    !isFile
      ? draftsBelow(drafts, `${below}${name}/`)
      : name.endsWith(draftEnding)
      ? [below + name]
      : []
  );
}
