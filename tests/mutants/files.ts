/** Bugs that would misread a file or a download, and report success. */
import type { Mutant } from "./mutant.ts";

export const fileMutants: readonly Mutant[] = [{
  name: "files: a compaction of a Delta table repeats its rows",
  edits: [{
    file: "lib/connectors/shared/files/delta_rewrites.ts",
    from: "for (const path of added) origins.set(path, from);",
    to: "",
  }],
  job: "lib/connectors/shared/files/delta_rewrites",
}, {
  name: "files: a renamed CSV file is read as text",
  edits: [{
    file: "lib/connectors/file/definition.ts",
    from: "[name, path].map(",
    to: "[name].map(",
  }],
  job: "lib/connectors/file/file_finder",
}, {
  name: "files: a delete in a Delta table passes unseen",
  edits: [{
    file: "lib/connectors/shared/files/delta_rewrites.ts",
    from: "commit.removed.some(hasSentRows)",
    to: "false",
  }],
  job: "lib/connectors/shared/files/delta_rewrites",
}, {
  name: "files: a vacuum hides a delete in a Delta table",
  edits: [{
    file: "lib/connectors/shared/files/delta_rewrites.ts",
    from: "lost!.matches(path)",
    to: "false",
  }],
  job: "lib/connectors/shared/files/delta_rewrites",
}, {
  name: "files: a vacuum hides a delete in a Delta table in a bucket",
  edits: [{
    file: "lib/connectors/s3/object_cursor.ts",
    from: "this.#read.difference(this.#seen)",
    to: "new Set()",
  }],
  job: "integration/s3/vacuum",
}, {
  name: "files: an expired commit hides a delete in a Delta table",
  edits: [{
    file: "lib/connectors/shared/files/delta_rewrites.ts",
    from: "isWhole ? undefined : leftUnseen(table, commits)",
    to: "undefined",
  }],
  job: "lib/connectors/shared/files/delta_rewrites",
}, {
  name: "files: a Delta table waits when a compaction that was seen expires",
  edits: [{
    file: "lib/connectors/file/table_files.ts",
    from: "if (isSettled) this.#forgetRemoved();",
    to: "",
  }],
  job: "lib/connectors/shared/files/delta_rewrites",
}, {
  name:
    "files: a Delta table in a bucket waits when a compaction that was seen expires",
  edits: [{
    file: "lib/connectors/s3/table_objects.ts",
    from: "if (isSettled) {",
    to: "if (false) {",
  }],
  job: "integration/s3/vacuum",
}, {
  name: "files: a large Delta table in a bucket waits at an old delete",
  edits: [{
    file: "lib/connectors/s3/object_cursor.ts",
    from: "this.#older.count < count ||",
    to: "count > 0 ||",
  }],
  job: "integration/s3/large_delta",
}, {
  name: "files: a vacuum hides a delete in a large Delta table",
  edits: [{
    file: "lib/connectors/s3/object_cursor.ts",
    from: "this.#older.count < count ||",
    to: "",
  }],
  job: "integration/s3/large_delta",
}, {
  name: "files: a crash hides a delete in a copy of a large Delta table",
  edits: [{
    file: "lib/connectors/file/file_set.ts",
    from: "loss && waiting.size > 0",
    to: "false",
  }],
  job: "lib/connectors/shared/files/large_delta",
}, {
  name: "files: a crash hides a delete in a copy in a bucket",
  edits: [{
    file: "lib/connectors/s3/table_objects.ts",
    from: "cursor.keepLoss();",
    to: "{}",
  }],
  job: "integration/s3/large_delta",
}, {
  name:
    "files: the removed objects of a large Delta table repeat their neighbours",
  edits: [{
    file: "lib/connectors/s3/source.ts",
    from: "cursor.see(object, !isWanted)",
    to: "cursor.see(object)",
  }],
  job: "integration/s3/large_delta",
}, {
  name: "files: stored cells without types reach a function",
  edits: [{
    file: "lib/pipelines/plan/current_form.ts",
    from: "return stage.config.function || ",
    to: "return ",
  }],
  job: "lib/pipelines/plan/current_form",
}, {
  name: "files: get shows old options, which apply refuses",
  edits: [{
    file: "lib/pipelines/plan/shown_config.ts",
    from: "withCurrentOptions(stored)",
    to: "stored",
  }],
  job: "lib/pipelines/plan/shown_config",
}, {
  name: "files: the edit that keeps all keys hides that the cells stay texts",
  edits: [{
    file: "lib/pipelines/plan/cell_paths.ts",
    from: "keepsAll ? `${step}. ${textsNote}` : step",
    to: "step",
  }],
  job: "lib/pipelines/plan/current_form",
}, {
  name: "files: an edit of types changes the idempotency keys of rows",
  edits: [{
    file: "lib/connectors/shared/files/file_records.ts",
    from: "this.#keyStart.length).decimal(start);",
    to: "this.#keyStart.length).decimal(start + (this.#typing ? 1 : 0));",
  }],
  job: "stored/waiting_fixtures",
  filter: "the pipeline load",
}, {
  name: "files: a stored webhook refuses cells for good",
  edits: [{
    file: "lib/connectors/http/request_typing.ts",
    from: "if (this.#awaitsEdit) throw",
    to: "if (false) throw",
  }],
  job: "stored/0e33c0539_edits",
}, {
  name: "files: records reach a stored condition that is refused",
  edits: [{
    file: "lib/core/flow/pipelines/pipeline_run.ts",
    from: 'if ("awaitsEdit" in settings)',
    to: "if (false)",
  }],
  job: "stored/0e33c0539_edits",
}, {
  name: "files: totals get cells without types",
  edits: [{
    file: "lib/pipelines/plan/cell_paths.ts",
    from: " || !!facts.totals",
    to: "",
  }],
  job: "lib/pipelines/plan/cell_paths",
  filter: "decide about its cells",
}, {
  name: "files: a missing number makes the first row a header",
  edits: [{
    file: "lib/connectors/shared/formats/header_faults.ts",
    from: "return isWord(cell) ||",
    to: "return !isValue(cell) ||",
  }],
  job: "lib/connectors/shared/formats/header_faults",
}, {
  name: "files: UTF-8 that is stated as ASCII becomes Windows-1252",
  edits: [{
    file: "lib/connectors/shared/formats/format.ts",
    from: 'ascii.test(label) ? "utf-8" : label',
    to: "label",
  }],
  job: "lib/connectors/file/stream_source",
  filter: "charset of its type",
}, {
  name: "files: the sink of dead letters keeps implied options",
  edits: [{
    file: "lib/pipelines/plan/cell_paths.ts",
    from: "withWrittenConnector(deadLetter)",
    to: "deadLetter",
  }],
  job: "lib/pipelines/plan/cell_paths",
  filter: "that a program sends",
}, {
  name: "files: a table gets cells as text",
  edits: [{
    file: "lib/pipelines/plan/cell_paths.ts",
    from: 'if (use !== "auto") return undefined;',
    to: "return undefined;",
  }],
  job: "lib/pipelines/plan/cell_paths",
  filter: "decide about its cells",
}, {
  name: "files: a function gets the cells of a folder as text",
  edits: [{
    file: "lib/connectors/shared/files/file_records.ts",
    from: "requireTypes(this.#options.types);",
    to: "",
  }],
  job: "integration/formats/type_choice",
  filter: "choice of types",
}, {
  name:
    "files: routers of two versions refuse each other's calls of a function",
  edits: [{
    file: "lib/router/hosting/placement/stage_digest.ts",
    from: "...untyped, ",
    to: "",
  }],
  job: "update/stage_digests",
  filter: "keeps the digest",
}, {
  name: "files: a function gets the cells of a request as text",
  edits: [{
    file: "lib/connectors/http/request_typing.ts",
    from: "requireTypes(this.#types);",
    to: "",
  }],
  job: "integration/formats/type_choice",
  filter: "a webhook",
}, {
  name: "files: a late text changes earlier cells",
  edits: [{
    file: "lib/cli/commands/copy/late_texts.ts",
    from: "this.#found.abort();",
    to: "",
  }],
  job: "integration/formats/late_texts",
  filter: "with a late text",
}, {
  name: "files: UTF-16 without a mark is read as UTF-8",
  edits: [{
    file: "lib/connectors/shared/formats/encoding.ts",
    from: ".test(first)",
    to: '.test("")',
  }],
  job: "lib/connectors/shared/files/saved_files",
  filter: "guesses no encoding",
}, {
  name: "files: only the first sheet is read",
  edits: [{
    file: "lib/connectors/shared/formats/excel/workbook.ts",
    from: "if (filled.length < 2) return filled;",
    to: "return filled.slice(0, 1);",
  }],
  job: "lib/connectors/shared/formats/excel/workbook",
  filter: "several sheets",
}, {
  name: "files: the first row of CSV becomes its header",
  edits: [{
    file: "lib/connectors/shared/formats/csv_top.ts",
    from: "!isData(names, below)",
    to: "true",
  }],
  job: "lib/connectors/shared/formats/table_warnings",
  filter: "looks like data",
}, {
  name: "files: the first row of a sheet becomes its header",
  edits: [{
    file: "lib/connectors/shared/formats/excel/sheet_table.ts",
    from: "if (!columns) this.#requireHeader(rows, end);",
    to: "",
  }],
  job: "lib/connectors/shared/formats/table_warnings",
  filter: "looks like data",
}, {
  name: "files: merged texts stay in their first row",
  edits: [{
    file: "lib/connectors/shared/formats/excel/sheet_table.ts",
    from: "this.#merges.filled(row)",
    to: "row",
  }],
  job: "lib/connectors/shared/formats/excel/merges",
  filter: "a merged text",
}, {
  name: "files: a row of totals is stored",
  edits: [{
    file: "lib/connectors/shared/formats/table_warnings.ts",
    from: "hasSum || this.isTotal(cells)",
    to: "hasSum",
  }],
  job: "lib/connectors/shared/formats/table_warnings",
  filter: "label and the sum",
}, {
  name: "files: a restart forgets the sums above a total",
  edits: [{
    file: "lib/connectors/shared/formats/line_rows.ts",
    from: "else parser.addEarlier?.(line);",
    to: "",
  }],
  job: "lib/connectors/shared/formats/table_warnings",
  filter: "label and the sum",
}, {
  name: "files: a hidden sheet needs a choice",
  edits: [{
    file: "lib/connectors/shared/formats/excel/workbook.ts",
    from: "visible.length === 1",
    to: "false",
  }],
  job: "lib/connectors/shared/formats/excel/workbook",
  filter: "a hidden sheet",
}, {
  name: "files: a header with numbers cannot be confirmed",
  edits: [{
    file: "lib/connectors/shared/formats/csv_top.ts",
    from: "options.trust_header || ",
    to: "",
  }],
  job: "lib/connectors/shared/formats/table_warnings",
  filter: "trust_header",
}, {
  name: "files: a header of two lines becomes a title",
  edits: [{
    file: "lib/connectors/shared/formats/title_skip.ts",
    from: "end.line === line && !!fault",
    to: "true",
  }],
  job: "lib/connectors/shared/formats/row_reader",
  filter: "for a title",
}, {
  name: "files: a fraction without a leading zero is its own twin",
  edits: [{
    file: "lib/connectors/shared/formats/cells/readings.ts",
    from: "short !== value && all.has(short)",
    to: "all.has(short)",
  }],
  job: "lib/connectors/shared/formats/cells/readings",
  filter: "one reading",
}, {
  name: "files: a wrong encoding gets the advice to append",
  edits: [{
    file: "lib/cli/commands/copy/copy_error.ts",
    from: "blamesEncoding(reason))",
    to: "false)",
  }],
  job: "integration/formats/refused_files",
  filter: "with accents",
}, {
  name: "files: exact decimals become doubles in Parquet",
  edits: [{
    file: "lib/connectors/shared/formats/parquet/row_sample.ts",
    from: "if (exact) return exact;",
    to: "",
  }],
  job: "integration/formats/source_types",
  filter: "without a precision",
}, {
  name: "files: a repeated header is stored",
  edits: [{
    file: "lib/connectors/shared/formats/header_faults.ts",
    from: "return repeats ?",
    to: "return false ?",
  }],
  job: "lib/connectors/shared/formats/table_warnings",
  filter: "a repeated header",
}, {
  name: "files: one page stands for all",
  edits: [{
    file: "lib/connectors/file/download_pages.ts",
    from: 'pages > 1 && this.#options.pages === "all"',
    to: "true",
  }],
  job: "integration/formats/refused_files",
  filter: "further rows",
}, {
  name: "files: a lake gives its deleted rows",
  edits: [{
    file: "lib/connectors/shared/files/lake.ts",
    from: "if (fault === undefined) return;",
    to: "return;",
  }],
  job: "integration/formats/refused_files",
  filter: "unknown log",
}, {
  name: "files: a plain file gets compressed rows",
  edits: [{
    file: "lib/connectors/file/append.ts",
    from: "compressionOf(readAt(file, 0, magicBytes)) === compression) return",
    to: "true) return",
  }],
  job: "integration/formats/refused_files",
  filter: "named .gz",
}, {
  name: "follow reads the late archive of a log again",
  job: "lib/connectors/file/skipped_archives",
  filter: "after its log was closed",
  edits: [{
    file: "lib/connectors/file/file_set.ts",
    from: "this.#archives.remember(file);",
    to: "",
  }],
}, {
  name: "follow skips a late archive with further lines",
  job: "lib/connectors/file/skipped_archives",
  filter: "after its log was closed",
  edits: [{
    file: "lib/connectors/file/skipped_archives.ts",
    from: "parseInt(whole) === file.size",
    to: "true",
  }],
}];
