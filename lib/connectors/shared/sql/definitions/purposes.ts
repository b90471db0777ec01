// Pure: no I/O, no clock, no randomness.
/** The differences between the tables that `copy`, a mirror and `cutover` create. Users have tables with each value, so it stays. */
import type { LeftOutKind } from "../../contract/table_definition.ts";

/** A mirror builds only columns, so it has only this part of a purpose. */
export interface ColumnPurpose {
  /** What a column gets around a name such as `xmin`. */
  readonly reservedName: { readonly before: string; readonly after: string };
  /** The checksum at the end of a name that is too long. */
  readonly checksum: "crc32c" | "sha256";
  /** Takes the place of a zero byte in a text of MySQL. Without it, the byte stays, and PostgreSQL's sink refuses the row. */
  readonly zeroSign?: string;
  /** The types of MySQL that get their length or their digits. */
  readonly sized: readonly ("text" | "local" | "instant" | "clock")[];
  /** True if a time with all six digits shows them in its type. */
  readonly showsFullDigits: boolean;
  /** The type of a time that can be negative, or longer than a day. */
  readonly duration: "interval" | "text" | "clock";
  /** The type of a text that a check restricts to JSON. */
  readonly checkedJson: "text" | "json";
}

export interface Purpose extends ColumnPurpose {
  /** The parts that no sink can build, but this command does. */
  readonly builds: readonly LeftOutKind[];
  /** True if a generated column keeps its NOT NULL, although the target does not compute it. */
  readonly requiresGenerated: boolean;
  /** True if short texts keep their prefixes in an index whose entry could not hold them all. */
  readonly boundsIndexEntry: boolean;
  /** True if an index that is named after its column becomes `t_a_b_idx`, and not `t_a`. */
  readonly namesByColumns: boolean;
  /** True if the long name of an index is cut, and gets no checksum. */
  readonly cutsRuleNames: boolean;
}

/** Later runs bring more rows, so the table takes each value that the source's types allow. */
export const copyPurpose: Purpose = {
  reservedName: { before: "", after: "_" },
  checksum: "crc32c",
  sized: ["text", "local"],
  showsFullDigits: true,
  duration: "interval",
  checkedJson: "text",
  builds: [],
  requiresGenerated: true,
  boundsIndexEntry: true,
  namesByColumns: true,
  cutsRuleNames: true,
};

/** A refused value would stop the table. Targets take an interval only in the form of ISO 8601. */
export const mirrorPurpose: Required<ColumnPurpose> = {
  reservedName: { before: "source_", after: "" },
  checksum: "sha256",
  zeroSign: "\u2400",
  sized: [],
  showsFullDigits: false,
  duration: "text",
  checkedJson: "text",
};

/** An application will write the mirror's table, and expects the types that it has declared. */
export const cutoverPurpose: Purpose = {
  ...mirrorPurpose,
  sized: ["text", "local", "instant", "clock"],
  duration: "clock",
  checkedJson: "json",
  builds: ["comment", "update time"],
  requiresGenerated: false,
  boundsIndexEntry: false,
  namesByColumns: false,
  cutsRuleNames: false,
};
