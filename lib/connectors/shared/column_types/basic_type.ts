/**
 * The basic types are the part of the model that the cluster stores as JSON, and that Parquet writes.
 * Clusters have stored these entries, so their form never changes.
 */
import {
  type DataType,
  fitsDigits,
  isInteger,
  isSameType,
  isText,
} from "./data_type.ts";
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

/** Takes each part of `exact` whose basic type is that part of `basic`. `basic` can have more parts, or wider ones. */
export function refined(basic: DataType, exact: DataType): DataType {
  if (basic.kind === "object") {
    const known = new Map(exact.kind === "object" ? exact.fields : []);
    const fields = basic.fields.map(([name, each]) =>
      [name, refined(each, known.get(name) ?? each)] as const
    );
    return { ...basic, fields };
  }
  if ("item" in basic && "item" in exact) {
    return { ...basic, item: refined(basic.item, exact.item) };
  }
  return isSameType(basicType(exact), basic) ? exact : basic;
}
