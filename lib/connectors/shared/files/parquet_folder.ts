/** The Parquet files of one sink: their schema, their partitions, and the work on them between writes. */
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Schema } from "../formats/message_codec.ts";
import { columnFor } from "../formats/parquet/column_choice.ts";
import { givenEncoder } from "../formats/parquet/file_encoder.ts";
import { basicType } from "../column_types/basic_type.ts";
import { type DataType, typeAt } from "../column_types/data_type.ts";
import type { StageContext } from "../contract/contract.ts";
import { withCellsRead } from "../schemas/cell_rows.ts";
import {
  folderFieldRefusal,
  folderFieldsIn,
  folderFieldsOf,
} from "../sink/folder_fields.ts";
import { FileMerger } from "./file_merger.ts";
import { partitionFault, partitionsIn } from "./folder_form.ts";
import { FolderRewrite } from "./folder_rewrite.ts";
import { FolderSchema, type FolderSettings } from "./folder_schema.ts";
import type { FolderStore } from "./folder_store.ts";
import type { MergeOptions } from "./parquet_options.ts";
import { foldersOf } from "./partitions.ts";
import type { BatchFiles, SinkFiles } from "./sink_files.ts";
import { Upkeep } from "./upkeep.ts";
import { optionText } from "../../../base/option_words.ts";

export interface ParquetSettings extends FolderSettings {
  readonly merge: MergeOptions | undefined;
  /** The merger of several folders, which its owner closes. Without it, the folder has its own. */
  readonly merger?: FileMerger | undefined;
  /** Gives the schema for the next batch, if the user has chosen one. */
  readonly nextSchema: (() => Promise<Schema>) | undefined;
  /** Replaces the rewrite of earlier files, and runs after each write. */
  readonly upkeep?: {
    readonly purpose: string;
    /** True if nobody reads the files before the end of the run, so the work runs only then. */
    readonly isAtEnd: boolean;
    work(schema: FolderSchema, signal: AbortSignal): Promise<void>;
  };
}

export class ParquetFolder implements SinkFiles {
  readonly #settings: ParquetSettings;
  readonly #stage: StageContext;
  readonly #schema: FolderSchema;
  readonly #rewrite: FolderRewrite;
  readonly #merger: FileMerger | undefined;
  readonly #upkeep: Upkeep;
  readonly #warned = new Set<string>();

  /** Soon finishes the work that a crash has left. */
  constructor(
    store: FolderStore,
    settings: ParquetSettings,
    stage: StageContext,
  ) {
    this.#settings = settings;
    this.#stage = stage;
    const { merge, upkeep } = settings;
    this.#upkeep = new Upkeep(
      upkeep?.purpose ?? "give its earlier files the new columns",
      (signal) => this.#keepUp(signal),
      stage,
      upkeep?.isAtEnd,
    );
    this.#schema = new FolderSchema(
      store,
      settings,
      stage,
      this.#upkeep.signal,
    );
    this.#rewrite = new FolderRewrite(store, this.#schema, settings, stage);
    this.#merger = settings.merger ??
      (merge && new FileMerger(store, merge, stage));
    this.#upkeep.request();
  }

  async forBatch(batch: BatchView): Promise<BatchFiles> {
    const schema = this.#schema, settings = this.#settings;
    const [atSource, given] = await Promise.all([
      schema.refresh(),
      settings.nextSchema?.(),
    ]);
    schema.begin(batch);
    const { form, infers } = schema;
    if (batch.count === 0 && atSource.kind === "object") {
      const announced = columnFor(infers ? atSource : basicType(atSource));
      // Without a value, each column that exists keeps its type.
      const shown = (columns: DataType): DataType => ({
        kind: "object",
        fields: ("fields" in announced ? announced.fields : []).map(
          ([name, type]) => {
            const own = typeAt(columns, [name]);
            return [name, own.kind === "null" ? type : own];
          },
        ),
      });
      schema.grow(
        settings.former?.needed(schema.type, atSource, shown) ?? announced,
      );
    }
    const encoder = given ? givenEncoder(given) : schema.encoder(atSource);
    const partitions = partitionsIn(form, settings.partitions);
    const lacked = given ? [] : this.#lackedFolderFields(batch);
    let accepted: Promise<void> | undefined;
    const files: BatchFiles = {
      row(each, i, out) {
        if (lacked.length > 0) refuseFolderFields(lacked, each, i);
        return encoder.row(each, i, out);
      },
      foldersOf: (batch, i) =>
        foldersOf(partitions, batch, i, infers ? encoder.type : undefined),
      async file(rows) {
        await (accepted ??= schema.accept(encoder.type, given !== undefined));
        return await encoder.file(rows, schema.styleOf(encoder.type));
      },
      async blockFile(rows) {
        if (lacked.length > 0 || partitions.length > 0) return;
        const bytes = await encoder.blockFile?.(
          rows,
          (it) => schema.styleOf(it),
        );
        if (bytes) await (accepted ??= schema.accept(encoder.type));
        return bytes;
      },
      stored: (path, bytes, prefix) => {
        this.#merger?.add(path, bytes, prefix, () => this.#upkeep.request());
        schema.noteFile(encoder.type);
        this.#upkeep.request();
        this.#checkPartitions(encoder.type, prefix);
      },
    };
    return given && infers
      ? { ...files, ...await withCellsRead(files, given) }
      : files;
  }

  async finish(waitMs: number): Promise<void> {
    await this.#merger?.finish(waitMs);
    // Another run can have written to the folder meanwhile.
    this.#schema.forgetFiles();
    await this.#upkeep.finish(waitMs);
  }

  async close(): Promise<void> {
    const own = this.#settings.merger ? undefined : this.#merger;
    await Promise.all([own?.close(), this.#upkeep.close()]);
  }

  /** The folders of a source add no column to files that must stay as they are. */
  #lackedFolderFields(batch: BatchView): readonly string[] {
    const { form, rewrites, type } = this.#schema;
    const columns = "fields" in type ? type.fields.map(([name]) => name) : [];
    if (form.isNew || rewrites || columns.length === 0) return [];
    return [...folderFieldsIn(batch).difference(new Set(columns))];
  }

  /** Another router can have widened the schema after this router's last batch began. */
  async #keepUp(signal: AbortSignal): Promise<void> {
    const schema = this.#schema, { upkeep } = this.#settings;
    await schema.refresh();
    if (upkeep) return await upkeep.work(schema, signal);
    if (!schema.isUneven) return;
    schema.isUneven = false;
    try {
      while (await this.#rewrite.pass(signal, this.#merger));
    } catch (error) {
      schema.isUneven = true;
      throw error;
    }
  }

  #checkPartitions(type: DataType, prefix: string): void {
    const { partitions, keep_partition_fields } = this.#settings;
    if (keep_partition_fields) return;
    const fault = partitionFault(this.#schema.form, partitions, type, prefix);
    if (!fault || this.#warned.has(fault.column)) return;
    this.#warned.add(fault.column);
    this.#stage.log.warn(fault.warning, { column: fault.column });
  }
}

function refuseFolderFields(
  lacked: readonly string[],
  batch: BatchView,
  i: number,
): void {
  const field = folderFieldsOf(batch, i).find((it) => lacked.includes(it));
  if (field === undefined) return;
  const step = `Set ${optionText("sink", "rewrite", true)}`;
  throw folderFieldRefusal(field, "the earlier files", step);
}
