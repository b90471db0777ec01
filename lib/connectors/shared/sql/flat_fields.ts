/**
 * The fields of a layout in which each field goes to one column, as in most loads. Their usual values become cells
 * in one pass, without a walk through the members.
 */
import {
  JsonFlag,
  type JsonParts,
} from "../../../core/records/json/json_scan.ts";
import { type Cells, char } from "./cells.ts";
import type { Member } from "./members.ts";
import { type Column, isJsonColumn } from "./table.ts";
import { isPlainTime } from "./times.ts";

/** Debezium sends this for a large value that an update has not changed. */
export const unavailable: Uint8Array = new TextEncoder().encode(
  '"__debezium_unavailable_value"',
);

interface FlatField {
  readonly member: Member;
  readonly firstCell: number;
  /** A longer value needs a check. */
  readonly bytesMax: number;
  readonly timeColumn: Column | undefined;
}

export class FlatFields {
  readonly #cells: Cells;
  readonly #fields: readonly FlatField[];

  private constructor(cells: Cells, members: readonly Member[]) {
    this.#cells = cells;
    this.#fields = members.map((member) => {
      const column = member.columns[0]!;
      return {
        member,
        firstCell: cells.cell(column, 0),
        bytesMax: column.isBytes || isJsonColumn(column)
          ? 0
          : column.precision.exactBytes,
        timeColumn: column.isTime ? column : undefined,
      };
    });
  }

  /** `members` has an entry for each field. Undefined if the layout is not flat. */
  static of(
    cells: Cells,
    members: readonly (Member | undefined)[],
  ): FlatFields | undefined {
    return members.every(isLeaf) && new Set(members).size === members.length
      ? new FlatFields(cells, members)
      : undefined;
  }

  /** Sets the cells of record `i`, which was just scanned. `take` gets each value that needs a check or a change. */
  read(
    { valueStarts, valueEnds }: JsonParts,
    i: number,
    take: (member: Member, i: number) => void,
  ): void {
    const cells = this.#cells, fields = this.#fields;
    const { ranges, batch: { bytes } } = cells;
    const hasPlainNumbers = !(cells.flags[i]! & JsonFlag.OddNumbers);
    const unavailableBytes = unavailable.length;
    let count = 0;
    for (let k = 0; k < fields.length; k++) {
      const { member, firstCell, bytesMax, timeColumn } = fields[k]!;
      const start = valueStarts[k]!, end = valueEnds[k]!;
      const first = bytes[start]!, size = end - start;
      const isUsual = size <= bytesMax &&
        (first === char.quote
          ? size > 2 && size !== unavailableBytes
          : first <= 0x39 && hasPlainNumbers) &&
        (!timeColumn || isPlainTime(timeColumn, bytes, start, end));
      if (isUsual) {
        ranges[firstCell + 2 * i] = start;
        ranges[firstCell + 2 * i + 1] = end;
        count++;
      } else {
        member.start = start;
        member.end = end;
        take(member, i);
      }
    }
    cells.count += count;
  }
}

function isLeaf(member: Member | undefined): member is Member {
  return member?.columns.length === 1 && member.members.length === 0;
}
