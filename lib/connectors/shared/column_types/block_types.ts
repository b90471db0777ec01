/** The types of the columns of a block. `lib/core/records/` carries them, and does not know them. */
import type {
  BlockColumn,
  BlockShape,
} from "../../../core/records/blocks/block.ts";
import type { DataType } from "./data_type.ts";

export interface TypedColumn extends BlockColumn {
  /** Holds each value of the column in this block. So a sink whose column holds the type need not read the values. */
  readonly type: DataType;
}

/** Each source gives its blocks such a shape. */
export interface TypedShape extends BlockShape {
  readonly columns: readonly TypedColumn[];
}

export function typedColumns({ columns }: BlockShape): readonly TypedColumn[] {
  return columns as readonly TypedColumn[];
}
