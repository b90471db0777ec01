/** Gives the rows of one input real values, by the option `types`. A row that is no JSON object stays as it is. */
import { cachedText } from "../../../../../proto/text_cache.ts";
import { quote } from "../../../../base/errors.ts";
import { nearest } from "../../../../base/nearest.ts";
import { ByteWriter, viewOf } from "../../../../core/records/byte_writer.ts";
import { isNullIn, noNulls } from "../../../../core/records/cell_marks.ts";
import {
  JsonFlag,
  type JsonLayout,
  JsonParts,
  scanJson,
} from "../../../../core/records/json/json_scan.ts";
import type { DataType } from "../../column_types/data_type.ts";
import { stringIn } from "../../column_types/fitting.ts";
import { typedColumnsMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { AutoColumn } from "./auto_column.ts";
import type { SettledColumn } from "./block_typer.ts";
import {
  type ColumnRule,
  type GivenTypes,
  isAuto,
  otherColumns,
} from "./given_types.ts";
import {
  type Earlier,
  habitOf,
  nothingEarlier,
  type Reading,
  readingsOf,
  semicolons,
} from "./readings.ts";
import { TypedColumn } from "./typed_column.ts";
import { ValueColumn } from "./value_column.ts";

/** A payload, and the mark of its cells if it has some. */
export interface CellRow {
  readonly payload: Uint8Array;
  readonly cells?: string | undefined;
}

interface Member {
  readonly name: string;
  /** Undefined if no rule applies. */
  readonly column: TypedColumn | AutoColumn | ValueColumn | undefined;
  /** True if the input has a type for it, so that its texts are no cells. */
  isDescribed?: true;
}

/** What outlasts one input. */
export interface ReadingReport {
  /** Gets what `auto` has found, by the name of the column. */
  add(readings: ReadonlyMap<string, Reading>): void;
  readonly earlier?: ((name: string) => Earlier) | undefined;
}

export class RowTyping {
  /** `look` for the output of a reader. Undefined if no column is inferred. */
  readonly sample: ((payload: Uint8Array) => void) | undefined;
  /** True if the cells of some columns stay text, so that rows keep their mark. */
  readonly leavesCells: boolean;
  /** True if only tables have cells that can change. */
  readonly isAllAuto: boolean;
  readonly types: GivenTypes;
  readonly #members = new Map<string, Member>();
  /** For the fields beyond `typedColumnsMax`. */
  readonly #further: TypedColumn | undefined;
  /** The positions in the row that was scanned last. */
  #parts = new JsonParts();
  readonly #typed = new ByteWriter();
  /** The members of the row that was scanned last. Most rows have its layout. */
  readonly #row: Member[] = [];
  #layout: JsonLayout | undefined;

  readonly #report: ReadingReport | undefined;
  readonly #isSheet: boolean;
  /** True if `auto` judges values that have kinds of their own. */
  #hasValues = false;
  #habits: Set<string>;
  /** The columns of `auto` whose sample is still open, and the readings that are not reported yet. */
  readonly #unsettled: (AutoColumn | ValueColumn)[] = [];
  readonly #found = new Map<string, Reading>();

  constructor(types: GivenTypes, report?: ReadingReport, isSheet = false) {
    const others = types.get(otherColumns);
    this.types = types;
    this.#further = others && new TypedColumn(others, isSheet);
    this.#report = report;
    this.#isSheet = isSheet;
    const rules = [...types.values()];
    this.isAllAuto = rules.every((rule) => isAuto(rule) && !rule.nulls);
    this.#habits = new Set(
      rules.filter((rule) =>
        rule.format ?? rule.decimal_comma ?? rule.thousands === ","
      ).map(habitOf),
    );
    const infers = rules.some((rule) => isSheet ? isAuto(rule) : !rule.type);
    this.sample = infers
      ? (payload) => this.look({ payload, cells: noNulls })
      : undefined;
    this.leavesCells = !others;
  }

  /** Each member of a zip has its own sample, so that a restart in it infers the same types. */
  forNextInput({ sheet }: { readonly sheet?: string }): RowTyping {
    return new RowTyping(this.types, this.#report, sheet !== undefined);
  }

  /** Says before the first row that the rows are from JSON or a database. */
  judgeValues(): void {
    this.#hasValues = true;
  }

  /** Takes the header of CSV, before the first row. */
  header(text: string): void {
    if (text.includes(";")) this.#habits.add(semicolons);
  }

  /** Takes the names of CSV. If `auto` has a sample of each, it reports its readings before the first row. */
  columns(names: readonly string[]): void {
    if (this.isAllAuto && names.every((it) => this.settled(it))) this.settle();
  }

  /** The rule of a column of CSV, if a row has had that column. */
  settled(name: string): SettledColumn | undefined {
    const { column, isDescribed } = this.#members.get(name) ?? {};
    const isOfCells = !this.#isSheet && !this.leavesCells && !isDescribed;
    return isOfCells && !(column instanceof ValueColumn) ? column : undefined;
  }

  /** Ends the sample of `auto`, and reports what is new. */
  settle(): void {
    if (this.#unsettled.length > 0) {
      const columns = this.#unsettled.splice(0);
      const { readings, habits } = readingsOf(columns, this.#habits);
      this.#habits = habits;
      columns.forEach((column, k) => column.settle(readings[k]!, habits));
    }
    if (this.#found.size === 0) return;
    this.#report?.add(this.#found);
    this.#found.clear();
  }

  /** The type of the rows so far. `described` is the type that the input itself has. */
  typeOver(described?: DataType): DataType {
    this.settle();
    const own = described?.kind === "object" ? described : undefined;
    const fields = new Map(own?.fields);
    for (const name of fields.keys()) this.#named(name).isDescribed = true;
    for (const { name, column } of this.#members.values()) {
      if (column && column.type.kind !== "null") fields.set(name, column.type);
    }
    return { kind: "object", name: own?.name ?? "", fields: [...fields] };
  }

  get hasRows(): boolean {
    return this.#members.size > 0;
  }

  /** The quoted names of the columns of `types` that no row has had, each with a hint. */
  get missing(): readonly string[] {
    const found = [...this.#members.keys()];
    return [...this.types.keys()]
      .filter((name) => name !== otherColumns && !this.#members.has(name))
      .map((name) => {
        const near = nearest(name, found);
        return quote(name) + (near ? `; did you mean ${quote(near)}?` : "");
      });
  }

  /** Returns a copy of a row with its values. Throws a Misfit with the fault of `apply`. */
  typed({ payload, cells }: CellRow): CellRow {
    const out = new ByteWriter(new Uint8Array(payload.length)).raw(payload);
    const fault = this.apply(out, 0, cells);
    if (fault !== undefined) throw new Misfit(fault);
    return { payload: out.written, ...this.leavesCells && cells && { cells } };
  }

  /** Notes the names of a row, and adds its cells to the sample. */
  look({ payload, cells }: CellRow): void {
    const isRow = this.#scan(payload, viewOf(payload), 0, payload.length);
    if (!isRow || !cells && !this.#isSheet && !this.#hasValues) return;
    const { count, valueStarts, valueEnds } = this.#parts;
    for (let k = 0; k < count; k++) {
      const { column } = this.#row[k]!;
      if (this.#hasValues && column instanceof TypedColumn) continue;
      column?.sample(payload, valueStarts[k]!, valueEnds[k]!);
    }
  }

  /**
   * Replaces the row from `start` to the end of `rows`. `cells` is its mark, if it has one. If a value
   * does not fit, the row stays, and the result is the fault as it follows "line 7". The `members` of the row spare a scan.
   */
  apply(
    rows: ByteWriter,
    start: number,
    cells?: string,
    members?: JsonParts,
  ): string | undefined {
    const isJudged = cells || this.#isSheet || this.#hasValues;
    if (!isJudged && this.isAllAuto) return undefined;
    if (members) this.#name(rows.bytes, this.#parts = members);
    else if (!this.#scan(rows.bytes, rows.view, start, rows.length)) {
      return undefined;
    }
    this.settle();
    const fault = this.#rewrite(rows, start, cells, false);
    // A replay of the row could not know what the other rows have decided.
    if (fault && this.#hasValues) this.#rewrite(rows, start, cells, true);
    return fault;
  }

  /** For the row that was scanned last. */
  #rewrite(
    rows: ByteWriter,
    start: number,
    cells: string | undefined,
    isOnlyAuto: boolean,
  ): string | undefined {
    const { bytes, view, length } = rows, out = this.#typed;
    const isCell = !!cells || this.#isSheet;
    const { count, valueStarts, valueEnds } = this.#parts;
    let copied = start;
    out.length = 0;
    for (let k = 0; k < count; k++) {
      const { name, column, isDescribed } = this.#row[k]!;
      if (!column) continue;
      const from = valueStarts[k]!, to = valueEnds[k]!;
      if (column instanceof ValueColumn) {
        if (isDescribed || column.keeps(bytes, from, to)) continue;
      } else if (isOnlyAuto) continue;
      out.range(view, copied, from);
      copied = to;
      const isNull = to - from === 2 && bytes[from] === 0x22 && cells &&
        !column.keepsEmpty && isNullIn(cells, name);
      try {
        if (isNull) out.text("null");
        else column.write(out, bytes, from, to, isCell && !isDescribed);
      } catch (error) {
        if (!(error instanceof Misfit)) throw error;
        this.settle();
        return `does not fit "types": the column ${
          quote(name)
        } ${error.message}`;
      }
    }
    if (copied === start) return undefined;
    out.range(view, copied, length);
    rows.length = start;
    rows.range(out.view, 0, out.length);
    this.settle();
    return undefined;
  }

  #scan(
    bytes: Uint8Array,
    view: DataView,
    start: number,
    end: number,
  ): boolean {
    const parts = this.#parts;
    if (!(scanJson(view, start, end, parts) & JsonFlag.Object)) return false;
    this.#name(bytes, parts);
    return true;
  }

  #name(bytes: Uint8Array, parts: JsonParts): void {
    if (parts.layout && parts.layout === this.#layout) return;
    this.#layout = parts.layout;
    for (let k = 0; k < parts.count; k++) {
      const from = parts.nameStarts[k]! - 1, to = parts.nameEnds[k]! + 1;
      const name = cachedText(bytes, from + 1, to - 1);
      this.#row[k] = this.#named(
        name.includes("\\") ? stringIn(bytes, from, to) : name,
      );
    }
  }

  #named(name: string): Member {
    const known = this.#members.get(name);
    if (known) return known;
    const own = this.types.get(name), others = this.types.get(otherColumns);
    if (!own && this.#members.size >= typedColumnsMax) {
      return { name, column: this.#further };
    }
    const rule = own ?? others;
    const column = rule && isAuto(rule)
      ? this.#autoColumn(name, rule)
      : rule && new TypedColumn(rule, this.#isSheet);
    const member = { name, column };
    this.#members.set(name, member);
    return member;
  }

  #autoColumn(name: string, rule: ColumnRule): AutoColumn | ValueColumn {
    const earlier = this.#report?.earlier?.(name) ?? nothingEarlier;
    const report = (reading: Reading) => this.#found.set(name, reading);
    const column = this.#hasValues
      ? new ValueColumn(rule, earlier, report)
      : new AutoColumn(rule, this.#isSheet, earlier, report);
    this.#unsettled.push(column);
    return column;
  }
}
