/**
 * Selects the next stages for the records of a batch. The result is a list of records for each
 * stage, not a list of stages for each record. If a stage has no conditions, no record is read.
 */
import type { ExpressionFailure, RecordField } from "./expression_record.ts";
import type { RecordView } from "../../../proto/record_view.ts";
import { failureText } from "./expression.ts";
import { always } from "./condition.ts";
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
  /** Records that match no edge and no rule, or are above a bound of a condition. The latter can be in `targets` too. */
  readonly unrouted: Selection;
  /** Unreadable records that no stage asks for. They are not in `unrouted`. */
  readonly unreadable?: Uint32Array;
  /** The reason for each unrouted record that is above a bound, or that met a mismatch of a text in a strict router. */
  readonly mismatches?: ReadonlyMap<number, string>;
  /** Number of expressions that failed on a record. They counted as false. */
  readonly failures: number;
  /** The reason of one of these failures. */
  readonly failure?: string | undefined;
  /** Describes an empty text that an expression has read as 0. That is no failure. */
  readonly emptyAsZero?: string;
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
  readonly #isStrict: boolean;
  #mismatches: Map<number, string> | undefined;

  /**
   * If a condition uses a text as another value, a strict router tests it again with the value that the
   * text spells. A record takes the edge or the rule only if both tests agree.
   */
  constructor(pipeline: CompiledPipeline, isStrict = false) {
    this.#pipeline = pipeline;
    this.#isStrict = isStrict;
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
    if (count === 0) return { targets: [], unrouted: noRecords, failures: 0 };
    if (routes.kind === "fixed") {
      const unrouted = routes.targets.length === 0 ? records : noRecords;
      const targets = routes.targets.map((target) => ({
        stage: target,
        records,
      }));
      return { targets, unrouted, failures: 0 };
    }
    this.#reader.open(view);
    this.#unrouted.clear(count);
    const targets = routes.kind === "edges"
      ? this.#followEdges(routes.edges, records, count)
      : this.#followRules(routes.rules, records, count);
    const { failures, expressionRecord: { failure, emptyAsZero } } =
      this.#reader;
    const mismatches = this.#mismatches;
    this.#mismatches = undefined;
    this.#reader.close();
    return {
      ...mismatches && { mismatches },
      ...emptyAsZero && { emptyAsZero },
      targets: targets.filter(({ records }) => records !== noRecords),
      unrouted: this.#unrouted.take(records, count),
      failures,
      failure: failure && failureText(failure),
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
      let undecided: ExpressionFailure | undefined;
      for (let edge = 0; edge < tests.length; edge++) {
        const test = tests[edge]!;
        const holds = test(reader) &&
          (!this.#isStrict || this.#byValues(test, true));
        if (holds === undefined) undecided = reader.expressionRecord.undecided;
        if (!holds) continue;
        lists[edge]!.add(i);
        routed = true;
      }
      if (!routed || undecided) this.#leave(i, undecided);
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
    const ruleOf = (record: RecordReader): number | undefined => {
      for (let rule = 0; rule < tests.length; rule++) {
        const holds = tests[rule]!(record);
        if (holds !== false) return holds && rule;
      }
      return tests.length;
    };
    for (let n = 0; n < count; n++) {
      const i = records === "all" ? n : records[n]!;
      reader.seek(i);
      const rule = ruleOf(reader);
      if (rule === undefined) {
        this.#leave(i, reader.expressionRecord.undecided);
        continue;
      }
      const isLeft = rule === tests.length ||
        this.#isStrict && this.#byValues(ruleOf, rule) !== rule;
      if (isLeft) this.#leave(i);
      else for (const list of listsOf[rule]!) list.add(i);
    }
    return stages.map((stage, at) => ({
      stage,
      records: lists[at]!.take(records, count),
    }));
  }

  /** The result of a test with texts as values. Without a mismatch it is `byTexts`. */
  #byValues<Result>(
    test: (record: RecordReader) => Result,
    byTexts: Result,
  ): Result {
    const record = this.#reader.expressionRecord;
    if (record.mismatch === undefined) return byTexts;
    record.readsValues = true;
    const result = test(this.#reader);
    record.readsValues = false;
    return result;
  }

  /** Adds the current record, which has the index `i`, to the unrouted ones. */
  #leave(i: number, cause?: ExpressionFailure): void {
    this.#unrouted.add(i);
    if (this.#isStrict) cause ??= this.#reader.expressionRecord.mismatch;
    if (cause) (this.#mismatches ??= new Map()).set(i, failureText(cause));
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
