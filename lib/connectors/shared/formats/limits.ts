/**
 * The limits of `lib/connectors/shared/formats/`. Each name contains the unit, and each comment says what happens at
 * the limit.
 */

/** Bytes of a line, a CSV row or a JSON record. A longer one is unreadable, and is cut. */
export const lineBytesMax = 8 * 1024 * 1024;
/** Bytes after an open quote that stay in memory. If the quote is stray, earlier bytes are read again. */
export const keptContentBytesMax = lineBytesMax;
/** Lines at the start of a CSV file that tell a title from the name of one column. Later ones do not count. */
export const csvTitleLines = 20;
/** Characters of a name in a CSV header, which each record repeats. A longer one is unreadable. */
export const csvNameCharsMax = 1_024;
/** Bytes of a file or an object that are split into records at a time. */
export const readChunkBytes = 64 * 1024;
/** Rows, and bytes of their payloads, that are passed on together. More go into the next batch. */
export const outputRows = 2_000;
export const outputBytes = 512 * 1024;
/** Bytes at the start of a file that `types: auto` and `infer` look at. A later cell of another type stays text. */
export const typeSampleBytes = 512 * 1024;
/** Columns of an input whose types `"*"` announces and infers. Each further cell decides by itself. */
export const typedColumnsMax = 4_000;
/** Levels of brackets in the formats `json` and `jsonl`. A deeper value ends like one with broken syntax. */
export const jsonDepthMax = 100_000;
/** Members outside of arrays that the outline of a JSON document lists. A larger one is no set of tables. */
export const outlineMembersMax = 10_000;
/** Bytes at the start of a file that show whether it is binary. Later bytes cost only their row. */
export const binarySampleBytes = 1_024;

/** Levels of a value in Avro, Protobuf or JSON Schema, and of a schema. A deeper one is refused. */
export const valueDepthMax = 100;
/** Bytes of the JSON of one Avro or Protobuf value. A larger value is unreadable. */
export const decodedBytesMax = 16 * 1024 * 1024;
/** Digits of a decimal, and its scale. A longer one is refused. */
export const decimalDigitsMax = 1_000;
/** Bytes of the header or a block of an Avro file, packed and unpacked. A larger one is unreadable. */
export const avroBlockBytesMax = 64 * 1024 * 1024;
/** Rows of a block of an Avro file. A block with more is damaged. */
export const avroBlockRowsMax = 16 * 1024 * 1024;
/** Bytes that a reader of a binary file asks for at least. */
export const binaryReadBytes = 1024 * 1024;

/** Bytes of the footer of a Parquet file, and its columns. A file with more is unreadable. */
export const parquetFooterBytesMax = 32 * 1024 * 1024;
export const parquetColumnsMax = 10_000;
/** Bytes of a Parquet page, packed and unpacked, and its values. A larger page ends its row group. */
export const parquetPageBytesMax = 256 * 1024 * 1024;
export const parquetPageValuesMax = 32 * 1024 * 1024;
/** Bytes of the pages that all columns of a row group hold at a time. More ends the group. */
export const parquetHeldBytesMax = 1024 * 1024 * 1024;
/** Bytes of one read from a Parquet file. More takes several reads. */
export const parquetRangeBytes = 8 * 1024 * 1024;
/** Rows, and their bytes, after which a writer begins the next page of each column. */
export const parquetPageRows = 20_000;
export const parquetPagesBytes = 4 * 1024 * 1024;
/** Fields of an inferred schema, at all levels. A further one makes its object a map, and is refused at the top. */
export const inferredColumnsMax = 2_000;
/** Levels of an inferred schema. A deeper value is JSON. */
export const inferredDepthMax = 32;
/** Parts of a schema that a source describes to the sinks. Further parts are JSON. */
export const describedPartsMax = 4_000;

/** Members of a zip, and the bytes of their names and notes. A zip with more is unreadable. */
export const zipMembersMax = 100_000;
export const zipDirectoryBytesMax = 32 * 1024 * 1024;
/** A zip or a workbook is unreadable if it unpacks to more than this many times its size, and to more than these bytes. */
export const zipRatioMax = 200;
export const zipAnyRatioBytes = 32 * 1024 * 1024;
/** Bytes of a member. The rest of a larger one is unreadable. Stored cursors count with this number, so it must never change. */
export const zipMemberBytesMax = 2 ** 36;
/** Bytes of a member in Parquet, Avro or Excel's format, which is held in memory. A larger one is unreadable. */
export const zipHeldBytesMax = 128 * 1024 * 1024;
/** Bytes of memory for the texts and styles that the sheets of a workbook share. A workbook with more is unreadable. */
export const workbookSharedBytesMax = 256 * 1024 * 1024;
/** Sheets of a workbook, and its own formats of numbers. A workbook with more is unreadable. */
export const workbookSheetsMax = 4_000;
export const workbookFormatsMax = 4_000;
/** Rows and columns of a sheet. A sheet with more is damaged. Stored cursors count with the rows, so that number must never change. */
export const sheetRowsMax = 2 ** 24;
export const sheetColumnsMax = 16_384;
/** Ranges of a sheet that are merged across rows. A sheet with more is unreadable. */
export const sheetMergesMax = 500_000;
/** Characters in the cells of a sheet. A sheet whose shared texts make more is unreadable. */
export const sheetTextCharsMax = 2 ** 31;

/** Characters of a header that each unreadable row of its file carries. Without it, a correction must be JSON. */
export const keptHeaderCharsMax = 16 * 1024;
