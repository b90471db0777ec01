/** Describes the JSON of the rows of a Parquet file. */
import type { DataType } from "../../column_types/data_type.ts";
import type { Leaf, Shape } from "./file_schema.ts";

export function parquetDataType(
  shape: Shape,
  leaves: readonly Leaf[],
): DataType {
  switch (shape.kind) {
    case "leaf":
      return leaves[shape.from]!.type;
    case "list":
      return {
        kind: shape.key ? "map" : "list",
        item: parquetDataType(shape.item, leaves),
      };
    case "object":
      return {
        kind: "object",
        name: "",
        fields: shape.members.map((member, n) =>
          [shape.names[n]!, parquetDataType(member, leaves)] as const
        ),
      };
  }
}
