/**
 * The steps of connectors and functions when an operator applies, disables or deletes their
 * pipeline. They run on the router that got the command.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  ConnectorConfig,
  PipelineConfig,
  VerifyRequest,
  VerifyResponse,
} from "../../../proto/messages/router.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  type FieldViolation,
  messageOf,
  quote,
} from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type {
  Recopy,
  SourceTables,
  StageName,
} from "../../connector/contract.ts";
import { bufferUpdateFaults } from "../../connector/host/buffer_checks.ts";
import {
  resolvedOptions,
  specOf,
} from "../../connector/host/connector_options.ts";
import {
  connectorWarnings,
  createdBy,
  runnableConfig,
} from "../../connector/host/hosted_config.ts";
import { keyWarnings } from "../../connector/host/key_collisions.ts";
import { hasPortOf } from "../../connector/host/listen_port.ts";
import { mirrorSource } from "../../connector/host/mirror_paths.ts";
import type { DriverCalls } from "../../connector/host/worker_calls.ts";
import { HostedFunction } from "../../function/hosted_function.ts";
import {
  hostedConfigs,
  hostedCount,
  hostedName,
} from "../../metadata/state/pipeline_outline.ts";
import type { PipelinesView } from "../../metadata/state/pipelines.ts";
import { recopyWayOut } from "../../mirror/options.ts";
import { runnablePipeline } from "../../records/flow/pipelines/runnable_pipeline.ts";
import { connectorOf } from "../../records/pipeline/hosted_settings.ts";
import type { FunctionSettings } from "../../records/pipeline/types.ts";
import {
  applyStepMs,
  connectorStepMs,
  keptWaitMs,
  verifyRunsMax,
} from "../limits.ts";
import { HostedConnector } from "./hosted_connector.ts";
import { acceptGaps, type MirrorCopies, recopy } from "./mirror_copies.ts";
import type { OpenGaps } from "./open_gaps.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";

type HostedStage = ConnectorStage | StageName & FunctionSettings;

export interface Findings {
  /** Reasons to refuse the pipeline. */
  readonly faults: readonly FieldViolation[];
  readonly warnings: readonly string[];
}

/** These errors last until someone changes the pipeline, the router's flags or the server. */
const refusals: ReadonlySet<Code> = new Set([
  Code.FailedPrecondition,
  Code.InvalidArgument,
  Code.NotFound,
  Code.PermissionDenied,
  Code.Unauthenticated,
]);

export class HostedLifecycle {
  readonly gaps: ConnectorHost["gaps"];
  readonly #host: ConnectorHost;
  #verifyRuns = 0;

  constructor(host: ConnectorHost) {
    this.gaps = host.gaps;
    this.#host = host;
  }

