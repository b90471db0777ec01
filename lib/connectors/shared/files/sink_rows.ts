/**
 * Gives a sink of text the writer for each batch. CSV and TSV without `columns` take them from the header
 * of the target, or else from the first batch and the source's types.
 */
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  JsonFlag,
  JsonParts,
  scanJson,
} from "../../../core/records/json/json_scan.ts";
import {
  findsColumns,
  type Format,
  type WriteOptions,
} from "../formats/format.ts";
import { sheetColumnsMax } from "../formats/limits.ts";
import { type RowWriter, rowWriter } from "../formats/row_writer.ts";
import { stringIn } from "../column_types/fitting.ts";
import type { StageContext } from "../contract/contract.ts";
import { changed, ofSink } from "../../../base/problem.ts";

type Layout = Pick<WriteOptions, "columns" | "delimiter">;

export interface RowTarget {
  /** True if each batch has a header of its own, which can then get more columns. */
  readonly hasHeaderEach?: boolean;
  /** What the header of the target says. Undefined if it has none yet. */
  layout?(): Promise<Layout | undefined>;
}

export class SinkRows {
  readonly #format: Format;
  readonly #options: WriteOptions;
  readonly #stage: StageContext;
  readonly #target: RowTarget;
  #writer: RowWriter | undefined;

  constructor(
    format: Format,
    options: WriteOptions,
    stage: StageContext,
    target: RowTarget = {},
  ) {
    this.#format = format;
    this.#options = options;
    this.#stage = stage;
    this.#target = target;
  }

  async forBatch(batch: BatchView): Promise<RowWriter> {
    if (!findsColumns(this.#format, this.#options)) {
      return this.#writer ??= this.#writerWith({});
    }
    if (!this.#writer?.header?.columns.length) {
      const layout = await this.#target.layout?.() ??
        { columns: await this.#firstColumns(batch) };
      // A call that has timed out can overlap with its retry.
      if (!this.#writer?.header?.columns.length) this.#use(layout);
    } else if (this.#target.hasHeaderEach) {
      const known = this.#writer.header.columns;
      const columns = withFieldsOf(batch, known);
      if (columns.length === known.length) return this.#writer;
      this.#stage.log.warn(
        "Records have new fields, so later files have more columns than earlier ones",
        { fields: columns.slice(known.length).join(", ") },
        changed(ofSink("For one header, set", "columns")),
      );
      this.#use({ columns });
    }
    return this.#writer!;
  }

  /** Reports what was changed. The next batch finds its columns again. */
  close(): void {
    this.#writer?.close?.();
    this.#writer = undefined;
  }

  #use(layout: Layout): void {
    this.close();
    this.#writer = this.#writerWith({ ...layout, refusesOthers: true });
  }

  #writerWith(own: Partial<WriteOptions>): RowWriter {
    const options = { ...this.#options, ...own };
    return rowWriter(this.#format, options, this.#stage.log);
  }

  /** A function may have removed fields of the source, and the types of several tables describe no record. */
  async #firstColumns(batch: BatchView): Promise<readonly string[]> {
    const { types, feed } = this.#stage;
    const type = (await types?.load())?.atSource;
    const announced = type?.kind === "object" && type.name !== undefined &&
        await feed?.isDirect()
      ? type.fields.map(([name]) => name)
      : [];
    const all = withFieldsOf(batch, announced);
    // A source may announce only some of its fields, which then say nothing of the order.
    return all.length === announced.length
      ? all
      : [...new Set([...withFieldsOf(batch, []), ...announced])];
  }
}

function withFieldsOf(
  batch: BatchView,
  known: readonly string[],
): readonly string[] {
  const names = new Set(known);
  for (const run of batch.runs ?? [batch]) {
    // All rows of a block have the same fields.
    addFields(run.blocks ? run.slice(0, 1) : run.inPlace, names);
  }
  return [...names];
}

function addFields(
  { bytes, view, payloads, count }: BatchView,
  names: Set<string>,
): void {
  const parts = new JsonParts();
  for (let i = 0, layout; i < count; i++) {
    const flags = scanJson(view, payloads.starts[i]!, payloads.ends[i]!, parts);
    if (!(flags & JsonFlag.Object) || layout && layout === parts.layout) {
      continue;
    }
    layout = parts.layout;
    for (let k = 0; k < parts.count && names.size < sheetColumnsMax; k++) {
      names.add(
        stringIn(bytes, parts.nameStarts[k]! - 1, parts.nameEnds[k]! + 1),
      );
    }
  }
}
