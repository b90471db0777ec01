/**
 * Lists what a thread or a process holds, and finds what has grown between two such lists.
 *
 * Each thing has an id and a label. An object's label names its class and the nearest field of a class that
 * holds it: `Promise in Lane.#waiting`. If 60 objects with that label are new and 6 old ones are gone, the
 * label has grown by 54. An object that is in both lists does not count, so it may change its holder.
 */

export type Census = ReadonlyMap<number | string, string>;

/** V8's format. A node begins with type, name, id, size and count of edges. An edge is type, name and node. */
interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: {
      readonly node_fields: readonly string[];
      readonly node_types: readonly [readonly string[]];
      readonly edge_types: readonly [readonly string[]];
    };
  };
  readonly nodes: readonly number[];
  readonly edges: readonly number[];
  readonly strings: readonly string[];
}

const edgeFields = 3;
/** V8 compiles more as code gets hot, and a snapshot adds a text to each number. */
const skippedTypes = new Set(["code", "object shape", "number", "bigint"]);
/** A timer counts once, without its parts. */
const timerPart =
  /^(Timeout\.|TimersList\.|variable (invokeCallback|timerListMap)$)/;
/** The local values of a waiting generator. Otherwise the latest messages of all open streams would share a label. */
const generatorFrame = "parameters_and_registers";
const container = /^(Object|Array|Map|Set|Promise|(Async)?Generator|system.*)$/;

/** The live objects, functions and strings of a heap snapshot, without those that only `skipped` fields hold. */
export function heapCensus(text: string, skipped: ReadonlySet<string>): Census {
  const { snapshot: { meta }, nodes, edges, strings }: HeapSnapshot = JSON
    .parse(text);
  const typeOf = (node: number): string => meta.node_types[0][nodes[node]!]!;
  const nameOf = (node: number): string => strings[nodes[node + 1]!]!;
  const width = meta.node_fields.length;
  const firstEdge = new Uint32Array(nodes.length + 1);
  for (let node = 0; node < nodes.length; node += width) {
    firstEdge[node + width] = firstEdge[node]! + nodes[node + 4]! * edgeFields;
  }
  const census = new Map<number, string>();
  // The loop also visits the entries that it adds.
  const holders = new Map([[0, "the runtime"]]);
  for (const [node, holder] of holders) {
    const type = typeOf(node);
    const name = type === "object" ? nameOf(node).split(" ")[0]! : type;
    const id = nodes[node + 2]!;
    if (
      /object|closure|string/.test(type) && name !== "system" &&
      !timerPart.test(holder) && name !== "Timeout"
    ) {
      const what = type === "closure" ? `function ${nameOf(node)}()` : name;
      census.set(id, `${what} in ${holder}`);
    }
    const isOwner = type === "object" && !container.test(name);
    const end = firstEdge[node + width]!;
    for (let edge = firstEdge[node]!; edge < end; edge += edgeFields) {
      const kind = meta.edge_types[0][edges[edge]!];
      const child = edges[edge + 2]!;
      const field = strings[edges[edge + 1]!];
      if (name === "Timeout" && field === "_onTimeout") {
        census.set(id, `timer of ${nameOf(child)}()`);
      }
      // Functions without a name are told apart by the id of their code.
      const isCode = type === "closure" && field === "shared";
      if (isCode && nameOf(node) === "" && census.has(id)) {
        census.set(id, `function @${nodes[child + 2]} in ${holder}`);
      }
      if (kind === "weak" || holders.has(child)) continue;
      if (skippedTypes.has(typeOf(child))) continue;
      // Such a cell waits for a finalizer, which runs at no certain time.
      if (nameOf(child) === "system / WeakCell") continue;
      // The value of a WeakMap belongs to its key, which has the same edge as the map's table.
      const isOfTable = type === "array" && kind === "internal";
      if (isOfTable && field!.includes("pair in WeakMap")) continue;
      let own = holder;
      if (kind === "context") own = `variable ${field}`;
      else if (kind === "internal" && field === generatorFrame) {
        own = `${holder.split(",")[0]}, frame of ${name}`;
      } else if (kind === "property" && isOwner) own = `${name}.${field}`;
      if (!skipped.has(own)) holders.set(child, own);
    }
  }
  return census;
}

export function growthOf(before: Census, after: Census): Map<string, number> {
  const growth = new Map<string, number>();
  const add = (label: string, count: number): void =>
    void growth.set(label, (growth.get(label) ?? 0) + count);
  for (const [id, label] of after) if (!before.has(id)) add(label, 1);
  for (const [id, label] of before) if (!after.has(id)) add(label, -1);
  return growth;
}
