/**
 * Applies the option `types` to the rows of one table or query. `auto` trusts the database, and judges only the
 * columns without one type. If no rule is left, the rows pass unread.
 *
 *   announced   values                 `auto` gives
 *   mixed       9.9, "", 55.9          9.9, null, 55.9
 *   none        "31/01/2024"           "2024-01-31"
 *   text        "31/01/2024", "n/a"    the same values
 */
import { unreadableType } from "../../../../base/unreadable_type.ts";
import type { StageContext } from "../../contract/contract.ts";
import { ReadingLog } from "../../files/reading_log.ts";
import { warnOfMissingColumns } from "../../files/types_option.ts";
import {
  BatchBuilder,
  sharedFields,
} from "../../../../core/records/batch_builder.ts";
import {
  type ColumnRule,
  isAuto,
  otherColumns,
} from "../../formats/cells/given_types.ts";
import { nothingEarlier } from "../../formats/cells/readings.ts";
import { RowTyping } from "../../formats/cells/row_typing.ts";
import {
  type DataType,
  type ObjectType,
  typeAt,
  unknownType,
} from "../../column_types/data_type.ts";
import type { LooseType } from "./dialect.ts";
import type { TypesOptions } from "./options.ts";

const parts = ["idempotencyKey", "key", "payload", "fields"] as const;

export interface Result {
  readonly type: DataType;
  /** `auto` leaves these columns alone, because a key has no NULL. */
  readonly key?: readonly string[] | undefined;
  /** Missing for a query. */
  readonly name?: string;
}

export class TypedResult {
  /** The type of the rows that `typed` returns. */
  readonly type: DataType;
  readonly ownType: DataType;
  /** The columns of those rows. A column with a rule has no type here, because its values can have any. */
  readonly certainFields: ObjectType["fields"];
  readonly #typing: RowTyping | undefined;
  readonly #stage: StageContext;
  #rows = 0;
  #faults = 0;

  constructor(
    { type, key = [], name: table }: Result,
    { types, keep_values }: TypesOptions,
    stage: StageContext,
  ) {
    const log = table === undefined
      ? ReadingLog.of(stage.log, types)
      : new ReadingLog(stage.log, types);
    const others = types?.get(otherColumns);
    const rules = new Map<string, ColumnRule>();
    const fields = fieldsOf(type).map(([name, own]) => {
      const isOpen = isOpenType(own) && !key.includes(name);
      const isJudged = others && isAuto(others) && isOpen && !keep_values;
      const rule = types?.get(name) ??
        (isJudged || others?.type || others?.nulls ? others : undefined);
      // Sinks take an announced type only if it holds the values.
      const { declared, ...plain } = own as LooseType;
      if (!rule) return [name, plain] as const;
      const judges = isAuto(rule) && (isJudged || types!.has(name));
      rules.set(name, judges ? rule : { ...rule, written: undefined });
      const becomesOpen = judges && own.kind === "string";
      const given = rule.type ?? (becomesOpen ? unknownType : undefined);
      return [name, given ?? declared ?? plain] as const;
    });
    this.type = type.kind === "object" ? { ...type, fields } : type;
    this.ownType = type;
    this.certainFields = fields.map((
      [name, own],
    ) => [name, rules.has(name) ? unknownType : own]);
    this.#stage = stage;
    if (rules.size === 0) return;
    const place = table === undefined ? {} : { table };
    this.#typing = new RowTyping(rules, {
      add: (readings) => log.followed(readings, place),
      earlier: (name) =>
        typeAt(type, [name]).kind === "mixed"
          ? { ...nothingEarlier, type: { kind: "mixed" } }
          : nothingEarlier,
    });
    this.#typing.judgeValues();
  }

  /** True if a sink may have to find the type of a column in its values. */
  get hasOpenTypes(): boolean {
    return this.certainFields.some(([, type]) => isOpenType(type));
  }

  /** False if `typed` returns its batch. */
  get readsRows(): boolean {
    return !!this.#typing;
  }

  /** The first batch is the sample. A row that does not fit a rule becomes an unreadable record. */
  typed(batch: BatchBuilder): BatchBuilder {
    if (!this.readsRows) return batch;
    const typing = this.#typing!, { borders, count, payload } = batch;
    for (let at = 2; this.#rows === 0 && at < 4 * count; at += 4) {
      typing.sample?.(payload.bytes.subarray(borders[at], borders[at + 4]));
    }
    const made = new BatchBuilder();
    for (let i = 0; i < count; i++) {
      const start = made.payload.length;
      for (let n = 0; n < parts.length; n++) {
        const part = parts[n]!, at = 4 * i + n;
        made[part].range(batch[part].view, borders[at]!, borders[at + 4]!);
      }
      this.#rows++;
      const fault = typing.apply(made.payload, start);
      if (fault !== undefined) made.fields.raw(this.#unreadable(fault));
      made.end();
    }
    batch.release();
    return made;
  }

  #unreadable(fault: string): Uint8Array {
    const row = `${this.#rows}`, error = `Row ${row} ${fault}`;
    if (Number.isInteger(Math.log10(++this.#faults))) {
      const details = { error, count: this.#faults };
      this.#stage.log.warn("Input is unreadable", details, {
        kind: "unreadable",
      });
    }
    const metadata = { row, error };
    return sharedFields({ recordType: unreadableType, metadata });
  }
}

/** Warns of each column that `types` names, and that none of these results has. */
export function checkNamedColumns(
  results: readonly Result[],
  { types }: TypesOptions,
  { log }: StageContext,
): void {
  if (!types) return;
  const typing = new RowTyping(types);
  for (const { type } of results) typing.typeOver(type);
  warnOfMissingColumns(typing, log, {});
}

function isOpenType({ kind }: DataType): boolean {
  return kind === "mixed" || kind === "null";
}

function fieldsOf(type: DataType): readonly (readonly [string, DataType])[] {
  return type.kind === "object" ? type.fields : [];
}
