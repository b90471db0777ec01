/**
 * The schema of a sink's Parquet files. It begins as the schema of the files that are there, and grows with
 * the records. The cluster has a copy, from which the other routers learn of a wider schema.
 */
import { widenedTo } from "../../../base/problem.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { PageCompression } from "../formats/format.ts";
import {
  changedColumns,
  columnFor,
  isScalar,
  noColumns,
  type OnConflict,
  textColumn,
  widerColumn,
  withoutRespelling,
} from "../formats/parquet/column_choice.ts";
import type { FileStyle } from "../formats/parquet/file_builder.ts";
import {
  type FileEncoder,
  GrowingEncoder,
} from "../formats/parquet/file_encoder.ts";
import type { FormerColumns } from "../formats/parquet/former_columns.ts";
import { type DataType, unknownType } from "../column_types/data_type.ts";
import type { StageContext } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import {
  type FolderForm,
  formOfBatch,
  formOfFiles,
  oldForm,
  styleIn,
} from "./folder_form.ts";
import type { FolderStore } from "./folder_store.ts";
import {
  type KnownFile,
  listFolder,
  sampleOf,
  withFacts,
} from "./folder_survey.ts";
import { listedFilesMax } from "./limits.ts";
import type { Partition } from "./partitions.ts";

/** Characters of a folder's schema in the cluster. Routers learn a larger schema from the files, at their start. */
const sharedSchemaCharsMax = 256 * 1024;

export interface FolderSettings {
  /** The folder, or the bucket and the prefix. */
  readonly place: string;
  /** True if the place is one file. A user deletes it to begin again. */
  readonly isOneFile?: boolean;
  readonly partitions: readonly Partition[];
  readonly compression: PageCompression;
  readonly infer_types: boolean;
  readonly keep_types?: boolean | undefined;
  readonly rewrite: boolean | undefined;
  readonly keep_partition_fields: boolean;
  /** Set for the drafts of a run. */
  readonly former?: FormerColumns | undefined;
}

/** What the cluster keeps, as JSON. */
interface Note {
  readonly table: string;
  readonly form: FolderForm;
  readonly type: DataType;
}

const keepFirst: OnConflict = (first) => first;
/** In a folder whose files stay, the quotes of JSON would change the texts of a column. */
const textIfFlat: OnConflict = (first, wide) =>
  isScalar(first) ? textColumn : wide;

export class FolderSchema {
  type = noColumns;
  /** True if some files may have another schema. The code that mends them resets it. */
  isUneven = false;
  readonly #store: FolderStore;
  readonly #settings: FolderSettings;
  readonly #stage: StageContext;
  readonly #table: string;
  readonly #signal: AbortSignal;
  #form: FolderForm | undefined;
  #look: Promise<void> | undefined;
  #hasFiles = false;
  /** True if new files lack a part of the schema, because the user has chosen theirs. */
  #isGivenNarrower = false;
  /** The `earlier` types of `PipelineTypes`, which the cluster can have for a folder without notes. */
  #stored = unknownType;
  /** With `keep_types`, the type of the files that the sink has found. */
  #kept = unknownType;
  /** The type that this router has last seen in the cluster, or has saved there. */
  #shared: DataType | undefined;
  /** The note that the cluster had at the start, if its file was deleted. */
  #staleNote: string | undefined;

  constructor(
    store: FolderStore,
    settings: FolderSettings,
    stage: StageContext,
    signal: AbortSignal,
  ) {
    this.#store = store;
    this.#settings = settings;
    this.#stage = stage;
    this.#signal = signal;
    const { place, partitions } = settings;
    this.#table = digest([place, ...partitions.map(({ text }) => text)]);
  }

  /** Known after `refresh` if the folder has files, and after `begin`. */
  get form(): FolderForm {
    return this.#form!;
  }

