/** Finds the value of each column in the records of a batch, and refuses records that are no rows. */
import type { BatchView } from "../../../core/records/batch_view.ts";
import { isNullCell } from "../../../core/records/cell_marks.ts";
import { fieldJson, notJson, rawJSON } from "../../../core/records/field.ts";
import { readJson } from "../../../core/records/json/json_reader.ts";
import {
  JsonFlag,
  type JsonLayout,
  JsonParts,
  scanJson,
} from "../../../core/records/json/json_scan.ts";
import { metadataList } from "../../../core/records/metadata_list.ts";
import { isTombstone } from "../../../core/records/tombstone.ts";
import { warnedNamesMax } from "../limits.ts";
import { folderFieldsOf } from "../sink/folder_fields.ts";
import { refusedUpdate } from "../sink/key_updates.ts";
import { isNotice } from "../sink/notices.ts";
import { deleteRefusal, refuseTombstone } from "../sink/removals.ts";
import { meansNull } from "../sink/unknown_fields.ts";
import { encodingFault } from "../sink/write_encoded.ts";
import { Cells, char, hasEscape } from "./cells.ts";
import { FlatFields, unavailable } from "./flat_fields.ts";
import { bytesWarning, documentWarning } from "./text_warnings.ts";
import { jsonNullsName } from "./json_nulls.ts";
import { type Member, payloadOf, placeStrays } from "./members.ts";
import { refusedChange } from "./narrow_columns.ts";
import { noteOldKey } from "./row_moves.ts";
import {
  emptyRefusal,
  fieldRefusal,
  getsColumn,
  keyRefusal,
  refuseReshaped,
  versionRefusal,
} from "./row_refusals.ts";
import {
  type Column,
  isJsonColumn,
  type StoredColumn,
  type Table,
} from "./table.ts";
import { exactTime, isPlainTime } from "./times.ts";
import { deletedKey } from "./tombstones.ts";

const encoder = new TextEncoder();
/** The layout of a table's last rows. Without it, the first rows of each batch would be read slowly. */
const layouts = new WeakMap<Table, JsonLayout | undefined>();

export class Rows<C extends StoredColumn = StoredColumn> {
  readonly table: Table<C>;
  readonly cells: Cells;
  /** The indexes of the records that are rows, and the reasons why the others are not. A notice needs no reason. */
  accepted: number[] = [];
  readonly refusals: Map<number, Error> = new Map();
  /** The fields that need a new column, or that the table computes, each with the number of its records. */
  readonly unknownFields: Map<string, number> = new Map();
  /** The columns with texts that the server may misread, each with a warning and the number of records. */
  readonly warnings: Map<Column, { warning: string; records: number }> =
    new Map();
  /** The columns that round values, each with the number of records. */
  readonly rounded: Map<Column, number> = new Map();
  /** The columns that get an empty text for a cell that means NULL. */
  readonly keptEmpty: Set<Column> = new Set();
  /** True if the records are changes of a database, which replace the table's rows. */
  areChanges = false;
  readonly #batch: BatchView;
  readonly #parts = new JsonParts();
  readonly #payload: Member;
  /** The columns whose values are not in the JSON of the payload. */
  readonly #others: readonly Column[];
  /** The new row of a change, if a row of the table cannot show that the change is a delete. */
  readonly #after: Member | undefined;
  /** The member for each field of a layout of the payload. */
  readonly #laidOut: (Member | undefined)[] = [];
  #layout: JsonLayout | undefined;
  #flat: FlatFields | undefined;
  #hasJsonNulls: boolean | undefined;
  /** The strays of the current record are at the start. */
  readonly #strays: Member[] = [];
  /** The fields of the current record that have no column. */
  readonly #unknown: Member[] = [];

