/** How `conveyor peek` reads a table: by a query, which needs only the right `SELECT`. */
import { notAccepted } from "../../../base/errors.ts";
import type { Peek } from "../../definition.ts";
import { peekRecordsMax } from "../../limits.ts";

/** `option` names the database. `mark` is the quote of its names. */
export function tablePeek(
  option: "url" | "path",
  isOwn: (place: string, table: string | undefined) => boolean,
  mark = '"',
): Peek {
  const quoted = (name: string) =>
    mark + name.replaceAll(mark, mark + mark) + mark;
  return {
    needs: "query",
    optionsAt: (place, table) => {
      if (!isOwn(place, table)) return undefined;
      if (!table) throw notAccepted("peek", "a database needs --table NAME");
      // A file has no schemas, so a dot is a part of the name.
      const name = (option === "path" ? [table] : table.split(".")).map(quoted)
        .join(".");
      return {
        [option]: place,
        query: `select * from ${name} limit ${peekRecordsMax}`,
      };
    },
  };
}
