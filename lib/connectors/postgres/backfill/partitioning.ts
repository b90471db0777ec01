// Pure: no I/O, no clock, no randomness.
/** Describes the partitions of a table for a mirror, with the rows of each if simple conditions can name them. */
import type {
  Partitioning,
  PartitionKey,
  RowCondition,
  RowSet,
} from "../../../core/records/table_change.ts";

/** The table or one of its partitions, as the catalog has it. */
export interface TreeNode {
  readonly id: number;
  readonly parent: number | null;
  readonly schema: string;
  readonly name: string;
  readonly bound: string | null;
  /** The type is null for an expression. */
  readonly by: PartitionKey & { readonly types: (number | null)[] } | null;
}

const boolean = 16, timestamps = [1114, 1184];
/** Integers, dates and timestamps. A list can also have texts and UUIDs. */
const ordered = [20, 21, 23, 1082, ...timestamps];
const listed = [...ordered, boolean, 25, 1043, 2950];

/** `tree` starts with the table, and each partition follows its parent. */
export function partitioningOf(
  [root, ...nodes]: readonly TreeNode[],
): Partitioning | undefined {
  if (!root?.by) return undefined;
  const keyOf = ({ method, columns }: PartitionKey) => ({ method, columns });
  const parents = new Map<number | null, [TreeNode, RowSet | undefined]>([
    [root.id, [root, []]],
  ]);
  const partitions = nodes.map((node) => {
    const { id, parent, schema, name, by } = node, bound = node.bound!;
    const [above, outer] = parents.get(parent)!;
    const condition = conditionOf(above.by!, bound);
    const rows = outer && condition && [...outer, condition];
    parents.set(id, [node, rows]);
    return {
      ...{ id: `${id}`, schema, name, bound },
      ...above !== root && { parent: `${parent}` },
      ...by && { by: keyOf(by) },
      ...rows && { rows },
    };
  });
  return { by: keyOf(root.by), partitions };
}

/** Turns the server's text of a value into the text that a record has. */
export function recordText(type: number, text: string): string {
  if (type === boolean) return text[0] === "t" ? "true" : "false";
  return timestamps.includes(type)
    ? text.replace(" ", "T").replace("+00", "Z")
    : text;
}

function conditionOf(
  { method, columns: [column, second], types: [type] }: TreeNode["by"] & object,
  bound: string,
): RowCondition | undefined {
  const types = method === "list" ? listed : method === "range" ? ordered : [];
  if (second !== undefined || !types.includes(type!) || bound === "DEFAULT") {
    return undefined;
  }
  const values = Array.from(
    bound.matchAll(/'((?:[^']|'')*)'|(?<=\(|, )([\w-]+)/g),
    ([, quoted, plain]) =>
      /^(NULL|M..VALUE)$/.test(plain ?? "")
        ? undefined
        : recordText(type!, plain ?? quoted!.replaceAll("''", "'")),
  );
  if (method === "list") {
    return { column: column!, among: values.filter((it) => it !== undefined) };
  }
  const [from, below] = values;
  return { column: column!, ...from && { from }, ...below && { below } };
}
