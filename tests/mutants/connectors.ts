/** Bugs of formats and connectors. Most lose a record or change a value without an error. */
import type { Mutant } from "./mutant.ts";

export const connectorMutants: readonly Mutant[] = [{
  name: "a pattern in a bucket also reads the folders below it",
  job: "lib/connectors/addresses",
  filter: "stays in its folder",
  edits: [{
    file: "lib/connectors/file/path_pattern.ts",
    from: "below.below(steps, folder, false)",
    to: "folder ? steps : []",
  }],
}, {
  name: "files with one rounded number count as one file",
  job: "lib/connectors/file/file_identity",
  filter: "one rounded number",
  edits: [{
    file: "lib/connectors/file/file_identity.ts",
    from: "digest([path])",
    to: "digest([])",
  }],
}, {
  name: "quick rotations lose the files in the middle",
  job: "lib/connectors/file/quick_rotations",
  filter: "behind a link",
  edits: [{
    file: "lib/connectors/file/quick_rotations.ts",
    from: 'original ? "copy" : "missed"',
    to: '"copy"',
  }],
}, {
  name: "a run waits for a late key of a lost server",
  job: "integration/upkeep/late_key",
  edits: [{
    file: "lib/connectors/postgres/replace/drafts.ts",
    from: "this.#beating.abort(this.#lost);",
    to: "",
  }],
}, {
  name: "a late key is never added",
  job: "integration/upkeep/late_key",
  edits: [{
    file: "lib/connectors/shared/sql/replace/draft_writer.ts",
    from: "await open.addKeys?.();",
    to: "",
  }],
}, {
  name: "a late key hides the rows that a function merges",
  job: "integration/upkeep/late_key",
  edits: [{
    file: "lib/connectors/postgres/replace/draft_tables.ts",
    from: "isDirect ? {} : undefined",
    to: "{}",
  }],
}, {
  name: "a late key hides the rows that a type merges",
  job: "integration/upkeep/late_key",
  edits: [{
    file: "lib/connectors/postgres/replace/late_key.ts",
    from: '?.declared ?? ""',
    to: '?.declared ?? "text"',
  }],
}, {
  name: "a late key needs a sort that the server limits",
  job: "integration/upkeep/late_key",
  edits: [{
    file: "lib/connectors/postgres/sink/created_table.ts",
    from: "maySort && ",
    to: "",
  }],
}, {
  name: "an address that matches no object counts as empty",
  job: "integration/copy/copy",
  filter: "asks a bucket",
  edits: [{
    file: "lib/connectors/s3/source.ts",
    from: "until && !hasMatch",
    to: "until && hasMatch === undefined",
  }],
}, {
  // Undoes a fix of 2c2fb67e.
  name: "csv splits a quoted cell of TSV whose second line has a tab",
  job: "lib/connectors/shared/formats/csv_parser",
  filter: "second line looks like a row",
  edits: [{
    file: "lib/connectors/shared/formats/csv_parser.ts",
    from: "startKind(text) === startKind(row.first.toString())",
    to: "true",
  }],
}, {
  // Undoes a fix of f4609278.
  name: "parquet damages a file when its compression changes",
  job: "integration/formats/parquet_file",
  filter: "another compression",
  edits: [{
    file: "lib/connectors/shared/formats/parquet/file_joiner.ts",
    from: "if (group.hasOtherCodecThan(last)) yield* endGroup();",
    to: "",
  }],
}, {
  name: "excel reads the years below a merged name as a row",
  job: "lib/connectors/shared/formats/excel/sheet_header",
  edits: [{
    file: "lib/connectors/shared/formats/excel/sheet_header.ts",
    from: "? areNames(row.cells)",
    to: "? row.cells.every(({ isText }) => isText)",
  }],
}, {
  name: "zip leaves out a table that is named license.txt",
  job: "lib/connectors/shared/formats/zip",
  filter: "license.txt",
  edits: [{
    file: "lib/connectors/shared/formats/zip/members.ts",
    from: "hasRecords(await startOf(member), options)",
    to: "false",
  }],
}, {
  name: "auto leaves a word among the numbers of JSON",
  job: "lib/connectors/shared/formats/cells/readings",
  filter: "values of JSON",
  edits: [{
    file: "lib/connectors/shared/formats/cells/value_column.ts",
    from: 'if (kind === "bigDecimal") return isNumber(bytes, start, end);',
    to: 'if (kind === "bigDecimal") return true;',
  }],
}, {
  name: "auto reads an appended 1.234 as a fraction",
  job: "lib/connectors/shared/formats/cells/readings",
  filter: "one decision",
  edits: [{
    file: "lib/connectors/shared/formats/cells/readings.ts",
    from: "if (earlier.lacksThousandths) return undefined;",
    to: "",
  }],
}, {
  name: "csv stores a shifted row",
  job: "lib/connectors/shared/formats/table_warnings",
  filter: "stray comma",
  edits: [{
    file: "lib/connectors/shared/formats/csv_faults.ts",
    from: "!isUsual",
    to: "false",
  }],
}, {
  name: "csv passes on a late total without a warning",
  job: "lib/connectors/shared/formats/table_warnings",
  edits: [{
    file: "lib/connectors/shared/formats/csv_warnings.ts",
    from: "labelStarts.has(startAt(view, at))",
    to: "false",
  }],
}, {
  name: "auto reads 12.500 beside decimal commas as 12.5",
  job: "lib/connectors/shared/formats/cells/readings",
  filter: "has one reading",
  edits: [{
    file: "lib/connectors/shared/formats/cells/readings.ts",
    from: "if (best.length === 1) habits.add(habitOf(best[0]!.rule));",
    to: 'if (best.length === 1) habits.add(".");',
  }],
}, {
  name: "excel reads the dates of a 1904 workbook four years early",
  job: "lib/connectors/shared/formats/excel/cell_values",
  edits: [{
    file: "lib/connectors/shared/formats/excel/book.ts",
    from: "isTrue(given.date1904)",
    to: "false",
  }],
}, {
  name: "a download ends after the first member of its gzip",
  job: "lib/connectors/file/stream_source",
  filter: "each format and compression",
  edits: [{
    file: "lib/connectors/file/download.ts",
    from: '"accept-encoding", "identity"',
    to: '"accept-encoding", "gzip"',
  }],
}, {
  name: "a download takes an error in JSON for its data",
  job: "lib/connectors/file/stream_source",
  filter: "does not fit its name",
  edits: [{
    file: "lib/connectors/file/download_check.ts",
    from: "if (!isWrong) return;",
    to: "if (text) return;",
  }],
}, {
  name: "a table of a zip also gets the files of its name in subfolders",
  job: "lib/connectors/shared/files/set_reader",
  filter: "files of a zip are tables",
  edits: [{
    file: "lib/connectors/shared/formats/file_tables.ts",
    from: "`/${folder}${path}`",
    to: "`${folder}${path}`",
  }],
}, {
  name: "a download ends after its first page",
  job: "lib/connectors/file/stream_source",
  filter: "reads its next pages",
  edits: [{
    file: "lib/connectors/file/download_pages.ts",
    from: "page.next ?? nextAddress",
    to: "nextAddress",
  }],
}, {
  name: "mixed scalars get quotes in Parquet",
  job: "integration/formats/parquet_readers",
  edits: [{
    file: "lib/connectors/shared/formats/parquet/row_sample.ts",
    from: 'type.kind === "mixed" && this.#reading.infers',
    to: "false",
  }],
}, {
  name: "paging takes an error for an empty page",
  job: "lib/connectors/file/page_facts",
  edits: [{
    file: "lib/connectors/file/page_facts.ts",
    from: "members.every(isUsual)",
    to: "true",
  }],
}, {
  name: "an error in an array of results counts as written",
  job: "lib/connectors/http/hidden_failure",
  edits: [{
    file: "lib/connectors/http/hidden_failure.ts",
    from: 'encode("{[")',
    to: 'encode("{")',
  }],
}, {
  name: "the status error counts as written",
  job: "lib/connectors/http/hidden_failure",
  edits: [{
    file: "lib/connectors/shared/http/failure_signs.ts",
    from: "status=(error|fail",
    to: "status=(fail",
  }],
}, {
  name: "otlp repeats a request after a final code",
  job: "integration/otlp/otlp",
  filter: "a final code",
  edits: [{
    file: "lib/connectors/otlp/grpc_exporter.ts",
    from: "final.has(error.code)",
    to: "false",
  }],
}, {
  name: "the last item of a JSON array is its first",
  job: "integration/mysql/changes",
  edits: [{
    file: "lib/connectors/mysql/binlog/json_value.ts",
    from: "length - 1 - Number(",
    to: "0 * Number(",
  }],
}, {
  name: "paging ignores a list of links",
  job: "lib/connectors/file/stream_source",
  filter: "beside its rows",
  edits: [{
    file: "lib/connectors/file/page_facts.ts",
    from: 'typeof rel !== "string"',
    to: "true",
  }],
}, {
  name: "paging loses the rows behind one empty page",
  job: "lib/connectors/file/stream_source",
  filter: "empty pages",
  edits: [{
    file: "lib/connectors/file/download_pages.ts",
    from: "this.#emptyPages >= downloadEmptyPagesMax",
    to: "true",
  }],
}, {
  name: "a download sends its login to the server of a redirect",
  job: "lib/connectors/file/stream_source",
  filter: "only to the same server",
  edits: [{
    file: "lib/connectors/file/download.ts",
    from: "url.origin === first.origin",
    to: "true",
  }],
}, {
  name: "a stage that restarts reads on in the middle of a pipe",
  job: "lib/connectors/file/stream_source",
  filter: "a stage that restarts",
  edits: [{
    file: "lib/connectors/file/stream_source.ts",
    from: "earlier === run!.id",
    to: "false",
  }],
}, {
  name: "file acknowledges rows whose flush has failed",
  job: "lib/connectors/file/sink",
  filter: "during a flush",
  edits: [{
    file: "lib/connectors/file/append.ts",
    from: "await flushed(file.syncData(), system);",
    to: "await file.syncData().catch(() => {});",
  }],
}, {
  name: "a CSV file drops a field that comes after its header",
  job: "lib/connectors/shared/files/sink_rows",
  edits: [{
    file: "lib/connectors/shared/files/sink_rows.ts",
    from: "refusesOthers: true",
    to: "refusesOthers: false",
  }],
}, {
  name: "CSV passes a number through a double",
  job: "lib/connectors/shared/formats/csv_writer",
  edits: [{
    file: "lib/connectors/shared/formats/csv_writer.ts",
    from: "starts[i]!, ends[i]!, rawJSON)",
    to: "starts[i]!, ends[i]!, Number)",
  }],
}, {
  name: "replace removes the files of another program",
  job: "integration/replace/drafts",
  filter: "removes only the parts",
  edits: [{
    file: "lib/connectors/file/drafts/destination.ts",
    from: "if (!file.isPart) {",
    to: "if (false) {",
  }],
}, {
  name: "s3 takes an error with status 200 for a finished upload",
  job: "integration/s3/mock_uploads",
  edits: [{
    file: "lib/connectors/s3/upload.ts",
    from: 'xml.includes("<CompleteMultipartUploadResult")',
    to: "true",
  }],
}, {
  // Undoes a fix of ddc04124.
  name: "kafka reads only the first frame of a zstd batch",
  job: "lib/connectors/kafka/wire/compression",
  filter: "all frames",
  edits: [{
    file: "lib/connectors/kafka/wire/compression.ts",
    from: "unpack: unzstdFrames",
    to: "unpack: zstdDecompressSync",
  }],
}, {
  name: "kafka delivers the messages of aborted transactions",
  job: "lib/connectors/kafka/fetched_records",
  filter: "aborted",
  edits: [{
    file: "lib/connectors/kafka/fetched_records.ts",
    from: "return !this.#aborting.has(producer);",
    to: "return true;",
  }],
}, {
  name: "kafka acknowledges a message that only the leader has",
  job: "lib/connectors/kafka/produce_request",
  edits: [{
    file: "lib/connectors/kafka/produce_request.ts",
    from: ".int16(allReplicas)",
    to: ".int16(1)",
  }],
}, {
  name: "kafka delivers a batch with a wrong checksum",
  job: "lib/connectors/kafka/batch_check",
  filter: "behind a gap",
  edits: [{
    file: "lib/connectors/kafka/batch_check.ts",
    from: "heads.map((at) => hasChecksum(view, at))",
    to: "heads.map(() => true)",
  }],
}, {
  name: "kafka takes a changed message for one that a broker has stored",
  job: "lib/connectors/kafka/sink",
  filter: "no other message",
  edits: [{
    file: "lib/connectors/kafka/in_doubt_writes.ts",
    from: "crc32cIn(out.view, starts[i]!, ends[i]!)",
    to: "0",
  }],
}, {
  name: "kafka leaves a repeated older message as the last of its key",
  job: "lib/connectors/kafka/sink",
  filter: "newest message",
  edits: [{
    file: "lib/connectors/kafka/in_doubt_writes.ts",
    from: "if (isPreceded) this",
    to: "if (false) this",
  }],
}, {
  name: "kafka mirror drops the later records of one position",
  job: "lib/connectors/kafka/mirror/sink",
  filter: "a function has made",
  edits: [{
    file: "lib/connectors/kafka/mirror/table_write.ts",
    from: "return position > this.#position ||",
    to: "return position >= this.#position ||",
  }],
}, {
  name: "nats drops the spaces around metadata",
  job: "integration/nats/nats",
  filter: "spaces at an end",
  edits: [{
    file: "lib/connectors/nats/sink.ts",
    from: "value !== value.trim()",
    to: "false",
  }],
}, {
  name: "nats sends metadata as a command that empties the stream",
  job: "integration/nats/nats",
  filter: "sends no commands",
  edits: [{
    file: "lib/connectors/nats/sink.ts",
    from: "/^nats-/i.test(name)",
    to: "false",
  }],
}, {
  name: "redis acknowledges entries that no replica has",
  job: "integration/redis/redis",
  filter: "too few replicas",
  edits: [{
    file: "lib/connectors/redis/sink.ts",
    from: "if (replicas > 0) await replicated(redis, replicas);",
    to: "",
  }],
}, {
  name: "redis misses a restore if the stream has a higher id again",
  job: "integration/redis/source",
  filter: "a higher id hides",
  edits: [{
    file: "lib/connectors/redis/stream_counts.ts",
    from: "!isShorter && added >= passed",
    to: "!isShorter",
  }],
}, {
  name: "sql widens a column to text at the border of a batch",
  job: "integration/postgres/created_tables",
  edits: [{
    file: "lib/connectors/shared/sql/widenings.ts",
    from: "first > from ? [first] : []",
    to: "first < 0 ? [first] : []",
  }],
}, {
  name: "once succeeds while a table of a mirror waits",
  job: "integration/once/servers",
  edits: [{
    file: "lib/cli/commands/once/once_job.ts",
    from: "run.requireWhole((text) => onDirectory(dataDir, ids.text(text)));",
    to: "",
  }],
}, {
  name: "sql acknowledges the half of a batch that it had no time for",
  job: "lib/connectors/shared/sql/halves",
  edits: [{
    file: "lib/connectors/shared/sql/halves.ts",
    from: "throw new OutOfTime();",
    to: "return [first];",
  }],
}, {
  name: "postgres acknowledges rows before their commit is on disk",
  job: "integration/postgres/server_settings",
  edits: [{
    file: "lib/connectors/postgres/sink/transaction.ts",
    from: "set_config('synchronous_commit', 'on', true)",
    to: "'off'",
  }],
}, {
  name: "postgres commits a COPY that the sink has given up",
  job: "integration/postgres/distance",
  edits: [{
    file: "lib/connectors/postgres/sink/copied_rows.ts",
    from: "this.#pieces(opening));",
    to: 'this.#pieces(opening), async () => void await sql.unsafe("commit"));',
  }],
}, {
  name: "mysql clamps a number that does not fit its column",
  job: "integration/mysql/tables",
  edits: [{
    file: "lib/connectors/mysql/pool.ts",
    from: "STRICT_ALL_TABLES,",
    to: "",
  }],
}, {
  // Undoes a fix of ca70302a.
  name: "query stores a large cursor for each batch of a whole result",
  job: "lib/connectors/shared/sql/query/reader",
  edits: [{
    file: "lib/connectors/shared/sql/query/reader.ts",
    from: "pass ? queryResultSpansMax : querySpansMax",
    to: "querySpansMax",
  }],
}, {
  name: "query misses a row that changes back after an interrupted pass",
  job: "lib/connectors/shared/sql/query/reader",
  edits: [{
    file: "lib/connectors/shared/sql/query/pass.ts",
    from: "start.spans, start.passed",
    to: "start.spans",
  }],
}, {
  name: "clickhouse acknowledges an asynchronous insert before it is stored",
  job: "integration/clickhouse/mock_server",
  edits: [{
    file: "lib/connectors/clickhouse/server.ts",
    from: 'wait_for_async_insert: "1"',
    to: 'wait_for_async_insert: "0"',
  }],
}, {
  name: "elasticsearch lets a retry overwrite a newer document",
  job: "integration/elasticsearch/mock_server",
  filter: "their later versions",
  edits: [{
    file: "lib/connectors/elasticsearch/bulk_answer.ts",
    from: 'if (action !== "create") retriedIds.add(idOf(i));',
    to: "",
  }],
}, {
  name: "elasticsearch lets a late write of the same version pass",
  job: "integration/elasticsearch/elasticsearch",
  edits: [{
    file: "lib/connectors/elasticsearch/sink.ts",
    from: '"version_type":"external"',
    to: '"version_type":"external_gte"',
  }],
}, {
  name: "one key merges the rows of a snapshot's table",
  job: "lib/connectors/shared/sql/table_driver",
  edits: [{
    file: "lib/connectors/shared/sql/options.ts",
    from: "given && hasPlaceholder(options.table)",
    to: "given && !hasPlaceholder(options.table)",
  }],
}, {
  name: "a string of a snapshot's JSON column loses its quotes",
  job: "lib/connectors/shared/sql/table_driver",
  edits: [{
    file: "lib/connectors/shared/sql/json_texts.ts",
    from: "cells.setJson(column, i, cast(json));",
    to: "",
  }],
}, {
  name: "a snapshot leaves out the rows of a table's children",
  job: "integration/query/snapshot",
  edits: [{
    file: "lib/connectors/postgres/query/tables.ts",
    from: "format('%I.%I', nspname, relname)",
    to:
      "format(case relkind when 'r' then 'only ' else '' end || '%I.%I', nspname, relname)",
  }],
}, {
  name: "an append is repeated after a failure in the middle of a batch",
  job: "integration/query/snapshot",
  edits: [{
    file: "lib/connectors/shared/sql/table_driver.ts",
    from: "{ ...call, cutShort: failed }",
    to: "call",
  }],
}, {
  name: "a snapshot repeats the rows of a range that it reads again",
  job: "integration/query/snapshot",
  edits: [{
    file: "lib/connectors/postgres/query/part_reader.ts",
    from: "rows > 0 ?",
    to: "rows < 0 ?",
  }],
}, {
  name: "an update rounds the values of a column that has grown at the source",
  job: "integration/upkeep/nights",
  filter: "postgres",
  edits: [{
    file: "lib/connectors/shared/sql/upkeep/steps.ts",
    from: ': wanted.mode === "replace" && types.swapsTypes',
    to: ": types.swapsTypes",
  }],
}, {
  name: "a later copy drops the user's index",
  job: "integration/upkeep/nights",
  filter: "sqlite",
  edits: [{
    file: "lib/connectors/shared/sql/upkeep/steps.ts",
    from: "if (!isOwn) {",
    to: "if (!isOwn && !hasInventory) {",
  }],
}, {
  name: "a replace rounds the values of a column that has grown at the source",
  job: "integration/query/snapshot",
  edits: [{
    file: "lib/connectors/shared/sql/definitions/copied_table.ts",
    from: "if (!copied || marked.length === 0) return [];",
    to: "if (!copied || marked.length >= 0) return [];",
  }],
}, {
  name: "a copied default rounds the current time into the future",
  job: "integration/copy/ways",
  edits: [{
    file: "lib/connectors/mysql/defined_table.ts",
    from: "isDate(column) ? column.size : undefined",
    to: "undefined",
  }],
}, {
  name: "a planned index of a short text serves no search",
  job: "lib/connectors/shared/sql/definitions/plan",
  edits: [{
    file: "lib/connectors/shared/sql/definitions/plan.ts",
    from: "length > wholeIndexCharsMax",
    to: "length > 0",
  }],
}, {
  name: "a planned index refuses a row with several long texts",
  job: "lib/connectors/shared/sql/definitions/plan",
  edits: [{
    file: "lib/connectors/shared/sql/definitions/plan.ts",
    from: "grown > indexEntryCharsMax",
    to: "false",
  }],
}, {
  name: "a planned table loses its comments in silence",
  job: "lib/connectors/shared/sql/definitions/plan",
  edits: [{
    file: "lib/connectors/mysql/defined_table.ts",
    from: '...of("comment", commented),',
    to: "",
  }],
}, {
  name: "a SQLite mirror compares the padding of a char",
  job: "integration/mirror/sqlite_mirror",
  edits: [{
    file: "lib/connectors/sqlite/mirror/layout.ts",
    from: "? type + padding",
    to: "? type",
  }],
}, {
  name: "a declared type of SQLite rounds the values that break it",
  job: "integration/query/snapshot",
  edits: [{
    file: "lib/connectors/sqlite/query/declared_types.ts",
    from: "or round(v, ${scale}) = v",
    to: "or true",
  }],
}, {
  name: "a text among the numbers of SQLite becomes a number in a block",
  job: "lib/connectors/shared/sql/query/record_lines",
  edits: [{
    file: "lib/connectors/shared/sql/query/record_lines.ts",
    from: "form !== (forms[n] ??= form)",
    to: "!(forms[n] ??= form)",
  }],
}, {
  name: "a block of SQLite lacks the rows from a doubtful one on",
  job: "lib/connectors/shared/sql/query/record_lines",
  edits: [{
    file: "lib/connectors/shared/sql/query/record_lines.ts",
    from: "block.count === count",
    to: "block.count > 0",
  }],
}, {
  name: "an array of a block loses the backslash of a line feed",
  job: "lib/connectors/postgres/sink/array_cells",
  edits: [{
    file: "lib/connectors/postgres/sink/array_cells.ts",
    from: "!plain[n]?.test(chars.slice(start, end))",
    to: "!plain[n]",
  }],
}, {
  name: "borders of SQLite: blocks move them while values choose a type",
  job: "integration/query/sqlite",
  filter: "borders",
  edits: [{
    file: "lib/connectors/shared/sql/query/snapshot_reader.ts",
    from: "sinks?.writeText ?? false",
    to: "true",
  }],
}, {
  name: "borders of SQLite: estimated sizes choose the sample",
  job: "integration/query/sqlite",
  filter: "borders",
  edits: [{
    file: "lib/connectors/sqlite/query/pages.ts",
    from: "from < queryEventRows",
    to: "false",
  }],
}, {
  name: "two tables of a snapshot share a target",
  job: "lib/connectors/shared/sql/table_driver",
  edits: [{
    file: "lib/connectors/shared/placeholders/snapshot_writer.ts",
    from: "if (owner === table) return name;",
    to: "if (owner) return name;",
  }],
}, {
  name: "mysql swaps rows that refer to missing rows",
  job: "integration/mysql/tables",
  edits: [{
    file: "lib/connectors/mysql/sink/drafts.ts",
    from: "if (unchecked) await checkForeignKeys(connection, unchecked);",
    to: "",
  }],
}, {
  name: "a hidden foreign key of mysql stays with the old table",
  job: "integration/mysql/tables",
  edits: [{
    file: "lib/connectors/mysql/sink/renames.ts",
    from: "if (!isReferred) return;",
    to: "return;",
  }],
}, {
  name: "postgres makes NULL of a null in a json column",
  job: "integration/postgres/sink",
  edits: [{
    file: "lib/connectors/postgres/sink/table.ts",
    from: "/^jsonb?$/",
    to: "/^jsonb$/",
  }],
}, {
  name: "postgres finds no zero byte before an empty last record",
  job: "integration/postgres/sink",
  edits: [{
    file: "lib/connectors/shared/sql/zero_bytes.ts",
    from: "ends.findLast((end) => end > 0)",
    to: "ends.at(-1)",
  }],
}, {
  name: "postgres frees the cells of a batch that it then writes in halves",
  job: "integration/postgres/sink",
  edits: [{
    file: "lib/connectors/postgres/sink/writer.ts",
    from: "      await inHalves(",
    to: "      rows.cells.made.free();\n      await inHalves(",
  }],
}, {
  name: "a late write makes the folder of drafts again",
  job: "integration/replace/drafts",
  edits: [{
    file: "lib/connectors/file/drafts/draft_writer.ts",
    from: "opened.defer(async () => void await writing);",
    to: "",
  }],
}, {
  name: "clickhouse drops a repair by the token of an earlier insert",
  job: "integration/clickhouse/clickhouse",
  edits: [{
    file: "lib/connectors/clickhouse/sink.ts",
    from: "replaces ? [this.#round] : []",
    to: "[]",
  }],
}, {
  name:
    "runOnce counts a record as written that a generator function never saw",
  job: "integration/library/own_stages",
  filter: "a generator function",
  edits: [{
    file: "clients/forms/short_forms.ts",
    from: " && !isGeneratorFunction(sink)",
    to: "",
  }],
}, {
  name: "no SQLite file opens behind a link",
  job: "integration/router/linked_files",
  filter: "a buffer",
  edits: [{
    file: "lib/base/database_file.ts",
    from: "open(realPath(path))",
    to: "open(path)",
  }],
}, {
  name: "a store that cannot be opened counts as undamaged",
  job: "integration/router/linked_files",
  filter: "cannot be opened",
  edits: [{
    file: "lib/core/cluster/store/fatal_damage.ts",
    from: "throw error;",
    to: "return false;",
  }],
}];
