/**
 * The kind, service and settings of a stage, with defaults filled in. A setting that has no effect
 * on this kind of stage is an error, because its author expects an effect.
 */
import { fieldNamed } from "../records/field.ts";
import {
  parallelismMax,
  ratePerSecondMax,
  ratePerSecondMin,
} from "../limits.ts";
import { groupPartitions, serviceLabelsMax } from "../cluster/limits.ts";
import { isHosted } from "../cluster/state/pipeline_outline.ts";
import type { ServiceSelector, Stage } from "../../../proto/messages/router.ts";
import { addressSelection } from "./address_settings.ts";
import type { Faults } from "./faults.ts";
import { hostedSelection } from "./hosted_settings.ts";
import {
  checkPartitionRouting,
  routesByPartition,
} from "./partition_settings.ts";
import { SettingReader } from "./setting_reader.ts";
import {
  loadBalanceOf,
  lookupSettings,
  queueSettings,
  retrySettings,
} from "./stage_policies.ts";
import type {
  CompiledStage,
  ServiceSelection,
  SinkStage,
  StageSettings,
  TransformStage,
} from "./types.ts";
import { configPieces } from "./config_references.ts";

/** A stage without its routes. */
export type UnroutedStage = WithoutRoutes<CompiledStage>;
type WithoutRoutes<S> = S extends StageSettings ? Omit<S, "routes"> : never;

const kinds = [undefined, "source", "transform", "sink", "lookup"] as const;
const unavailablePolicies = ["block", "dead_letter", "drop"] as const;
/** A file with `test` is refused. A sidecar gets the stored form, in which it counts as no value. */
const errorPolicies = ["test", "dead_letter", "block"] as const;

/** Label of a sink stage whose records are pulled. */
const deliveryLabel = "conveyor/delivery";

/** The settings of the stage at `path`. Undefined if its kind is unknown. */
export function stageSettings(
  stage: Stage,
  index: number,
  path: string,
  faults: Faults,
  pipelineId = "",
): UnroutedStage | undefined {
  const read = new SettingReader(faults);
  const kind = kinds[stage.stageType];
  if (kind === undefined) {
    faults.add(
      `${path}.stage_type`,
      "must be source, transform, sink or lookup (1 to 4)",
      stage.stageType,
    );
  }
  checkFit(stage, kind, path, faults);
  const delivery = deliveryOf(stage.serviceSelector, path, faults);
  checkPartitionRouting(stage, delivery === "pull", path, faults);
  const settings = {
    index,
    id: stage.id,
    selector: hostedSelection(pipelineId, stage, path, faults) ??
      addressSelection(pipelineId, stage, path, faults) ??
      selection(
        stage,
        delivery === "push",
        `${path}.service_selector`,
        read,
        faults,
      ),
    ...followsReplicas(stage) && { followsReplicas: true },
    ...stage.parallelism > 0 && { hasFixedLanes: true },
    ...givesBalance(stage) && { hasGivenBalance: true },
    parallelism: read.count(
      `${path}.parallelism`,
      stage.parallelism,
      routesByPartition(stage) ? groupPartitions : 1,
      parallelismMax,
    ),
    ...rateSetting(stage, kind, `${path}.rate`, faults),
    ...queueSettings(stage, path, read, faults),
    retry: retrySettings(stage.retry, `${path}.retry`, read, faults),
    ...errorSetting(stage, kind, `${path}.on_error`, read, faults),
    onUnavailable: read.choice(
      `${path}.on_unavailable`,
      stage.onUnavailable,
      unavailablePolicies,
    ),
  };
  const lookup = lookupSettings(stage.lookup, `${path}.lookup`, read, faults);
  switch (kind) {
    case undefined:
      return undefined;
    case "source":
      return { ...settings, kind };
    case "transform":
      return { ...settings, kind, ...configSettings(stage, settings.selector) };
    case "lookup": {
      const { selector } = settings, { hosted } = selector;
      if (hosted?.kind !== "connector") return { ...settings, kind, lookup };
      return {
        ...settings,
        kind,
        selector: { ...selector, hosted: { ...hosted, lookup } },
        lookup: { ...lookup, cache: undefined },
      };
    }
    case "sink":
      return { ...settings, kind, delivery };
    default:
      return kind satisfies never;
  }
}

/** Only a router knows the values of references. It gives them to the function, or adds them to each call. */
function configSettings(
  stage: Stage,
  selector: ServiceSelection,
): Pick<TransformStage, "config" | "selector"> {
  const config = configPieces(stage);
  if (!config) return { config: { ...stage.config }, selector };
  const { hosted } = selector;
  const place = hosted?.kind === "function"
    ? { hosted: { ...hosted, config } }
    : { config };
  return { config: {}, selector: { ...selector, ...place } };
}

