/** Finds the foreign keys of other tables that would prevent the changes of a run. */
import type { Target } from "../definitions/completion.ts";
import type { FoundTable, TableEditor } from "./editor.ts";
import type { Task } from "./notes.ts";
import { copiedKeysOf } from "./pairing.ts";
import type { LiftStep } from "./steps.ts";

/** A copied foreign key gives way if its parent's key changes, or if the parent is replaced without the child. */
export async function inboundLifts(
  editor: TableEditor,
  tables: readonly { target: Target; found: FoundTable }[],
  tasks: readonly Task[],
  isReplaced: boolean,
): Promise<readonly Task<LiftStep>[]> {
  const byName = new Map(tables.map((it) => [it.found.name, it]));
  const changes = Map.groupBy(
    tasks.filter((it) =>
      it.kind === "lift"
        ? it.isLost
        : it.kind === "drop" || it.kind === "retype"
    ),
    (it) => it.target,
  );
  const names = tables.flatMap(({ target, found }) =>
    found.children.filter((name) =>
      changes.has(target) || isReplaced && !byName.has(name)
    )
  );
  const targets = Array.from(
    new Set(names),
    (name) => byName.get(name)?.target ?? outsideTarget(name),
  );
  return (await editor.read(targets)).flatMap((child, n) =>
    (child ? copiedKeysOf(child) : []).flatMap((part) => {
      const { rule } = part;
      if (rule?.kind !== "foreign key") return [];
      const parent = byName.get(rule.parent.table);
      if (!parent) return [];
      const isDue = isReplaced && !byName.has(child!.name) ||
        changes.get(parent.target)?.some((it) =>
          rule.referenced.includes(
            "part" in it ? it.part.columns[0]! : it.column.name,
          )
        );
      return isDue
        ? { kind: "lift", part, waits: false, target: targets[n]! }
        : [];
    })
  );
}

/** A table that is not in the run, so nothing is known of its source. */
function outsideTarget(table: string): Target {
  const name = table.split(".").at(-1)!.replace(/["`]/g, "");
  const definition = {
    family: "",
    columns: [],
    indexes: [],
    keys: [],
    rules: [],
    losses: [],
  };
  return {
    table,
    current: table,
    bareName: name,
    source: { schema: "", name, definition },
  };
}
