/** Makes the parts of a stage that depend on its kind. */
import { writerSuffix } from "../../topology/buffer_stages.ts";
import { cachedIn, type IsCached, LookupCache } from "../calls/lookup_cache.ts";
import { LookupCall } from "../calls/lookup_call.ts";
import { RelayCall } from "../calls/relay_call.ts";
import { firstMarked } from "../calls/write_mark.ts";
import { SinkCall } from "../calls/sink_call.ts";
import type { PlanCall } from "../calls/stage_call.ts";
import { TransformCall } from "../calls/transform_call.ts";
import { hashOfNames } from "../lineage.ts";
import type { ServedKind } from "../ports.ts";
import { DedupeRun } from "./dedupe_run.ts";
import type { Callee } from "./batch_run.ts";
import { Dispatcher } from "./dispatcher.ts";
import type { LaneStage } from "./lane_stage.ts";
import { StageService } from "./stage_service.ts";
import { withSpans } from "./traced_call.ts";
import { ServiceConfig } from "./service_config.ts";

export interface Workers {
  readonly service?: StageService;
  readonly dispatcher?: Dispatcher;
  readonly dedupe?: DedupeRun;
  readonly isCached?: IsCached | undefined;
}

export function workersOf(stage: LaneStage): Workers {
  const { settings, run: { context, pipeline } } = stage;
  const { views, tracker } = context;
  /** Identifies the stage in lineages. */
  const hash = hashOfNames(pipeline.id, settings.id);
  switch (settings.kind) {
    case "source":
      return {};
    case "transform":
      if (settings.selector.hosted?.kind === "dedupe") {
        return { dedupe: new DedupeRun(stage, settings.selector.hosted) };
      }
      return serve(stage, "transform", (batch, positions, instance) => {
        const { config } = stage.settings.selector;
        return new TransformCall(
          settings,
          hash,
          views,
          batch,
          positions,
          config ? ServiceConfig.of(config).hiding(instance) : instance,
          stage.run.context.ports.isClosure?.(settings.selector.serviceName),
        );
      });
    case "lookup": {
      const { cache: bounds, keyFields } = settings.lookup;
      const cache = bounds &&
        new LookupCache(bounds.entriesMax, bounds.ttlMs);
      const workers = serve(
        stage,
        "lookup",
        (batch, positions, { hide }) =>
          new LookupCall(settings, hash, views, cache, batch, positions, hide),
      );
      return { ...workers, isCached: cache && cachedIn(cache, keyFields) };
    }
    case "sink":
      return serve(stage, "sink", (batch, positions, instance) => {
        const marked = settings.id.endsWith(writerSuffix)
          ? firstMarked(context, batch, batch.slotsOf(positions))
          : undefined;
        return new SinkCall(
          stage.settings as typeof settings,
          hash,
          views,
          tracker,
          batch,
          marked ? positions.subarray(0, marked.count) : positions,
          instance,
          marked?.mark,
        );
      });
    case "relay": {
      const named = { pipelineId: pipeline.id, stageId: settings.id };
      return serve(
        stage,
        "relay",
        (...call) => new RelayCall(named, views, tracker, ...call),
      );
    }
    default:
      return settings satisfies never;
  }
}

function serve<Kind extends ServedKind>(
  stage: LaneStage,
  kind: Kind,
  planCall: PlanCall<Kind>,
): Required<Pick<Workers, "service" | "dispatcher">> {
  const service = new StageService(stage, kind);
  // The service chooses only instances of its kind.
  const callee = { service, planCall: withSpans(stage, planCall) } as Callee;
  return { service, dispatcher: new Dispatcher(stage, callee) };
}