function checkFit(
  stage: Stage,
  kind: CompiledStage["kind"] | undefined,
  path: string,
  faults: Faults,
): void {
  if (kind === undefined) return;
  if (stage.lookup !== undefined && kind !== "lookup") {
    faults.addDescription(
      `${path}.lookup`,
      `must not be set on a ${kind} stage`,
    );
  }
  if (stage.ownKeys !== undefined && kind !== "sink") {
    faults.addDescription(
      `${path}.own_keys`,
      `must not be set on a ${kind} stage`,
    );
  }
  checkReplacesBy(stage, kind, `${path}.replaces_by`, faults);
  checkAuto(stage, kind, `${path}.parallelism`, faults);
  const { routers = [] } = stage;
  if (routers.length > 0 && !stage.connector && !stage.function) {
    faults.addDescription(
      `${path}.routers`,
      "must not be set on a stage without a connector or a function",
    );
  } else if (routers.includes(0) || new Set(routers).size < routers.length) {
    faults.add(`${path}.routers`, "must be different node ids from 1", routers);
  }
  const takesConfig = kind === "transform" || stage.function !== undefined;
  if (Object.keys(stage.config).length > 0 && !takesConfig) {
    faults.add(
      `${path}.config`,
      `must be empty on a ${kind} stage: only transforms receive it`,
      stage.config,
    );
  }
  const labels = stage.serviceSelector?.labels ?? {};
  if (Object.hasOwn(labels, deliveryLabel) && kind !== "sink") {
    faults.addDescription(
      `${path}.service_selector.labels["${deliveryLabel}"]`,
      `must not be set on a ${kind} stage: only the records of a sink stage can be pulled`,
    );
  }
}

function rateSetting(
  { rate = 0 }: Stage,
  kind: CompiledStage["kind"] | undefined,
  path: string,
  faults: Faults,
): Pick<StageSettings, "rate"> {
  if (rate === 0) return {};
  if (kind === "source") {
    faults.addDescription(
      path,
      "must not be set on a source stage, which sends no calls. Set it on a later stage, and the source slows down with that stage",
    );
  } else if (!(rate >= ratePerSecondMin && rate <= ratePerSecondMax)) {
    const rule =
      `must be from ${ratePerSecondMin} to ${ratePerSecondMax} records a second, or 0 for no limit`;
    faults.add(path, rule, rate);
  }
  // The field has 32 bits, so 0.1 arrives as 0.10000000149.
  return { rate: Number(rate.toPrecision(7)) };
}

function errorSetting(
  { onError }: Stage,
  kind: CompiledStage["kind"] | undefined,
  path: string,
  read: SettingReader,
  faults: Faults,
): Pick<StageSettings, "onError"> {
  if (onError === undefined) return {};
  const policy = read.choice(path, onError, errorPolicies);
  if (kind === "source") {
    const rule =
      "must not be set on a source stage, which gets no records: set it on the stage that can fail";
    faults.add(path, rule, policy);
  }
  if (policy !== "test") return { onError: policy };
  const rule =
    "must be block or dead_letter: remove it, so that a failing record waits. " +
    'For a dead letter, let the code mark the record as bad, or set "dead_letter"';
  faults.addIfNew(path, rule, policy);
  return {};
}

function followsReplicas(
  { autoParallelism, address, parallelism }: Stage,
): boolean {
  return autoParallelism ?? (address !== undefined && parallelism === 0);
}

function givesBalance({ address, serviceSelector }: Stage): boolean {
  return ((address ?? serviceSelector)?.loadBalance ?? 0) > 0;
}

function checkAuto(
  stage: Stage,
  kind: CompiledStage["kind"],
  path: string,
  faults: Faults,
): void {
  if (!stage.autoParallelism) return;
  const isPulled = stage.serviceSelector?.labels[deliveryLabel] !== undefined;
  if (kind === "source" || isPulled || isHosted(stage)) {
    faults.add(
      path,
      "must be a number on a stage that calls no replicas of a service",
      "auto",
    );
  } else if (stage.parallelism > 0) {
    faults.add(
      path,
      "must not be set beside auto_parallelism",
      stage.parallelism,
    );
  }
}

/** The value of `replaces_by` for a target that only appends or reads. */
export const replacesNothing = "nothing";

function checkReplacesBy(
  { replacesBy: parts = [], dedupe }: Stage,
  kind: CompiledStage["kind"],
  path: string,
  faults: Faults,
): void {
  if (parts.length === 0) return;
  if (dedupe || kind !== "sink" && kind !== "transform") {
    const what = dedupe ? "dedupe" : kind;
    faults.addDescription(path, `must not be set on a ${what} stage`);
  } else if (parts.join() !== replacesNothing && !parts.every(fieldNamed)) {
    const rule =
      `must be ${replacesNothing}, or parts of a record, such as key or json.id`;
    faults.add(path, rule, parts);
  }
}

function deliveryOf(
  selector: ServiceSelector | undefined,
  path: string,
  faults: Faults,
): SinkStage["delivery"] {
  const labels = selector?.labels ?? {};
  if (!Object.hasOwn(labels, deliveryLabel)) return "push";
  if (labels[deliveryLabel] !== "pull") {
    faults.add(
      `${path}.service_selector.labels["${deliveryLabel}"]`,
      'must be "pull" or not set',
      labels[deliveryLabel],
    );
  }
  return "pull";
}

/**
 * The services that get the records of a stage. A service name must be set if `required` is true.
 */
function selection(
  { serviceSelector: selector, autoParallelism }: Stage,
  required: boolean,
  path: string,
  read: SettingReader,
  faults: Faults,
): ServiceSelection {
  const labels = new Map(Object.entries(selector?.labels ?? {}));
  if (labels.size > serviceLabelsMax) {
    faults.add(
      `${path}.labels`,
      `must have at most ${serviceLabelsMax} labels`,
      `${labels.size} labels`,
    );
  }
  return {
    serviceName: read.name(
      `${path}.service_name`,
      selector?.serviceName ?? "",
      required,
    ),
    groupId: read.name(`${path}.group_id`, selector?.groupId ?? "", false),
    labels,
    loadBalance: loadBalanceOf(selector, autoParallelism === true, path, read),
  };
}
