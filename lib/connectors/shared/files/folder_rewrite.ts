/**
 * pyarrow and DuckDB take the schema of a folder from its first file. So when the schema grows, the sink
 * writes its earlier files again. Each file is replaced as a whole and keeps its name, so each row is in
 * exactly one file at all times. Routers can do this at the same time, because a schema only grows.
 */
import { Code, hasCode, messageOf } from "../../../base/errors.ts";
import { changed, ofSink, type Problem } from "../../../base/problem.ts";
import { DamagedFile } from "../formats/format.ts";
import { partsNote } from "../formats/parquet/file_facts.ts";
import { joinedFile } from "../formats/parquet/file_joiner.ts";
import { TooNarrow, widenedFiles } from "../formats/parquet/file_widener.ts";
import type { DataType } from "../column_types/data_type.ts";
import type { StageContext } from "../contract/contract.ts";
import type { FileMerger } from "./file_merger.ts";
import type { FolderSchema, FolderSettings } from "./folder_schema.ts";
import {
  FileChanged,
  type FolderStore,
  type StoredFile,
} from "./folder_store.ts";
import { listFolder, sampleOf, withFacts } from "./folder_survey.ts";
import { listedFilesMax } from "./limits.ts";

/** Parquet files of a folder that a sink with `rewrite: true` lists. With more, it rewrites none of them. */
const rewrittenFilesMax = 500_000;
/** Bytes of the files that need a wider schema. With more, only `rewrite: true` rewrites them. */
export const rewrittenBytesMax = 1024 * 1024 * 1024;

const uneven = "Parquet files of one folder have different columns";
const byName = "Query the folder with DuckDB's union_by_name";
const rewrite = ofSink(
  "To give the sink's earlier files the new columns, set",
  "rewrite",
  true,
);
const warnings = {
  kept: `${uneven}. ${byName}`,
  stuck:
    `${uneven}, and the sink cannot rewrite this file. ${byName}, or move the file away`,
};

export class FolderRewrite {
  readonly #store: FolderStore;
  readonly #schema: FolderSchema;
  readonly #settings: FolderSettings;
  readonly #stage: StageContext;
  readonly #warned = new Set<string>();
  /** The schema for which the sink has warned that its files stay as they are. */
  #keptAt: DataType | undefined;

  constructor(
    store: FolderStore,
    schema: FolderSchema,
    settings: FolderSettings,
    stage: StageContext,
  ) {
    this.#store = store;
    this.#schema = schema;
    this.#settings = settings;
    this.#stage = stage;
  }

  /** Rewrites the files that lack a part of the schema, or warns. Returns true if a further pass must follow. */
  async pass(signal: AbortSignal, merger?: FileMerger): Promise<boolean> {
    const store = this.#store, schema = this.#schema;
    if (schema.type === this.#keptAt) return false;
    const { partitions, rewrite: isForced } = this.#settings;
    const filesMax = isForced ? rewrittenFilesMax : listedFilesMax;
    const listing = await listFolder(store, partitions, filesMax, signal);
    const rewrites = schema.rewrites && listing.isWhole;
    const files = rewrites ? listing.files : sampleOf(listing);
    const narrow: StoredFile[] = [], columns = new Set<string>();
    let hasGrown = false, bytes = 0;
    for await (const file of withFacts(store, files, signal)) {
      if (rewrites && schema.grow(file.type)) hasGrown = true;
      const lacked = schema.columnsLackedBy(file);
      if (lacked.length === 0) continue;
      if (!file.isOwn || file.notes.has(partsNote)) {
        const reason = "another program or sink has written it";
        this.#warn(warnings.stuck, lacked, { file: file.path, reason });
      } else {
        const { path, folders, size, modifiedMs, version } = file;
        narrow.push({ path, folders, size, modifiedMs, version });
        lacked.forEach((column) => columns.add(column));
        bytes += size;
      }
    }
    if (hasGrown) return true;
    if (narrow.length === 0) return false;
    if (!rewrites || bytes > rewrittenBytesMax && !isForced) {
      this.#warn(warnings.kept, [...columns], {}, changed(rewrite));
      this.#keptAt = schema.type;
      return false;
    }
    // A merge takes only files that are as the sink has written them.
    await merger?.flush();
    this.#stage.log.info(
      "Rewriting Parquet files",
      { files: narrow.length, bytes, columns: [...columns].join(", ") },
      { kind: "new_columns" },
    );
    return await this.#rewrite(narrow, [...columns], signal);
  }

  /** Returns true if a file has changed. Another router can have replaced it by a narrower file since. */
  async #rewrite(
    files: readonly StoredFile[],
    columns: readonly string[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const store = this.#store, schema = this.#schema, { type } = schema;
    // This closes the file before it is replaced, as some file systems of Windows demand.
    async function* widened(file: StoredFile): AsyncGenerator<Uint8Array> {
      using input = store.open(file, signal);
      yield* widenedFiles(input, type, schema.styleOf(type));
    }
    let hasChanged = false;
    for (const file of files) {
      if (schema.type !== type) return true;
      try {
        await store.replace(file, joinedFile(widened(file)), signal);
      } catch (error) {
        if (error instanceof TooNarrow) await schema.accept(error.needed);
        if (schema.type !== type) return true;
        if (
          error instanceof DamagedFile || error instanceof TooNarrow ||
          hasCode(error, Code.PermissionDenied)
        ) {
          const reason = messageOf(error);
          this.#warn(warnings.stuck, columns, { file: file.path, reason });
          continue;
        }
        if (!(error instanceof FileChanged)) throw error;
      }
      hasChanged = true;
    }
    return hasChanged;
  }

  /** Names each column once. */
  #warn(
    warning: string,
    lacked: readonly string[],
    more = {},
    problem?: Problem,
  ): void {
    const columns = lacked.filter((each) => !this.#warned.has(warning + each));
    if (columns.length === 0) return;
    for (const each of columns) this.#warned.add(warning + each);
    this.#stage.log.warn(
      warning,
      { columns: columns.join(", "), ...more },
      problem,
    );
  }
}
