/** Reads a record of a dead letter with the present options of its source. */
import { Buffer, isUtf8 } from "node:buffer";
import { quote } from "../../../base/errors.ts";
import { unreadableType } from "../../../base/unreadable_type.ts";
import { letters } from "../../../base/released_texts.ts";
import { withFolders } from "../../../connectors/shared/files/folder_columns.ts";
import { cellMark } from "../../../core/records/cell_marks.ts";
import {
  type ReadingReport,
  RowTyping,
} from "../../../connectors/shared/formats/cells/row_typing.ts";
import { delimiterOf } from "../../../connectors/shared/formats/csv_title.ts";
import {
  formatOfName,
  type InputFormat,
  isTable,
  type ReadOptions,
} from "../../../connectors/shared/formats/format.ts";
import {
  keptHeaderCharsMax,
  lineBytesMax,
} from "../../../connectors/shared/formats/limits.ts";
import { Misfit } from "../../../connectors/shared/formats/misfit.ts";
import {
  type Row,
  RowList,
} from "../../../connectors/shared/formats/row_list.ts";
import { RowReader } from "../../../connectors/shared/formats/row_reader.ts";
import type { PlannedStage } from "../../../pipelines/plan/reading.ts";
import { connectorOf } from "../../../core/topology/hosted_settings.ts";
import type { TypesOptions } from "../../../connectors/shared/sql/query/options.ts";
import {
  type DataType,
  unknownType,
} from "../../../connectors/shared/column_types/data_type.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { isRegularFile } from "../../../pipelines/files/files.ts";
import {
  type SourceReading,
  sourceReading,
} from "../records/source_reading.ts";

export class Rereader {
  readonly #reading: SourceReading | undefined;
  readonly #typing: RowTyping | undefined;
  /** For the corrected lines of JSON, which `auto` has not seen yet. */
  readonly #ofJson: RowTyping | undefined;
  /** The other rows of the file may have decided what `auto` cannot decide by the dead letters. */
  #warning: string | undefined;

  constructor({ config, options }: PlannedStage) {
    const connector = config.connector && connectorOf(config);
    this.#reading = connector && sourceReading(connector);
    const { types, keep_values } = options as TypesOptions ?? {};
    const add: ReadingReport["add"] = (readings) => {
      for (const [name, { warning }] of readings) {
        this.#warning ??= warning &&
          `needs a rule in "types" for ${
            quote(name)
          }, because ${warning.cause}`;
      }
    };
    if (!types?.size) return;
    this.#typing = new RowTyping(types, { add });
    if (keep_values) return;
    this.#ofJson = new RowTyping(types, { add });
    this.#ofJson.judgeValues();
  }

  get type(): DataType {
    return this.#typing?.typeOver() ?? unknownType;
  }

