/**
 * Tells a check what the other pipelines use. It counts names in an index, so a check takes the same time
 * whether 2 or 2,000 pipelines share a source or a sink.
 */
import { quote } from "../../base/errors.ts";
import type { Plan } from "./plan.ts";
import { shownId } from "./shown_ids.ts";

/** Above this number of uses, a message names no pipeline. */
const namedUsesMax = 8;

export interface PlanIndex {
  count(name: string): number;
  find(name: string): readonly Plan[];
}

export class OtherPipelines {
  readonly #index: PlanIndex;
  readonly #leftOutIds: ReadonlySet<string>;
  readonly #leftOutNames: ReadonlyMap<string, readonly string[]>;

  /** `leftOut` has the ids of the pipelines that do not count, with their names in the index. */
  constructor(
    index: PlanIndex,
    leftOut: ReadonlyMap<string, readonly string[]>,
  ) {
    this.#index = index;
    this.#leftOutIds = new Set(leftOut.keys());
    this.#leftOutNames = Map.groupBy([...leftOut.values()].flat(), (it) => it);
  }

  count(name: string): number {
    return this.#index.count(name) -
      (this.#leftOutNames.get(name)?.length ?? 0);
  }

  /** Those with the first of `names` that any has: `pipeline "a" and pipeline "b"`. */
  having(names: readonly string[]): string | undefined {
    const name = names.find((each) => this.count(each) > 0);
    if (name === undefined) return undefined;
    const count = this.count(name);
    if (count > namedUsesMax) return `${count} other pipelines`;
    return this.#index.find(name)
      .filter(({ config }) => !this.#leftOutIds.has(config.id))
      .map(({ config }) => `pipeline ${quote(shownId(config))}`).join(" and ");
  }
}

/** A selection of files or replicas. `within` has `name` and the selections that contain it, as `*.csv` contains `a.csv`. */
export interface Extent {
  readonly name: string;
  readonly within: readonly string[];
}

/** The names under which an index keeps this use of an extent. */
export function useNames(use: string, { name, within }: Extent): string[] {
  return [`${use}\0is ${name}`, ...within.map((it) => `${use}\0in ${it}`)];
}

/** An extent that contains this one, or lies in it, has one of these among its `useNames`. */
export function overlapNames(use: string, { name, within }: Extent): string[] {
  return [`${use}\0in ${name}`, ...within.map((it) => `${use}\0is ${it}`)];
}

export function overlap(a: Extent, b: Extent): boolean {
  return a.within.includes(b.name) || b.within.includes(a.name);
}
