/**
 * Selects the next stages for the records of a batch. The result is a list of records for each
 * stage, not a list of stages for each record. If a stage has no conditions, no record is read.
 */
import type { FieldViolation } from "../../base/errors.ts";
import type { RecordField } from "./expressions/expression_record.ts";
import type { RecordView } from "../../../proto/record_view.ts";
import {
  type ExpressionFailure,
  failureText,
} from "./expressions/expression.ts";
import { always } from "./expressions/condition.ts";
import { IndexList, noRecords, type Selection } from "./index_list.ts";
import { RecordReader } from "./record_reader.ts";
import type {
  CompiledEdge,
  CompiledPipeline,
  CompiledRule,
  StageRoutes,
} from "./types.ts";
import { withoutUnreadable } from "./unreadable_routes.ts";

/** The next stages for the records of a batch. */
export interface Routed {
  /** Every stage that gets records, with these records. */
  readonly targets: readonly RouteTarget[];
  /** Records that match no edge and no rule, or on which a condition fails. The latter can be in `targets` too. */
  readonly unrouted: Selection;
  /** Unreadable records that no stage asks for. They are not in `unrouted`. */
  readonly unreadable?: Uint32Array;
  /** The reason for each record on which a condition fails. */
  readonly failures?: ReadonlyMap<number, string>;
}

/** The records for the stage with index `stage`. There is at least one. */
export interface RouteTarget {
  readonly stage: number;
  readonly records: Selection;
}

/** Routes the batches of one pipeline. It keeps no records. */
export class Router {
  readonly #pipeline: CompiledPipeline;
  readonly #reader: RecordReader;
  /** One list for each possible next stage. All batches reuse them. */
  readonly #lists: IndexList[] = [];
  readonly #unrouted: IndexList = new IndexList();
  #failures: Map<number, string> | undefined;

  constructor(pipeline: CompiledPipeline) {
    this.#pipeline = pipeline;
    this.#reader = new RecordReader(pipeline.metadataKeys);
  }

  /** Routes `records` of `view` from the stage with index `stage`. */
  route(stage: number, view: RecordView, records: Selection = "all"): Routed {
    const settings = this.#pipeline.stages[stage]!;
    const routed = this.#follow(settings.routes, view, records);
    return settings.kind === "source" && settings.unreadableTo
      ? withoutUnreadable(routed, settings.unreadableTo, view, records)
      : routed;
  }

  #follow(routes: StageRoutes, view: RecordView, records: Selection): Routed {
    const count = records === "all" ? view.count : records.length;
    if (count === 0) return { targets: [], unrouted: noRecords };
    if (routes.kind === "fixed") {
      const unrouted = routes.targets.length === 0 ? records : noRecords;
      const targets = routes.targets.map((target) => ({
        stage: target,
        records,
      }));
      return { targets, unrouted };
    }
    this.#reader.open(view);
    this.#unrouted.clear(count);
    const targets = routes.kind === "edges"
      ? this.#followEdges(routes.edges, records, count)
      : this.#followRules(routes.rules, records, count);
    const failures = this.#failures;
    this.#failures = undefined;
    this.#reader.close();
    return {
      ...failures && { failures },
      targets: targets.filter(({ records }) => records !== noRecords),
      unrouted: this.#unrouted.take(records, count),
    };
  }

  #followEdges(
    edges: readonly CompiledEdge[],
    records: Selection,
    count: number,
  ): RouteTarget[] {
    const reader = this.#reader;
    const conditional = edges.filter(({ condition }) => condition !== always);
    const tests = conditional.map(({ condition }) => condition.holds);
    const lists = this.#emptyLists(conditional.length, count);
    const hasPlainEdge = conditional.length < edges.length;
    for (let n = 0; n < count; n++) {
      const i = records === "all" ? n : records[n]!;
      reader.seek(i);
      let routed = hasPlainEdge;
      let failure: ExpressionFailure | undefined;
      for (let edge = 0; edge < tests.length; edge++) {
        const holds = tests[edge]!(reader);
        if (holds === true) {
          lists[edge]!.add(i);
          routed = true;
        } else if (holds !== false) failure ??= holds;
      }
      if (!routed || failure) this.#leave(i, failure);
    }
    let next = 0;
    return edges.map(({ target, condition }) => ({
      stage: target,
      records: condition === always
        ? records
        : lists[next++]!.take(records, count),
    }));
  }

  #followRules(
    rules: readonly CompiledRule[],
    records: Selection,
    count: number,
  ): RouteTarget[] {
    const reader = this.#reader;
    const stages = [...new Set(rules.flatMap(({ targets }) => targets))];
    const lists = this.#emptyLists(stages.length, count);
    const tests = rules.map(({ condition }) => condition.holds);
    const listsOf = rules.map(({ targets }) =>
      targets.map((target) => lists[stages.indexOf(target)]!)
    );
    for (let n = 0; n < count; n++) {
      const i = records === "all" ? n : records[n]!;
      reader.seek(i);
      let rule = 0;
      let holds: boolean | ExpressionFailure = false;
      while (holds === false && rule < tests.length) {
        holds = tests[rule++]!(reader);
      }
      if (holds !== true) this.#leave(i, holds || undefined);
      else for (const list of listsOf[rule - 1]!) list.add(i);
    }
    return stages.map((stage, at) => ({
      stage,
      records: lists[at]!.take(records, count),
    }));
  }

  /** Adds the record with the index `i` to the unrouted ones. */
  #leave(i: number, failure: ExpressionFailure | undefined): void {
    this.#unrouted.add(i);
    if (failure) (this.#failures ??= new Map()).set(i, failureText(failure));
  }

  #emptyLists(length: number, capacity: number): readonly IndexList[] {
    while (this.#lists.length < length) this.#lists.push(new IndexList());
    for (let i = 0; i < length; i++) this.#lists[i]!.clear(capacity);
    return this.#lists;
  }
}

/** The indexes of all stages that the routes can lead to. */
export function targetsOf(routes: StageRoutes): readonly number[] {
  switch (routes.kind) {
    case "fixed":
      return routes.targets;
    case "edges":
      return routes.edges.map(({ target }) => target);
    case "rules":
      return [...new Set(routes.rules.flatMap(({ targets }) => targets))];
    default:
      return routes satisfies never;
  }
}

/** True if a condition of the routes may read this field of a record. */
export function readsField(routes: StageRoutes, field: RecordField): boolean {
  if (routes.kind === "fixed") return false;
  return (routes.kind === "edges" ? routes.edges : routes.rules)
    .some(({ condition }) => condition.reads.has(field));
}

/** The rules that the stored conditions of the routes break. */
export function refusalsOf(routes: StageRoutes): readonly FieldViolation[] {
  if (routes.kind === "fixed") return [];
  return (routes.kind === "edges" ? routes.edges : routes.rules)
    .flatMap(({ condition }) => condition.refusals ?? []);
}
