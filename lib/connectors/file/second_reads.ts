/** Reports that a source must read a file from its start again, which gives its lines new idempotency keys. */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { Log, LogFields } from "../../base/log.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import {
  requireNewNames,
  secondReadRefusal,
} from "../shared/files/read_names.ts";
import type { FileSettings } from "./definition.ts";
import { type Bookmark, bookmarksOf } from "./file_cursor.ts";
import type { FoundFile } from "./listing.ts";
import { isRotatedLog } from "./rotated_log.ts";

/** Throws FailedPrecondition if totals could count these lines twice, or if a run could add them twice. */
export function reportSecondRead(
  { mustKeepKeys, appending }: FileSettings,
  log: Log,
  text: string,
  fields: LogFields & { readonly file: string },
): void {
  if (appending?.isEmpty === false) {
    throw secondReadRefusal(fields.file, appending);
  }
  if (!mustKeepKeys) return log.warn(text, fields);
  throw new ConveyorError(
    Code.FailedPrecondition,
    `The file ${
      quote(fields.file)
    } has changed, and totals without "id" could count its events twice. ` +
      'If all its events are new, set "id: idempotency_key" in "aggregate". Otherwise set the events\' own "id", and rebuild the totals',
  );
}

/** As `reportSecondRead`, for a file that was truncated or overwritten. A rotated log adds no row twice. */
export async function reportCut(
  options: FileSettings,
  stage: StageContext,
  found: FoundFile,
  { id, byte }: Bookmark,
  { copies }: Pick<Scan, "copies">,
): Promise<void> {
  const isLog = options.appending &&
    await isRotatedLog(copies.get(id)?.file, found, options, stage);
  reportSecondRead(
    isLog ? { ...options, appending: undefined } : options,
    stage.log,
    "File truncated or overwritten: reading it from the start",
    { file: found.path, bytesRead: byte },
  );
}

interface Scan {
  readonly matching: ReadonlyMap<string, FoundFile>;
  /** The files with a bookmark, which continue an earlier file. */
  readonly open: ReadonlyMap<string, { readonly found: FoundFile }>;
  readonly parked: ReadonlyMap<string, unknown>;
  /** The copies of the files that are gone, by the identities of those. */
  readonly copies: ReadonlyMap<string, { readonly file: FoundFile }>;
}

/**
 * Throws FailedPrecondition if another file has taken the path of one that a run has read up to `cursor`.
 * A log that was rotated is an exception.
 */
export async function requireNoneReplaced(
  options: FileSettings,
  stage: StageContext,
  cursor: string,
  { matching, open, parked, copies }: Scan,
): Promise<void> {
  const { appending } = options;
  if (!appending) return;
  const bookmarks = bookmarksOf(cursor, false);
  const files = [...matching.values()]
    .sort((a, b) => a.modifiedMs - b.modifiedMs)
    .map(({ path, id }) => ({ name: path, version: id }));
  const wasRead = async (earlier: string, id: string): Promise<boolean> => {
    if (!bookmarks.get(earlier)?.byte || matching.has(earlier)) return false;
    if (open.has(id) || parked.has(id)) return false;
    const old = open.get(earlier)?.found ?? copies.get(earlier)?.file;
    return !await isRotatedLog(old, matching.get(id)!, options, stage);
  };
  await requireNewNames(stage, appending, files, wasRead);
}
