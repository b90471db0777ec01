/**
 * The edges decide whether a connector is a source or a sink. So a wrong edge makes right options look
 * wrong. These checks report the edge, and leave out the faults that follow from it.
 */
import type { FieldViolation } from "../../../base/errors.ts";
import { readOptions } from "../../../connectors/connector_options.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { connectorOf } from "../../../core/topology/hosted_settings.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

/** The faults of the graph, and then those of the options. */
export function withoutRoleFaults(
  { config: { edges }, stages, reading, pipeline }: Plan,
  ofGraph: readonly FieldViolation[],
): readonly FieldViolation[] {
  const ofOptions = reading.faults.list();
  if (ofOptions.length === 0) return ofGraph;
  const ids = new Set(stages.map(({ id }) => id));
  const targets = new Set(edges.map(({ toStage }) => toStage));
  const named = new Set([...targets, ...edges.map((each) => each.fromStage)]);
  const isMisspelt = !named.isSubsetOf(ids);
  const turned = stages.filter((stage) =>
    fitsOtherRole(stage, targets.has(stage.id))
  );
  // One such stage in a sound graph has a wrong option. Two have an edge that points backwards.
  if (pipeline && turned.length < 2) return [...ofGraph, ...ofOptions];
  const doubted = stages.filter((stage) =>
    turned.includes(stage) || isMisspelt && !named.has(stage.id)
  );
  const isDoubted = ({ field }: FieldViolation): boolean =>
    doubted.some(({ index }) => field.startsWith(`stages[${index}].connector`));
  return [
    ...ofGraph.filter(({ field }) =>
      doubted.length === 0 || field !== "stages"
    ),
    ...isMisspelt ? [] : turned.map(({ id, index }) => ({
      field: `stages[${index}]`,
      description: targets.has(id)
        ? `has the options of a source, but an edge leads to "${id}": correct "edges"`
        : `has the options of a sink, but no edge leads to "${id}": correct "edges"`,
    })),
    ...ofOptions.filter((fault) => !isDoubted(fault)),
  ];
}

function fitsOtherRole(
  { config, options }: PlannedStage,
  hasInput: boolean,
): boolean {
  const connector = options === undefined ? connectorOf(config) : undefined;
  if (connector?.role !== (hasInput ? "sink" : "source")) return false;
  const faults = new Faults();
  readOptions({ ...connector, role: hasInput ? "source" : "sink" }, "", faults);
  return faults.none;
}