  get rewrites(): boolean {
    return this.#settings.rewrite ??
      (this.form.isNew && !this.#isGivenNarrower);
  }

  get infers(): boolean {
    return this.#settings.infer_types && this.form.isNew;
  }

  styleOf(type: DataType): FileStyle {
    const { partitions, compression, former } = this.#settings;
    const { omitted = [], notes } = styleIn(this.form, partitions, type);
    return {
      compression,
      omitted,
      notes: notes && { ...notes, ...former?.notes(type) },
    };
  }

  /** Looks at the files once, and at the cluster each time. Returns the type at the source. */
  async refresh(): Promise<DataType> {
    const { types, memory } = this.#stage;
    const [known, text] = await Promise.all([
      types?.load(digest([this.#settings.place])),
      memory?.load(this.#noteName),
      this.#look ??= this.#lookAtFiles().catch((error) => {
        this.#look = undefined;
        throw error;
      }),
    ]);
    this.#staleNote ??= this.#settings.isOneFile && !this.#form && text || "";
    const note: Note | undefined = text && text !== this.#staleNote
      ? JSON.parse(text)
      : undefined;
    const isOwn = note?.table === this.#table;
    if (isOwn) this.#form ??= note.form;
    if (known?.earlier.kind === "object") {
      this.#form ??= oldForm(this.#settings.partitions);
      this.#stored = columnFor(known.earlier);
      this.grow(this.#stored);
    }
    if (isOwn) this.grow(this.#shared = note.type);
    return known?.atSource ?? unknownType;
  }

  /** The next `refresh` looks at the files again. */
  forgetFiles(): void {
    this.#look = undefined;
  }

  /** The first batch gives a new folder its form. */
  begin(batch: BatchView): void {
    const { partitions, keep_partition_fields } = this.#settings;
    this.#form ??= keep_partition_fields
      ? { ...oldForm(partitions), isNew: true }
      : formOfBatch(batch, partitions);
  }

  encoder(atSource: DataType): FileEncoder {
    const { former, keep_types } = this.#settings;
    const keepsSpelling = this.rewrites && keep_types !== false;
    const textTakesAll = !this.rewrites || !!former?.hasText;
    return new GrowingEncoder(this.type, {
      atSource,
      former,
      keepsTypes: keepsSpelling || this.#kept !== unknownType,
      reading: { infers: this.infers, textTakesAll },
      join: (present, needed) => {
        const wider = this.#joined(present, needed);
        return keepsSpelling
          ? withoutRespelling(wider, present, this.type)
          : wider;
      },
    });
  }

  /** Returns true if the schema has changed. */
  grow(needed: DataType): boolean {
    const type = this.#joined(this.type, needed);
    if (changedColumns(this.type, type).length === 0) return false;
    this.type = type;
    this.isUneven ||= this.#hasFiles;
    return true;
  }

  /** Takes the type of a batch before any file has it. */
  async accept(type: DataType, isGiven = false): Promise<void> {
    const before = this.type;
    if (this.grow(type)) {
      for (const change of changedColumns(before, this.type)) {
        // The end of the run says what has changed since the former file.
        if (!change.from || this.#settings.former?.has(change.column)) continue;
        const problem = widenedTo(change.to);
        this.#stage.log.warn("Parquet column widened", { ...change }, problem);
      }
    }
    if (isGiven) {
      this.#isGivenNarrower = changedColumns(type, this.type).length > 0;
    }
    await this.#share();
  }

  async #share(): Promise<void> {
    const { type, form } = this;
    if (this.#shared && changedColumns(this.#shared, type).length === 0) return;
    const note: Note = { table: this.#table, form, type };
    const text = JSON.stringify(note);
    if (text.length <= sharedSchemaCharsMax) {
      await this.#stage.memory?.save(this.#noteName, text);
    }
    this.#shared = type;
  }

  /** Another batch can have widened the schema while this file was made. Before the first file, another router can have made some. */
  noteFile(type: DataType): void {
    this.isUneven ||= !this.#hasFiles ||
      changedColumns(type, this.type).length > 0;
    this.#hasFiles = true;
  }

  /** The columns in which a file differs from the schema. */
  columnsLackedBy(file: KnownFile): readonly string[] {
    const { omitted = [] } = this.styleOf(this.type);
    const lacked = changedColumns(file.type, this.type)
      .map(({ column }) => column)
      .filter((column) => file.hasTypeNote || !omitted.includes(column));
    return [
      ...lacked,
      ...omitted.filter((it) => file.columnNames.includes(it)),
    ];
  }

  /** A stage whose folder has placeholders shares 256 names among all its folders. */
  get #noteName(): string {
    return `parquet-${this.#table.slice(0, 2)}`;
  }

  #joined(present: DataType, needed: DataType): DataType {
    const type = this.rewrites ? widerColumn(present, needed) : widerColumn(
      this.#stored,
      widerColumn(present, needed, textIfFlat),
      keepFirst,
    );
    return widerColumn(this.#kept, type, keepFirst);
  }

  async #lookAtFiles(): Promise<void> {
    const store = this.#store, signal = this.#signal;
    const { partitions } = this.#settings;
    const listing = await listFolder(store, partitions, listedFilesMax, signal);
    const files = await Array.fromAsync(
      withFacts(store, sampleOf(listing), signal),
    );
    if (listing.refusal && !this.#form) {
      this.#stage.log.warn(
        "Sink cannot list its Parquet files, so it infers no types from texts, and gives no new column to earlier files",
        { error: listing.refusal },
      );
    }
    if (files.length === 0) {
      // A folder that cannot be seen may be old.
      if (!listing.isWhole) this.#form ??= oldForm(partitions);
      return;
    }
    this.#form ??= formOfFiles(files, partitions);
    // If the files stay as they are, the newest file decides between two kinds.
    const onConflict = this.rewrites ? undefined : keepFirst;
    this.grow(
      files.reduce(
        (all, { type }) => widerColumn(all, type, onConflict),
        this.type,
      ),
    );
    if (this.#settings.keep_types && !this.#hasFiles) this.#kept = this.type;
    this.#hasFiles = true;
    this.isUneven ||= files.some((each) =>
      this.columnsLackedBy(each).length > 0
    );
  }
}