  /** Checks a valid pipeline against its servers. `before` is the version that it replaces. */
  async check(
    config: PipelineConfig,
    before?: PipelineConfig,
  ): Promise<Findings> {
    const found = await Promise.all(
      stagesOf(config).map((stage) => this.#check(config, stage, before)),
    );
    const stranding = before
      ? await bufferUpdateFaults(before, config, () => this.holds(before))
      : [];
    const kept = createdBy(config);
    const left = before
      ? createdBy(before).filter((each) => !kept.includes(each))
      : [];
    return {
      faults: [...found.flatMap(({ faults }) => faults), ...stranding],
      warnings: [
        ...connectorWarnings(config),
        ...found.flatMap(({ warnings }) => warnings),
        ...left.map((each) =>
          `The pipeline no longer uses ${each}: remove it from its server`
        ),
      ],
    };
  }

  /** Lets each source whose options change prepare its server. A failure is left to the running source. */
  async update(config: PipelineConfig, before: PipelineConfig): Promise<void> {
    await this.#reportAdded(config, before);
    const earlier = sourcesThatCreate(before);
    await Promise.all(
      sourcesThatCreate(config).map(async (stage) => {
        const { options = stage.options } = earlier.find(({ stageId, name }) =>
          stageId === stage.stageId && name === stage.name
        ) ?? {};
        if (options === stage.options) {
          return;
        }
        await this.#step(stage, "update", options, applyStepMs).catch(() => {});
      }),
    );
  }

  /** Waits until the servers keep new data for the sources of a stored pipeline, or warns. */
  async kept(config: PipelineConfig): Promise<readonly string[]> {
    if (this.#host.local) return [];
    const waitMs = config.enabled ? keptWaitMs : 0;
    const found = await Promise.all(
      sourcesThatCreate(config).map(async (stage) => {
        const warning = await this.#step(stage, "kept", waitMs, applyStepMs)
          .catch((error) => `Changes may not be kept yet. ${messageOf(error)}`);
        return warning ? [`Stage ${quote(stage.stageId)}: ${warning}`] : [];
      }),
    );
    return found.flat();
  }

  recopy(
    config: PipelineConfig,
    wanted: Recopy,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    return recopy(this.#copies(config), wanted, signal);
  }

  acceptGaps(
    config: PipelineConfig,
    stageId: string,
    signal: AbortSignal,
  ): Promise<readonly OpenGaps[]> {
    return acceptGaps(this.#copies(config), stageId, signal);
  }

  /** Compares the mirrors of a pipeline with their sources, until `signal` aborts. */
  async *verify(
    config: PipelineConfig,
    request: VerifyRequest,
    signal: AbortSignal,
  ): AsyncGenerator<MessageInit<VerifyResponse>> {
    try {
      if (++this.#verifyRuns > verifyRunsMax) {
        throw new ConveyorError(
          Code.ResourceExhausted,
          `Cannot verify now: the router runs ${verifyRunsMax} comparisons already`,
        );
      }
      const { verifyPipeline } = await import("./verify_pipeline.ts");
      yield* verifyPipeline(config, request, this.#host, signal);
    } finally {
      this.#verifyRuns--;
    }
  }

  /** Describes the records that a deletion would destroy. */
  holds(config: PipelineConfig): Promise<readonly string[]> {
    return this.#eachCreator(
      config,
      (stage, created) =>
        this.#step(stage, "holds").catch((error) =>
          `${created} may hold records (${messageOf(error)})`
        ),
    );
  }

  /** Removes what the connectors created. Returns a warning for each thing that stays. */
  remove(config: PipelineConfig): Promise<readonly string[]> {
    return this.#eachCreator(
      config,
      (stage, created) =>
        this.#step(stage, "remove").catch((error) => {
          const reason = messageOf(error);
          log.warn("Cannot remove what a deleted pipeline created", {
            pipeline: config.id,
            created,
            reason,
          });
          return `Cannot remove ${created}, so remove it by hand: ${reason}`;
        }),
    );
  }

  #copies(config: PipelineConfig): MirrorCopies {
    const sources = mirrorSources(config).map((stage) =>
      [
        stage.stageId,
        (wanted: Recopy) => this.#step(stage, "recopy", wanted),
      ] as const
    );
    return { config, gaps: this.gaps, sources: new Map(sources) };
  }

  /** A mirror that comes back has its old tables, so nothing else shows what it has missed. */
  async #reportAdded(
    config: PipelineConfig,
    before: PipelineConfig,
  ): Promise<void> {
    const feeding = mirrorSources(before).map(({ stageId }) => stageId);
    for (const stage of feeding.length > 0 ? stagesOf(config) : []) {
      if (
        stage.kind !== "connector" || mirrorSource(before, stage.stageId) ||
        !feeding.includes(mirrorSource(config, stage.stageId)!) ||
        !(await this.#tablesFor(config, stage))?.hasRun
      ) continue;
      await this.gaps.keep(stage, 0, {
        id: crypto.randomUUID(),
        what:
          "The mirror was added to a running source, and lacks its earlier changes",
        wayOut: recopyWayOut(config.id),
        onGap: "continue",
      });
    }
  }

  async #eachCreator(
    config: PipelineConfig,
    step: (
      stage: ConnectorStage,
      created: string,
    ) => Promise<string | undefined>,
  ): Promise<readonly string[]> {
    const found = await Promise.all(
      creatorsOf(config).map((each) => step(...each)),
    );
    return [...new Set(found.filter((each) => each !== undefined))];
  }

  async #check(
    config: PipelineConfig,
    stage: HostedStage,
    before: PipelineConfig | undefined,
  ): Promise<Findings> {
    const about = (text: string): string =>
      `Stage ${quote(stage.stageId)}: ${text}`;
    try {
      const warnings = stage.kind === "function"
        ? await checkFunction(stage, this.#host)
        : await this.#step(
          stage,
          "check",
          {
            source: await this.#tablesFor(config, stage),
            sinks: sinksAfter(config, stage),
            holdsPort: !!before?.enabled && hasPortOf(stage, stagesOf(before)),
          },
        );
      return { faults: [], warnings: warnings.map(about) };
    } catch (thrown) {
      const { code, message } = asConveyorError(thrown);
      if (!refusals.has(code)) {
        return { faults: [], warnings: [about(`not checked. ${message}`)] };
      }
      const at = config.stages.findIndex(({ id }) => id === stage.stageId);
      const kind = config.stages[at]?.function ? "function" : stage.kind;
      // Only the buffer adds stages.
      const field = at < 0 ? "buffer" : `stages[${at}].${kind}`;
      return {
        faults: [{ field, description: `cannot work: ${message}` }],
        warnings: [],
      };
    }
  }

  /** The tables of a mirror's source. The check of that source reports why it does not answer. */
  async #tablesFor(
    config: PipelineConfig,
    { stageId }: ConnectorStage,
  ): Promise<SourceTables | undefined> {
    const sourceId = mirrorSource(config, stageId);
    const source = stagesOf(config).find((each) => each.stageId === sourceId);
    if (source?.kind !== "connector") return undefined;
    return await this.#step(source, "tables").catch(() => undefined);
  }

  async #step<Name extends keyof DriverCalls>(
    stage: ConnectorStage,
    name: Name,
    request?: Parameters<DriverCalls[Name]>[0],
    timeoutMs = connectorStepMs,
  ): Promise<Awaited<ReturnType<DriverCalls[Name]>>> {
    const connector = new HostedConnector(stage, this.#host);
    try {
      return await connector.call(name, request, { timeoutMs });
    } finally {
      await connector.close();
    }
  }
}

