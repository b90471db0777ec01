/** Formats a result in any output. A command that prints a table does not load this file, and so no YAML. */
import { stringify } from "yaml";
import { escaped, type Findings, type Output, renderTable } from "./output.ts";

/** Formats `found`. A list is one array in JSON, and one document per item in YAML. */
export function render(
  output: Output,
  found: Findings,
): string {
  const { forms } = found;
  switch (output) {
    case "table":
      return renderTable(found);
    case "json":
      return escaped(`${JSON.stringify(forms, wideAsText, 2)}\n`);
    case "yaml":
      return escaped(
        (Array.isArray(forms) ? forms : [forms])
          .map((form) => stringify(form, { lineWidth: 0 })).join("---\n"),
      );
    default:
      return output satisfies never;
  }
}

/** 64-bit integers are strings in the JSON of protobuf, as most readers would round them. */
function wideAsText(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? `${value}` : value;
}