  sample(record: Record): void {
    if (!this.#typing) return;
    const row = this.#parsed(record);
    this.#typing.header(record.metadata.header ?? "");
    if (row.recordType !== unreadableType) {
      this.#typingOf(record, row).look(row);
    }
  }

  /** The result is an unreadable record if the line or one of its cells is still wrong. */
  read(given: Record): Record {
    const record = this.#parsed(given);
    if (!this.#typing || record.recordType === unreadableType) return record;
    try {
      const typing = this.#typingOf(given, record),
        typed = typing.typed(record);
      const isJudged = record.cells || typing === this.#ofJson;
      if (this.#warning && isJudged) throw new Misfit(this.#warning);
      return { ...record, cells: undefined, ...typed };
    } catch (error) {
      if (!(error instanceof Misfit)) throw error;
      return unreadable(record, error.message);
    }
  }

  #typingOf(given: Record, { cells, metadata }: Record): RowTyping {
    const isJson = given.recordType === unreadableType && !cells &&
      this.#reading?.readsFiles && !metadata.sheet;
    return isJson && this.#ofJson || this.#typing!;
  }

  #parsed(record: Record): Record {
    const reading = this.#reading, { payload, recordType } = record;
    const { error = "", header: kept, folders, ...metadata } = record.metadata;
    // A row of a database that has not fitted `types`.
    if (!reading && recordType === unreadableType && metadata.row) {
      return { ...record, metadata, recordType: "" };
    }
    // A longer line was cut.
    const isLine = letters.ofLine.test(error) && payload.length < lineBytesMax;
    if (!reading || recordType !== unreadableType || !isLine) return record;
    const header = kept ?? headerOf(metadata.file ?? "", error);
    const row = rowOf(
      payload,
      header,
      metadata.member ?? metadata.file ?? "",
      reading,
    );
    if (typeof row === "string") return unreadable(record, row);
    return {
      ...record,
      payload: folders ? withFolders(row.payload, folders) : row.payload,
      cells: row.cells ?? record.cells ?? (header && cellMark([])),
      metadata,
      recordType: reading.recordType,
    };
  }
}

/** A stored dead letter can lack the header. The file has it, if its first line still has the names of the error. */
function headerOf(file: string, error: string): string | undefined {
  const [, names] = letters.header.exec(error) ?? [];
  if (names === undefined || !isRegularFile(file)) return undefined;
  const start = new Uint8Array(keptHeaderCharsMax);
  using opened = Deno.openSync(file);
  opened.readSync(start);
  const [line = ""] = new TextDecoder().decode(start).split(/[\r\n]/, 1);
  const found = line.replaceAll(delimiterOf(line), ",").replaceAll('"', "");
  const isSame = names.endsWith("…")
    ? found.startsWith(names.slice(0, -1))
    : found === names;
  return isSame ? line : undefined;
}

function unreadable(record: Record, fault: string): Record {
  const { file, line = "1" } = record.metadata;
  const input = file === undefined ? "the input" : JSON.stringify(file);
  const error = `Cannot read ${input}: line ${line} ${fault}`;
  const metadata = { ...record.metadata, error };
  return { ...record, recordType: unreadableType, metadata };
}

/** Returns the row or a fault. A JSON object can take the place of a row of any table. */
function rowOf(
  bytes: Uint8Array,
  header: string | undefined,
  file: string,
  { format: set, options }: SourceReading,
): Row | string {
  // A person has seen and corrected a line as UTF-8.
  const line = isUtf8(bytes) || options.encoding === undefined
    ? Buffer.from(bytes)
    : Buffer.from(new TextDecoder(options.encoding).decode(bytes));
  const format = set ?? formatOf(file, header);
  if (!isTable(format)) return onlyRow(line, format, options);
  if (/^\s*\{\s*"/.test(line.toString())) return onlyRow(line, "json", options);
  if (options.columns) return onlyRow(line, format, options);
  if (header === undefined) {
    return 'lacks its header: write the row as a JSON object, such as {"id":"7"}';
  }
  const table = Buffer.concat([Buffer.from(`${header}\n`), line]);
  return onlyRow(table, format, options);
}

/** A file with a header is a table, whatever its name says. */
function formatOf(file: string, header: string | undefined): InputFormat {
  const named = formatOfName(file);
  if (header === undefined || named === "csv") return named;
  return header.includes("\t") ? "tsv" : "csv";
}

function onlyRow(
  bytes: Uint8Array,
  format: InputFormat,
  ofFile: ReadOptions,
): Row | string {
  const rows = new RowList();
  const ofLine = { encoding: undefined, records_at: undefined, skip_lines: 0 };
  const reader = new RowReader(format, { ...ofFile, ...ofLine }, rows);
  for (const _ of reader.whole(bytes)) if (rows.isFull) break;
  const [first, ...others] = rows.take();
  if (first?.fault) return first.fault.replace(/^.*?line \d+ /, "");
  return first && others.length === 0 ? first : "must be one whole row";
}
