/**
 * The basic types are the part of the model that the cluster stores as JSON, and that Parquet writes.
 * Routers of earlier versions read these entries and write them back, so their form never changes.
 */
import { type DataType, fitsDigits, isInteger, isText } from "./data_type.ts";
import { columnDigitsMax } from "./limits.ts";
import { joined } from "./widening.ts";

/** The narrowest basic type that holds the values of `type`. A decimal that has none is "mixed". */
export function basicType(type: DataType): DataType {
  if (isText(type) || type.kind === "zonedClock") return { kind: "string" };
  if (isInteger(type)) return joined(type, { kind: "int" });
  if ("item" in type) return { ...type, item: basicType(type.item) };
  switch (type.kind) {
    case "object":
      return {
        ...type,
        fields: type.fields.map(([name, each]) => [name, basicType(each)]),
      };
    case "time":
      if (type.form === "date") return type;
      return { ...type, digits: 3 * Math.ceil(type.digits / 3) || 3 };
    case "decimal":
      return fitsDigits(type, columnDigitsMax) ? type : { kind: "mixed" };
    default:
      return type.kind === "bigDecimal" ? { kind: "mixed" } : type;
  }
}