/** A replication slot that nobody reads fills the disk of its server. */
export function warnOfDisabled(config: PipelineConfig): void {
  for (const created of createdBy(config)) {
    log.warn("Disabled pipeline takes room on a server: enable or delete it", {
      pipeline: config.id,
      created,
    });
  }
}

/** A pipeline of an earlier release is not applied again, so its warnings go into the log. */
export function warnOfCollisions(
  config: PipelineConfig,
  pipelines: PipelinesView,
): void {
  for (const reason of keyWarnings(config, hostedConfigs(pipelines.list()))) {
    log.warn("Idempotency keys can collide", { pipeline: config.id, reason });
  }
}

async function checkFunction(
  stage: StageName & FunctionSettings,
  host: ConnectorHost,
): Promise<readonly string[]> {
  const hosted = new HostedFunction(
    hostedName(stage.pipelineId, stage.stageId),
    stage,
    host,
  );
  await hosted.check().finally(() => hosted.close());
  return [];
}

/** The stages of the same connector behind an edge without a condition. Routing rules can end a loop too. */
function sinksAfter(
  { stages, edges }: PipelineConfig,
  { stageId, name }: ConnectorStage,
): readonly ConnectorConfig[] {
  if (stages.find(({ id }) => id === stageId)?.routingRules.length) return [];
  return edges.flatMap(({ fromStage, toStage, condition }) => {
    if (fromStage !== stageId || condition) return [];
    const stage = stages.find(({ id }) => id === toStage);
    const connector = stage && connectorOf(stage);
    return connector?.name === name && connector.role === "sink"
      ? [stage!.connector!]
      : [];
  });
}

function stagesOf(config: PipelineConfig): readonly HostedStage[] {
  const { id: pipelineId } = config;
  if (hostedCount(config) === 0) return [];
  const { stages = [] } =
    runnablePipeline(pipelineId, () => runnableConfig(config)) ?? {};
  return stages.flatMap(({ id: stageId, selector: { hosted } }) =>
    hosted && hosted.kind !== "dedupe"
      ? [{ ...hosted, pipelineId, stageId }]
      : []
  );
}

/** The stages that create something on a server, each with the name of that thing. */
function creatorsOf(
  config: PipelineConfig,
): readonly (readonly [ConnectorStage, string])[] {
  return stagesOf(config).flatMap((stage) => {
    if (stage.kind === "function") return [];
    const created = specOf(stage)?.creates?.(resolvedOptions(stage), stage);
    return created === undefined ? [] : [[stage, created] as const];
  });
}

function sourcesThatCreate(config: PipelineConfig): readonly ConnectorStage[] {
  return creatorsOf(config).map(([stage]) => stage).filter(({ role }) =>
    role === "source"
  );
}

function mirrorSources(config: PipelineConfig): readonly ConnectorStage[] {
  return sourcesThatCreate(config).filter((stage) =>
    specOf(stage)?.feedsMirror?.(resolvedOptions(stage))
  );
}
