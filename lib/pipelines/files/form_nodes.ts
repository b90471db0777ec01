/** Finds the place of a field in the text of its file, also through aliases and merge keys. */
import {
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Node,
  type YAMLMap,
} from "yaml";
import { fieldName } from "../../../clients/forms/form_names.ts";
import { aliasTarget } from "./yaml_bounds.ts";

/** Largest depth of nested merge keys; deeper ones are ignored. */
const mergesMax = 10;

export class FormNodes {
  readonly #root: Node | null;

  /** `root` is a node of a document from `boundedYaml`. */
  constructor(root: unknown) {
    this.#root = isNode(root) ? root : null;
  }

  /** Position of the field in the text, or of its nearest parent there. */
  offsetOf(path: string): number {
    return this.#find(path).offset;
  }

  /** The value of the field as typed, if it is a scalar. */
  sourceOf(path: string): string | undefined {
    const { node } = this.#find(path);
    return isScalar(node) ? node.source : undefined;
  }

  #find(path: string): { readonly node: Node | null; readonly offset: number } {
    let node = this.#resolved(this.#root);
    let offset = this.#root?.range?.[0] ?? 0;
    for (const [, name, quoted, index] of path.matchAll(step)) {
      if (isSeq(node) && index !== undefined) {
        const item = node.items[Number(index)];
        offset = offsetAt(item) ?? offset;
        node = this.#resolved(item);
      } else if (isMap(node)) {
        const key = name ?? (JSON.parse(quoted ?? '""') as string);
        const pair = this.#pairOf(node, key, mergesMax);
        if (pair === undefined) return { node: null, offset };
        // Points to the name, as the value may begin on a later line.
        offset = offsetAt(pair.key) ?? offset;
        node = this.#resolved(pair.value);
      } else return { node: null, offset };
    }
    return { node, offset };
  }

  #pairOf(
    map: YAMLMap,
    key: string,
    merges: number,
  ): YAMLMap["items"][number] | undefined {
    const own = map.items.find(({ key: each }) =>
      isScalar(each) && [each.value, fieldName(`${each.value}`)].includes(key)
    );
    if (own !== undefined || merges === 0) return own;
    for (const { key: each, value } of map.items) {
      if (!isScalar(each) || each.value !== "<<") continue;
      const merged = this.#resolved(value);
      for (const source of isSeq(merged) ? merged.items : [merged]) {
        const from = this.#resolved(source);
        const pair = isMap(from) && this.#pairOf(from, key, merges - 1);
        if (pair) return pair;
      }
    }
    return undefined;
  }

  #resolved(value: unknown): Node | null {
    if (isAlias(value)) return aliasTarget(value) ?? null;
    return isNode(value) ? value : null;
  }
}

function offsetAt(value: unknown): number | undefined {
  return isNode(value) ? value.range?.[0] : undefined;
}

/** A part of a path: a name, `["a name"]` or `[0]`. */
const step = /([^.[\]]+)(?![^[]*"\])|\[("(?:[^"\\]|\\.)*")\]|\[(\d+)\]/g;
