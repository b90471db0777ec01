/**
 * The files that a table of Delta Lake has now, by its last checkpoint and the commits after it. The other
 * files in its folder have deleted rows, or belong to a job that has not committed. See "Action
 * Reconciliation" in Delta's PROTOCOL.md.
 */
import { Buffer } from "node:buffer";
import { Code, hasCode, messageOf } from "../../../base/errors.ts";
import { type BinaryInput, binaryReader } from "../formats/binary_format.ts";
import { readChunkBytes } from "../formats/limits.ts";
import { RowList } from "../formats/row_list.ts";
import { RowReader } from "../formats/row_reader.ts";
import { readWholeFile } from "../formats/whole_file.ts";
import type { Commit } from "./delta_rewrites.ts";
import { deltaFilesMax } from "./limits.ts";

export interface LogFile extends BinaryInput {
  readonly name: string;
  readonly modifiedMs: number;
}

/** Lists the files in a folder. It throws Unavailable if a later call can work. */
export type ListLog = (folder: string) => Promise<readonly LogFile[]>;

interface FileAction {
  readonly path: string;
  readonly dataChange?: boolean;
  readonly deletionVector?: unknown;
}

interface Action {
  readonly add?: FileAction | null;
  readonly remove?: FileAction | null;
  readonly sidecar?: unknown;
  readonly metaData?: { readonly schemaString?: string } | null;
}

export class DeltaLog {
  readonly folder: string;
  /** By their paths below the table. The value is true for a file with a deletion vector. */
  readonly #files = new Map<string, boolean>();
  /** The last file of the log that was read. */
  #last: LogFile | undefined;
  /** The commits that the log has, also before its checkpoint. The newest is first. */
  #commitFiles: readonly LogFile[] = [];
  /** Those that the last walk has read, by name and time. */
  #walked = new Map<string, Commit>();
  #fault: string | undefined;
  #mapsColumns = false;

  constructor(root: string) {
    this.folder = `${root}_delta_log`;
  }

