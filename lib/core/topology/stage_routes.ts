/**
 * Compiles the edges and rules of a pipeline to the routes of each stage. Conditions that always or
 * never hold are simplified away, so that no record is tested for them. Errors in names, targets
 * and conditions are reported.
 */
import { nearest } from "../../base/nearest.ts";
import type {
  Edge,
  RoutingRule,
  Stage,
} from "../../../proto/messages/router.ts";
import {
  always,
  type ConditionCompiler,
  never,
} from "./expressions/condition.ts";
import type { Faults } from "./faults.ts";
import type { CompiledEdge, CompiledRule, StageRoutes } from "./types.ts";

/** Routing rules of a stage, and targets of a rule. More are refused. */
export const stageRulesMax = 1_000;
/** Unknown names in a pipeline that get a suggestion, and their longest length. */
const hintsMax = 20;
const hintCharsMax = 64;

/** Compiles the routes of one pipeline. */
export class RouteCompiler {
  readonly #stages: readonly Stage[];
  readonly #indexes: ReadonlyMap<string, number>;
  readonly #conditions: ConditionCompiler;
  readonly #faults: Faults;
  /** The edges from each stage, in the order of the configuration. */
  readonly #edges: CompiledEdge[][];
  #hintsLeft = hintsMax;
  /** True if an edge or rule names an unknown stage. The graph is then incomplete. */
  unresolved = false;
  /** The rule targets of each stage with rules. */
  readonly #ruleTargets: Map<number, number[]> = new Map();

  /** `indexes` has the index of each stage by id. */
  constructor(
    stages: readonly Stage[],
    indexes: ReadonlyMap<string, number>,
    conditions: ConditionCompiler,
    faults: Faults,
  ) {
    this.#stages = stages;
    this.#indexes = indexes;
    this.#conditions = conditions;
    this.#faults = faults;
    this.#edges = stages.map(() => []);
  }

  /** Adds the edge at `path`. */
  addEdge(edge: Edge, path: string): void {
    const from = this.#stage(edge.fromStage, `${path}.from_stage`);
    const to = this.#stage(edge.toStage, `${path}.to_stage`);
    const condition = this.#conditions.compile(
      edge.condition,
      `${path}.condition`,
    );
    if (from === undefined || to === undefined) return;
    if (this.#edges[from]!.some(({ target }) => target === to)) {
      this.#faults.addDescription(
        path,
        `must be the only edge from "${edge.fromStage}" to "${edge.toStage}": ` +
          "join the conditions with or",
      );
      return;
    }
    this.#edges[from]!.push({ target: to, condition });
  }

  /** The targets of the edges from each stage. */
  get edgeTargets(): number[][] {
    return this.#edges.map((edges) => edges.map(({ target }) => target));
  }

  /** The possible next stages of each stage. Call this after `routes` of all stages. */
  get targets(): number[][] {
    return this.edgeTargets.map((targets, stage) =>
      this.#ruleTargets.get(stage) ?? targets
    );
  }

  /**
   * The routes of the stage with this index, which is at `path`. Call this after all edges were
   * added.
   */
  routes(stage: number, path: string): StageRoutes {
    const { routingRules } = this.#stages[stage]!;
    if (routingRules.length === 0) return simplestEdges(this.#edges[stage]!);
    if (routingRules.length > stageRulesMax) {
      this.#faults.add(
        `${path}.routing_rules`,
        `must be at most ${stageRulesMax}`,
        routingRules.length,
      );
      return { kind: "fixed", targets: [] };
    }
    const rules = routingRules.map((rule, i) => ({
      priority: rule.priority,
      targets: this.#targets(rule, stage, `${path}.routing_rules[${i}]`),
      condition: this.#conditions.compile(
        rule.condition,
        `${path}.routing_rules[${i}].condition`,
      ),
    }));
    this.#ruleTargets.set(stage, rules.flatMap(({ targets }) => targets));
    // The sort is stable, so rules with equal priority keep their order.
    rules.sort((a, b) => b.priority - a.priority);
    return simplestRules(
      rules.map(({ targets, condition }) => ({ targets, condition })),
    );
  }

  #targets(rule: RoutingRule, stage: number, path: string): number[] {
    if (rule.targetStages.length === 0) {
      this.#faults.addDescription(
        `${path}.target_stages`,
        "must name at least one stage, found none",
      );
    }
    if (rule.targetStages.length > this.#stages.length) {
      this.#faults.add(
        `${path}.target_stages`,
        `must be at most ${this.#stages.length}, the number of stages`,
        rule.targetStages.length,
      );
      return [];
    }
    const targets = new Set<number>();
    rule.targetStages.forEach((id, i) => {
      const field = `${path}.target_stages[${i}]`;
      const target = this.#stage(id, field);
      if (target === undefined) return;
      if (targets.has(target)) {
        this.#faults.add(field, "must be named once in a rule", id);
      }
      targets.add(target);
      if (!this.#edges[stage]!.some((edge) => edge.target === target)) {
        const from = this.#stages[stage]!.id;
        this.#faults.add(
          field,
          `must have an edge from "${from}": add one`,
          id,
        );
      }
    });
    return [...targets];
  }

  #stage(id: string, path: string): number | undefined {
    const index = this.#indexes.get(id);
    if (index === undefined) {
      this.unresolved = true;
      const hint = this.#hint(id);
      this.#faults.add(path, `must be the id of a stage${hint}`, id);
    }
    return index;
  }

  /** Suggests a stage id. This compares all names, so only the first errors get a suggestion. */
  #hint(id: string): string {
    if (this.#hintsLeft === 0 || id.length > hintCharsMax) return "";
    this.#hintsLeft--;
    const meant = nearest(id, this.#indexes.keys());
    return meant === undefined ? "" : `, such as "${meant}"`;
  }
}

function simplestEdges(edges: readonly CompiledEdge[]): StageRoutes {
  const open = edges.filter(({ condition }) => condition !== never);
  if (open.some(({ condition }) => condition !== always)) {
    return { kind: "edges", edges: open };
  }
  return { kind: "fixed", targets: open.map(({ target }) => target) };
}

function simplestRules(all: readonly CompiledRule[]): StageRoutes {
  const rules = all.filter(({ condition }) => condition !== never);
  const last = rules.findIndex(({ condition }) => condition === always);
  if (last >= 0) rules.length = last + 1;
  if (last === 0) return { kind: "fixed", targets: rules[0]!.targets };
  return { kind: "rules", rules };
}
