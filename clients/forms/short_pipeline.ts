/**
 * Writes a stored pipeline in the short form that users write. Reading the result gives the same pipeline, so a
 * part that has no exact short form stays long.
 *
 * `{ stage_type: sink, service_selector: { service_name: mail } }` becomes `{ sink: mail }`.
 * `{ stage_type: sink, address: { url: U } }` becomes `{ sink: { url: U } }`.
 * The edges from `a` to `b` and from `b` to `c` become `a -> b -> c`. An edge with a condition stays a mapping.
 */
import { longForm } from "../../lib/core/topology/long_form.ts";
import {
  type Edge,
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../proto/messages/router.ts";
import { schema } from "../../proto/schema.ts";
import { type Form, writeForm } from "./write_form.ts";

/** A printed chain of edges continues on a new line at this length. */
const chainCharsMax = 76;

type Mapping = Readonly<Record<string, Form>>;

const roles: Readonly<Partial<Record<StageType, string>>> = {
  [StageType.Source]: "source",
  [StageType.Transform]: "transform",
  [StageType.Lookup]: "lookup_service",
  [StageType.Sink]: "sink",
};

export function shortPipeline(config: PipelineConfig): Form {
  const implied =
    longForm({ ...config, stages: config.stages.map(untyped) }).config.stages;
  const stages = config.stages.map((stage, at) =>
    stage.stageType === implied[at]!.stageType
      ? mappingOf("Stage", untyped(stage))
      : serviceStage(stage)
  );
  const edges = shortEdges(config.edges);
  return { ...mappingOf("PipelineConfig", config), stages, edges };
}

function mappingOf(type: string, message: object): Mapping {
  return writeForm(
    schema.lookupType(`conveyor.router.${type}`),
    message,
  ) as Mapping;
}

function untyped(stage: Stage): Stage {
  return { ...stage, stageType: StageType.Unspecified };
}

function serviceStage(stage: Stage): Mapping {
  const { id } = stage;
  const role = roles[stage.stageType];
  const isLookup = stage.stageType === StageType.Lookup;
  const long = mappingOf("Stage", stage);
  const { stage_type: _, address, service_selector = {}, ...settings } = long;
  if (role === undefined) return long;
  if (address) {
    const { lookup, ...others } = settings;
    return isLookup && lookup
      ? {
        id,
        lookup: { ...address as Mapping, ...lookup as Mapping },
        ...others,
      }
      : { id, [role]: address, ...settings };
  }
  const { service_name, ...selector } = service_selector as Mapping;
  if (service_name === undefined) return long;
  return {
    id,
    [isLookup && !stage.lookup ? "lookup" : role]: service_name,
    ...Object.keys(selector).length > 0 && { service_selector: selector },
    ...settings,
  };
}

/** Only neighbours join a chain, so the edges keep their order. */
function shortEdges(edges: readonly Edge[]): Form[] {
  const forms: Form[] = [];
  for (const [at, edge] of edges.entries()) {
    const { fromStage, toStage, condition } = edge;
    const last = forms.at(-1);
    const step = ` -> ${toStage}`;
    if (condition || !fitsChain(fromStage) || !fitsChain(toStage)) {
      forms.push(mappingOf("Edge", edge));
    } else if (
      typeof last === "string" && edges[at - 1]!.toStage === fromStage &&
      last.length + step.length <= chainCharsMax
    ) {
      forms[forms.length - 1] = last + step;
    } else {
      forms.push(fromStage + step);
    }
  }
  return forms;
}

/** A chain is split at its arrows, and its ids are trimmed. */
function fitsChain(id: string): boolean {
  return !id.includes("->") && id === id.trim();
}
