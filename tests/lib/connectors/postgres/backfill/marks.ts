/** Tables as the catalog of a source describes them. */
import {
  type CopyState,
  follow,
} from "../../../../../lib/connectors/postgres/backfill/copy_state.ts";
import { sumOf } from "../../../../../lib/connectors/postgres/backfill/layouts.ts";
import { firstState } from "../../../../../lib/connectors/shared/mirror/backfill/progress.ts";

/** `names` has a word for each column, and `-` for a dropped one. `n:int` is no text, and `!a` is excluded. */
export function tableOf(names: string, name = "users", id = 7) {
  const words = names.split(" ");
  const all = words.flatMap((word, n) => {
    const [name, type] = word.replace("!", "").split(":");
    return name === "-" ? [] : {
      ...{ name: name!, number: n + 1, modifier: -1, hasKnownFill: true },
      ...type
        ? { type: 23, kind: type === "time" ? "D" : "S" }
        : { type: 25, kind: "S" },
      labels: [] as [number, string][],
      inIdentity: n === 0,
    };
  });
  return {
    ...{ id, schema: "public", name, key: [all[0]!.name], last: words.length },
    ...{ file: 1, altered: 1, publishing: 1, definitions: 1, partitions: [] },
    shape: sumOf([names, name]),
    streamed: all,
    columns: all.filter(({ number }) => words[number - 1]![0] !== "!"),
  };
}

/** The state after all tables are copied. */
export function copied(
  tables: Parameters<typeof follow>[1],
  details: CopyState["details"] | "never" = "always",
): CopyState {
  const first = { ...firstState("o"), ...details !== "never" && { details } };
  return { ...follow(first, tables, {}), queue: [] };
}
