/**
 * Algorithms for directed graphs. The nodes are integers from 0, and `next[a]` has the nodes that
 * the edges from `a` lead to. All results have a fixed order, so that equal graphs cause equal
 * messages.
 */

/** The nodes that can be reached from `starts`, including `starts`. */
export function reachable(
  next: readonly (readonly number[])[],
  starts: readonly number[],
): ReadonlySet<number> {
  const found = new Set(starts);
  // The loop also visits nodes that are added to the Set during the loop.
  for (const node of found) {
    for (const other of next[node]!) found.add(other);
  }
  return found;
}

/** The same graph with all edges reversed. */
export function reversed(next: readonly (readonly number[])[]): number[][] {
  const back: number[][] = next.map(() => []);
  next.forEach((others, node) => {
    for (const other of others) back[other]!.push(node);
  });
  return back;
}

/** All nodes, each after its predecessors. Undefined if the graph has a cycle. */
export function topologicalOrder(
  next: readonly (readonly number[])[],
): number[] | undefined {
  const before = next.map(() => 0);
  for (const other of next.flat()) before[other]!++;
  const order: number[] = [];
  before.forEach((count, node) => {
    if (count === 0) order.push(node);
  });
  for (const node of order) {
    for (const other of next[node]!) {
      if (--before[other]! === 0) order.push(other);
    }
  }
  return order.length === next.length ? order : undefined;
}

/**
 * Finds cycles, each as a list of its nodes in order. No node is in two of them. If the graph has
 * cycles, at least one is found, but there can be more after these are broken.
 */
export function cycles(next: readonly (readonly number[])[]): number[][] {
  const found: number[][] = [];
  const done = new Set<number>();
  const reported = new Set<number>();
  for (let start = 0; start < next.length; start++) {
    // The path from `start`, and the number of edges tried at each of its nodes.
    const path: number[] = done.has(start) ? [] : [start];
    const tried: number[] = [0];
    while (path.length > 0) {
      const at = path.length - 1;
      const node = path[at]!;
      const other = next[node]![tried[at]!++];
      if (other === undefined) {
        done.add(node);
        path.pop();
        tried.pop();
        continue;
      }
      const from = path.indexOf(other);
      if (from >= 0) {
        const cycle = path.slice(from);
        if (!cycle.some((each) => reported.has(each))) {
          cycle.forEach((each) => reported.add(each));
          found.push(cycle);
        }
      } else if (!done.has(other)) {
        path.push(other);
        tried.push(0);
      }
    }
  }
  return found;
}

/** The nodes that `start` reaches by more than one path. */
export function reachableTwice(
  next: readonly (readonly number[])[],
  start: number,
): ReadonlySet<number> {
  const entered = new Set<number>();
  const joins = new Set<number>();
  for (const node of reachable(next, [start])) {
    for (const target of new Set(next[node])) {
      (entered.has(target) ? joins : entered).add(target);
    }
  }
  return reachable(next, [...joins]);
}
