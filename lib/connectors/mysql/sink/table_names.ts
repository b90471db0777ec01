/** Reads the option `table`, and puts the values of a record into it. */
import type { Naming } from "../../shared/placeholders/record_names.ts";
import { quoted } from "../connection.ts";

/** A value never ends a quote or starts another part. No name and no value has a zero byte. */
export const tableNaming: Naming = {
  noun: "table",
  compose(texts, values) {
    let next = 0;
    return partsOf(texts.join("\0"))
      .map((part) => part.replaceAll("\0", () => values[next++]!))
      .map((part) => /^\w+$/.test(part) ? part : quoted(part)).join(".");
  },
  brokenRule(name) {
    const parts = partsOf(name);
    return !parts.every(isName)
      ? "must have a name of 1 to 64 characters, without an emoji or a space at its end"
      : parts.length > 1 &&
          /^(mysql|sys|\w+ance_schema|information_schema)$/i.test(parts[0]!)
      ? "must not belong to MySQL itself"
      : undefined;
  },
  identity: (name) => name,
};

export function isName(name: string): boolean {
  return /^[^\ud800-\udfff]{1,64}(?<!\s)$/.test(name);
}

export function partsOf(name: string): string[] {
  return Array.from(
    name.matchAll(/\s*`((?:[^`]|``)*)`\s*|[^.]+/g),
    ([plain, inner]) => inner?.replaceAll("``", "`") ?? plain.trim(),
  );
}
