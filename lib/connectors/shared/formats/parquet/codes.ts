/** The numbers of Parquet's specification, `parquet.thrift`. */

export const Physical = {
  Boolean: 0,
  Int32: 1,
  Int64: 2,
  Int96: 3,
  Float: 4,
  Double: 5,
  Bytes: 6,
  Fixed: 7,
} as const;

export const Repetition = { Required: 0, Optional: 1, Repeated: 2 } as const;

export const Logical = {
  String: 1,
  Map: 2,
  List: 3,
  Enum: 4,
  Decimal: 5,
  Date: 6,
  Time: 7,
  Timestamp: 8,
  Integer: 10,
  Null: 11,
  Json: 12,
  Uuid: 14,
  Float16: 15,
} as const;

/** The annotations that came before `Logical`. */
export const Converted = {
  Utf8: 0,
  Map: 1,
  MapEntry: 2,
  List: 3,
  Enum: 4,
  Decimal: 5,
  Date: 6,
  TimeMillis: 7,
  TimeMicros: 8,
  TimestampMillis: 9,
  TimestampMicros: 10,
  Uint8: 11,
  Uint64: 14,
  Int8: 15,
  Json: 19,
} as const;

export const Encoding = {
  Plain: 0,
  PlainDictionary: 2,
  Rle: 3,
  DeltaIntegers: 5,
  DeltaLengths: 6,
  DeltaBytes: 7,
  RleDictionary: 8,
  StreamSplit: 9,
} as const;

export const PageType = { Data: 0, Dictionary: 2, DataV2: 3 } as const;

export const codecNames: readonly string[] = [
  "none",
  "snappy",
  "gzip",
  "lzo",
  "brotli",
  "lz4",
  "zstd",
  "lz4_raw",
];

export const magic: Uint8Array = new TextEncoder().encode("PAR1");

/** A file that this writer has made says so in its footer. */
export const writerName = "conveyor version 1 (build 0)";