  /** Says why the files do not give the rows of the table. */
  get obstacle(): string | undefined {
    if (this.#fault) return `its log is unreadable: ${this.#fault}`;
    if (this.#files.values().some(Boolean)) return "it has deletion vectors";
    return this.#mapsColumns ? "it maps its columns to other names" : undefined;
  }

  /** The version of the oldest commit, or of the checkpoint if all have expired. */
  get oldestVersion(): number {
    const oldest = this.#commitFiles.at(-1) ?? this.#last;
    return oldest ? versionOf(oldest) : 0;
  }

  /** False for all files if the log is unreadable. */
  lacks(path: string): boolean {
    return !this.#fault && path.endsWith(".parquet") && !this.#files.has(path);
  }

  /** Walks back from the newest commit, as far as the log has them without a hole. */
  async *commits(): AsyncGenerator<Commit> {
    const before = this.#walked, walked = this.#walked = new Map();
    const files = this.#commitFiles;
    for (const [at, file] of files.entries()) {
      if (versionOf(file) !== versionOf(files[0]!) - at) return;
      const name = `${file.name} ${file.modifiedMs}`;
      const commit = before.get(name) ?? await commitIn(file);
      walked.set(name, commit);
      yield commit;
    }
  }

  /** Reads the new commits. Throws only Unavailable. */
  async refresh(list: ListLog): Promise<void> {
    try {
      const log = (await list(this.folder))
        .toSorted((a, b) => a.name < b.name ? -1 : 1);
      this.#commitFiles = log.filter(isCommit).reverse();
      const last = this.#last;
      const isKnown = log.some(({ name, modifiedMs }) =>
        name === last?.name && modifiedMs === last.modifiedMs
      );
      const unread = isKnown ? commitsAfter(log, last) : fromCheckpoint(log);
      if (!isKnown) this.#files.clear();
      this.#last = undefined;
      for (const file of unread) await this.#apply(file);
      this.#last = unread.at(-1) ?? (isKnown ? last : undefined);
      this.#fault = undefined;
    } catch (error) {
      if (hasCode(error, Code.Unavailable)) throw error;
      this.#files.clear();
      this.#last = undefined;
      this.#fault = messageOf(error);
    }
  }

  /** The actions of a file have no order. A commit can remove a path, and add it with a deletion vector. */
  async #apply(file: LogFile): Promise<void> {
    const files = this.#files, added = new Set<string>();
    let isKnown = false;
    for await (const { add, remove, sidecar, metaData } of actionsIn(file)) {
      isKnown ||= !!(add ?? metaData);
      if (sidecar) throw new Error("its checkpoint has sidecar files");
      if (metaData) {
        this.#mapsColumns = /physicalName":\s*"col-/
          .test(metaData.schemaString ?? "");
      }
      if (remove && !added.has(pathOf(remove))) files.delete(pathOf(remove));
      if (!add) continue;
      added.add(pathOf(add));
      if (files.set(pathOf(add), !!add.deletionVector).size > deltaFilesMax) {
        throw new Error(`it has more than ${deltaFilesMax} files`);
      }
    }
    if (!isKnown && versionOf(file) === 0) throw new Error("it has no table");
  }
}

async function commitIn(file: LogFile): Promise<Commit> {
  const added: string[] = [], removed: string[] = [];
  let changesData = false;
  for await (const { add, remove } of actionsIn(file)) {
    const action = add ?? remove;
    if (!action) continue;
    (add ? added : removed).push(pathOf(action));
    changesData ||= action.dataChange !== false;
  }
  const version = versionOf(file), { modifiedMs } = file;
  return { version, modifiedMs, added, removed, changesData };
}

function isCommit({ name }: LogFile): boolean {
  return /^\d{20}\.json$/.test(name);
}

function pathOf({ path }: FileAction): string {
  if (/^\/|^\w+:\//.test(path)) throw new Error("it has absolute paths");
  return decodeURIComponent(path);
}

function versionOf({ name }: LogFile): number {
  return parseInt(name);
}

/** The parts of the last whole checkpoint, and the commits after it. */
function fromCheckpoint(log: readonly LogFile[]): readonly LogFile[] {
  const parts = log.filter(({ name }) =>
    /^\d{20}\.checkpoint(\.\d+\.\d+)?\.parquet$/.test(name)
  );
  const partCount = ({ name }: LogFile) => Number(name.split(".")[3] ?? 1);
  const whole =
    Map.groupBy(parts, (each) => `${versionOf(each)} ${partCount(each)}`)
      .values().filter((all) => all.length === partCount(all[0]!))
      .toArray().at(-1) ?? [];
  const all = [...whole, ...commitsAfter(log, whole[0])];
  if (all.length === 0) throw new Error("it has no commit");
  return all;
}

function commitsAfter(
  log: readonly LogFile[],
  last: LogFile | undefined,
): readonly LogFile[] {
  const first = last ? versionOf(last) + 1 : 0;
  const commits = log.filter((each) =>
    isCommit(each) && versionOf(each) >= first
  );
  const gap = commits.findIndex((each, at) => versionOf(each) !== first + at);
  if (gap >= 0) throw new Error(`it lacks the commit ${first + gap}`);
  return commits;
}

async function* actionsIn(file: LogFile): AsyncGenerator<Action> {
  const rows = new RowList(), options = { skip_lines: 0 };
  const steps = file.name.endsWith(".json")
    ? readWholeFile(
      new RowReader("jsonl", options, rows),
      (byte) => file.readAt(byte, 16 * readChunkBytes),
    )
    : (await binaryReader("parquet")).read(file, rows, 0, { line: 0, options });
  const taken = (): Action[] =>
    rows.take().map(({ payload, fault }) => {
      if (fault) throw new Error(`${file.name}: ${fault}`);
      return JSON.parse(Buffer.from(payload).toString());
    });
  for await (const _ of steps) yield* taken();
  yield* taken();
}