  constructor(batch: BatchView, table: Table<C>) {
    this.table = table;
    this.cells = new Cells(batch, table);
    this.#batch = batch;
    this.#payload = payloadOf(table);
    this.#others = table.columns.filter(({ jsonPath }) => !jsonPath);
    this.#after = table.hidesDeletes ? this.#payload.named("after") : undefined;
    this.#parts.expected = layouts.get(table);
    for (let i = 0; i < batch.count; i++) {
      try {
        this.#read(i);
        this.accepted.push(i);
      } catch (error) {
        if (!isNotice(batch, i)) this.refusals.set(i, encodingFault(error));
      }
    }
    layouts.set(table, this.#parts.layout);
  }

  /** Refuses records that were accepted. */
  refuse(indexes: readonly number[], refusal: Error): void {
    for (const i of indexes) this.refusals.set(i, refusal);
    this.accepted = this.accepted.filter((i) => !this.refusals.has(i));
  }

  /** The error to throw if later records must not pass this refused record. */
  blockFor(i: number, refusal: Error): Error | undefined {
    if (this.table.onConflict !== "update") return undefined;
    return refusedUpdate(this.#batch, i, refusal) ??
      (this.areChanges ? refusedChange(refusal) : undefined);
  }

  /** Returns the server's refusal of a record, or throws `blockFor` it. */
  passable(i: number, refusal: Error): Error {
    const block = this.blockFor(i, refusal);
    if (block) throw block;
    return refusal;
  }

  #read(i: number): void {
    const batch = this.#batch;
    const payload = this.#payload;
    const { cells, table } = this;
    const { count } = cells;
    if (this.#unknown.length > 0) this.#unknown.length = 0;
    if (batch.payloads.starts[i] === batch.payloads.ends[i]) {
      if (table.deletesRows && isTombstone(batch, i)) return this.#readKey(i);
      refuseTombstone(batch, i, table.columns.map(({ field }) => field));
    }
    if (this.#others.length < table.columns.length) {
      const start = payload.start = batch.payloads.starts[i]!;
      const end = payload.end = batch.payloads.ends[i]!;
      const flags = cells.flags[i] = scanJson(
        batch.view,
        start,
        end,
        this.#parts,
      );
      if (flags === 0) throw notJson(batch.bytes, start, end);
      while (batch.bytes[payload.start]! <= 32) payload.start++;
      while (batch.bytes[payload.end - 1]! <= 32) payload.end--;
      this.#take(payload, i);
      if (this.#flat && this.#parts.layout === this.#layout) {
        this.#flat.read(this.#parts, i, this.#takeValue);
      } else if (payload.members.length > 0) this.#enter(payload, i, flags);
    }
    this.#readFields(this.#others, i);
    const ofFields = this.#unknown.length > 0
      ? this.#fieldsRefusal(i)
      : undefined;
    refuseReshaped(batch, i, table);
    if (table.onConflict === "update") noteOldKey(cells, table, i);
    const refusal = ofFields ??
      (cells.count === count
        ? emptyRefusal(batch, i, table)
        : table.onConflict === "update"
        ? this.#updateRefusal(i)
        : undefined);
    const after = this.#after;
    if (
      refusal ||
      after && (after.end === 0 || batch.bytes[after.start] === char.n)
    ) {
      const reason = deleteRefusal(batch, i, table.name) ?? refusal;
      if (reason) throw reason;
    }
  }

  /** A delete has values only for the key. */
  #readKey(i: number): void {
    const { keyColumns } = this.table;
    deletedKey(this.#batch, i, keyColumns)
      .forEach((value, k) => this.#make(keyColumns[k]!, i, value));
    (this.cells.deletes ??= new Set()).add(i);
  }

  #updateRefusal(i: number): Error | undefined {
    const { keyColumns, keyMatchesNulls, versionColumn } = this.table;
    for (let k = 0; k < keyColumns.length; k++) {
      const column = keyColumns[k]!;
      const first = this.cells.firstByte(column, i);
      if (first === 0 && column.hasFixedDefault) continue;
      // If the trigger sets no value, the server refuses the row.
      if (first === char.n && column.hasTrigger && column.isNotNull) continue;
      const isNull = first === char.n || first === 0 && !column.hasDefault;
      if (isNull ? !keyMatchesNulls : first === 0) return keyRefusal(column);
    }
    if (!versionColumn) return undefined;
    const first = this.cells.firstByte(versionColumn, i);
    // An empty cell is the lowest version, as it is in a column of text.
    const takesNull = versionColumn.chosen && this.#batch.hasCells(i);
    if (first === 0 || first === char.n && !takesNull) {
      return versionRefusal(versionColumn);
    }
  }

  /** Reads the members of a value that was just scanned. */
  #enter(outer: Member, i: number, flags: number): void {
    const { view } = this.#batch;
    const parts = this.#parts;
    const { members } = outer;
    for (let k = 0; k < members.length; k++) members[k]!.end = 0;
    if (!(flags & JsonFlag.Array)) this.#findFields(outer, flags);
    else if (outer.hasOnlyPositions) this.#findElements(outer);
    else return this.#readFields(outer.innerColumns, i);
    for (let k = 0; k < members.length; k++) {
      const member = members[k]!;
      if (member.end === 0) continue;
      this.#take(member, i);
      if (member.members.length === 0) continue;
      this.#enter(member, i, scanJson(view, member.start, member.end, parts));
    }
  }

  /** Of a repeated name, the last one counts. */
  #findFields(outer: Member, flags: number): void {
    const parts = this.#parts;
    const known = outer === this.#payload && parts.layout
      ? this.#membersOf(parts.layout, flags)
      : undefined;
    let strays = 0;
    for (let k = 0; k < parts.count; k++) {
      const member = known ? known[k] : this.#memberAt(outer, k, flags);
      if (!member) continue;
      if (member.isStray) this.#strays[strays++] = member;
      member.start = parts.valueStarts[k]!;
      member.end = parts.valueEnds[k]!;
    }
    if (strays > 0) placeStrays(this.#strays, strays, this.#onUnknown);
  }

  #membersOf(layout: JsonLayout, flags: number): (Member | undefined)[] {
    const members = this.#laidOut;
    if (layout === this.#layout) return members;
    this.#layout = layout;
    for (let k = 0; k < this.#parts.count; k++) {
      members[k] = this.#memberAt(this.#payload, k, flags);
    }
    members.length = this.#parts.count;
    this.#flat = this.#after ? undefined : FlatFields.of(this.cells, members);
    return members;
  }

  /** The member for field `k` of the scan. Undefined if the field has no meaning for the table. */
  #memberAt(outer: Member, k: number, flags: number): Member | undefined {
    const { view } = this.#batch;
    const start = this.#parts.nameStarts[k]!, end = this.#parts.nameEnds[k]!;
    let member = flags & JsonFlag.Escapes && hasEscape(view, start, end)
      ? outer.named(this.#nameAt(start, end))
      : outer.namedAt(view, start, end);
    if (!member && this.table.matchesByName) {
      const name = this.#nameAt(start, end);
      member = outer.stray(name, this.table.aliasesOf?.(name));
    }
    return member;
  }

  #nameAt(start: number, end: number): string {
    return fieldJson(this.#batch, start - 1, end + 1) as string;
  }

  #findElements({ members }: Member): void {
    const parts = this.#parts;
    for (let k = 0; k < members.length; k++) {
      const member = members[k]!;
      if (member.position >= parts.count) continue;
      member.start = parts.valueStarts[member.position]!;
      member.end = parts.valueEnds[member.position]!;
    }
  }

