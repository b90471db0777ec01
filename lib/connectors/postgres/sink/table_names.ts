/** How the values of a record become parts of a table's name. */
import { Buffer } from "node:buffer";
import type { Naming } from "../../shared/placeholders/record_names.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { postgresNameBytesMax } from "../limits.ts";

/** No name and no value has this character, so it can mark the places of the values. */
const mark = "\0";

/** A value never ends a quote or starts another part. As in SQL, a part outside quotes is in lower case. */
export const tableNaming: Naming = {
  noun: "table",
  compose(texts, values) {
    let next = 0;
    return partsOf(texts.join(mark)).map(({ text, isQuoted }) => {
      const filled = text.replaceAll(mark, () => values[next++]!);
      const name = isQuoted
        ? filled
        : filled.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
      return /^[a-z_][a-z\d_]*$/.test(name) ? name : identifier(name);
    }).join(".");
  },
  brokenRule(name) {
    const parts = partsOf(name).map(({ text }) => text);
    // The server would cut a longer name, and it finds its own tables from each schema.
    return parts.some((part) => Buffer.byteLength(part) > postgresNameBytesMax)
      ? `must have a name of at most ${postgresNameBytesMax} bytes`
      : /^(pg_|information_schema$)/.test(parts[0]!)
      ? "must not belong to PostgreSQL itself"
      : undefined;
  },
  identity: (name) => name,
};

function partsOf(name: string): { text: string; isQuoted: boolean }[] {
  return Array.from(
    name.matchAll(/\s*"((?:[^"]|"")*)"\s*|[^.]+/g),
    ([plain, quoted]) => ({
      text: quoted?.replaceAll('""', '"') ?? plain.trim(),
      isQuoted: quoted !== undefined,
    }),
  );
}