  readonly #onUnknown = (stray: Member): void => {
    const { unknownFields, recomputed } = this.table;
    if (unknownFields === "ignore" || recomputed.includes(stray.name)) return;
    this.#unknown.push(stray);
  };

  /** Counts the fields without a column, unless one of them makes the record a dead letter. */
  #fieldsRefusal(i: number): Error | undefined {
    const { table, unknownFields } = this;
    const names = this.#unknown
      .filter((it) =>
        !meansNull(this.#batch, i, it) || getsColumn(it.name, table)
      )
      .map(({ name }) => name);
    for (const name of names) {
      if (unknownFields.has(name)) continue;
      const isOfFolder = () => folderFieldsOf(this.#batch, i).includes(name);
      const refusal = fieldRefusal(name, table, isOfFolder);
      if (refusal) return refusal;
    }
    for (const name of names) {
      const count = unknownFields.get(name) ?? 0;
      if (count > 0 || unknownFields.size < warnedNamesMax) {
        unknownFields.set(name, count + 1);
      }
    }
  }

  readonly #takeValue = (member: Member, i: number) => this.#take(member, i);

  #take(member: Member, i: number): void {
    const batch = this.#batch;
    const { cells } = this, { columns, start, end } = member;
    for (let k = 0; k < columns.length; k++) {
      const column = columns[k]!;
      const first = batch.bytes[start]!;
      const isEmpty = first === char.quote && end - start === 2;
      if (first === char.n && this.#isJsonNull(column, i, member)) {
        cells.setJsonNull(column, i);
        continue;
      }
      if (first === char.n || isEmpty && this.#isNull(column, i, member)) {
        cells.setNull(column, i);
        continue;
      }
      if (end - start === unavailable.length && this.#isUnavailable(start)) {
        continue;
      }
      if (column.isTime && !isPlainTime(column, batch.bytes, start, end)) {
        this.#make(column, i, fieldJson(batch, start, end));
        continue;
      }
      if (column.isBytes && batch.bytes[start + 1] !== char.backslash) {
        this.#checkText(column, fieldJson(batch, start, end));
      } else if (
        first === char.quote && isJsonColumn(column) && !column.chosen
      ) {
        this.#checkText(column, fieldJson(batch, start, end));
      }
      if (first === char.quote || this.#fits(column, i, start, end)) {
        if (end - start > column.precision.exactBytes) {
          this.#checkDigits(column, batch.bytes, start, end);
        }
        cells.set(column, i, start, end);
      } else if (column.isText) {
        this.#make(column, i, readJson(batch, start, end, rawJSON));
      } else this.#make(column, i, fieldJson(batch, start, end));
    }
  }

  /** True if the source says that a null is a document, and the column can hold that. */
  #isJsonNull(column: Column, i: number, { field }: Member): boolean {
    const takesText = column.isText && column.chosen?.type.kind !== "null";
    if (!takesText && !isJsonColumn(column)) return false;
    this.#hasJsonNulls ??= this.#batch.mayHaveMetadata(jsonNullsName);
    return this.#hasJsonNulls &&
      metadataList(this.#batch, i, jsonNullsName).includes(field);
  }

  /** True if an empty text is NULL. A key has no NULL, so it keeps the text. */
  #isNull(column: Column, i: number, { field }: Member): boolean {
    const { table } = this, batch = this.#batch;
    if (column.emptyIsNull) return true;
    if (!batch.hasCells(i)) return false;
    if (column.chosen && !column.isText) return !column.isKey;
    if (!table.infersTypes || column.isNotNull) return false;
    if (table.isTyped) return isNullCell(batch, i, field);
    if (!this.keptEmpty.has(column) && isNullCell(batch, i, field)) {
      this.keptEmpty.add(column);
    }
    return false;
  }

  /** An update must keep the stored value then. */
  #isUnavailable(start: number): boolean {
    const { bytes } = this.#batch;
    return bytes[start + 1] === unavailable[1] &&
      this.table.onConflict === "update" &&
      unavailable.every((byte, at) => bytes[start + at] === byte);
  }

  /** An integer column takes 7.0 only as 7, and a text column gets JSON without white space. */
  #fits(column: Column, i: number, start: number, end: number): boolean {
    if (column.keepsSpelling) return true;
    const { view } = this.#batch;
    const first = view.getUint8(start);
    const isNested = first === char.object || first === char.array;
    if (isNested && !(column.isArray && isFlat(view, start, end))) return false;
    return column.isText || !(this.cells.flags[i]! & JsonFlag.OddNumbers) ||
      isInteger(view, start, end) ||
      !(scanJson(view, start, end) & JsonFlag.OddNumbers);
  }

  #checkText(column: Column, value: unknown): void {
    const warning = column.isBytes
      ? bytesWarning(value)
      : documentWarning(value);
    if (!warning) return;
    const counted = this.warnings.get(column);
    if (counted) counted.records++;
    else this.warnings.set(column, { warning, records: 1 });
  }

  #checkDigits(
    column: Column,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (!column.precision.rounds(bytes, start, end)) return;
    this.rounded.set(column, (this.rounded.get(column) ?? 0) + 1);
  }

  #readFields(columns: readonly Column[], i: number): void {
    for (const column of columns) {
      this.#make(column, i, column.field?.(this.#batch, i));
    }
  }

  #make(column: Column, i: number, value: unknown): void {
    if (value === undefined) return;
    if (value === null || value === "" && column.emptyIsNull) {
      return this.cells.setNull(column, i);
    }
    if (column.isBytes) this.#checkText(column, value);
    const json = JSON.stringify(
      column.isTime ? exactTime(column, value) : value,
    );
    if (json.length > column.precision.exactBytes) {
      const bytes = encoder.encode(json);
      this.#checkDigits(column, bytes, 0, bytes.length);
    }
    this.cells.setJson(column, i, json);
  }
}

/** True if the JSON certainly has no object. */
function isFlat(view: DataView, at: number, end: number): boolean {
  while (at < end && view.getUint8(at) !== char.object) at++;
  return at === end;
}

/** True for only digits after the first byte, except for -0. */
function isInteger(view: DataView, start: number, end: number): boolean {
  let at = start + 1;
  while (at < end && view.getUint8(at) - 48 >>> 0 <= 9) at++;
  return at === end && (end - start !== 2 || view.getUint16(start) !== 0x2d30);
}
