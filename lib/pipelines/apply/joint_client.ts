/** Changes the readers of a source together, through a connection. */
import { Client } from "../../../clients/client.ts";
import type {
  ChangePipelineOptions,
  DisablePipelineOptions,
} from "../../../clients/pipeline_init.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import { ServiceType } from "../../../proto/messages/common.ts";
import type { RegisteredService } from "../../../proto/messages/registry.ts";
import type {
  DisablePipelineResponse,
  PipelineConfig,
} from "../../../proto/messages/router.ts";
import type { Method } from "../../../proto/service.ts";
import {
  adminService,
  jointService,
  registryService,
} from "../../../proto/services.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../base/errors.ts";
import { timeoutMsMax } from "../../base/limits.ts";
import { booleanOption, requiredString } from "../../base/options.ts";
import { sourceIdLabel } from "../../core/cluster/state/pull_assignments.ts";
import { callTimeoutMs } from "../../core/net/limits.ts";
import { jointGroups } from "../plan/edits/joint_groups.ts";
import type { FindSources } from "../plan/shared_sources.ts";
import type { CallOptions } from "../../core/net/transport.ts";
import type { KnownCluster } from "./joint_calls.ts";
import { changeJointly, type JointPort } from "./joint_port.ts";
import { callNames } from "../../core/net/channel_options.ts";
import { throwReadable } from "../../../clients/readable_answers.ts";

export class JointClient extends Client {
  /** An error gets its related names into its message. */
  protected override call<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options?: CallOptions,
  ): Promise<O> {
    return super.call(method, request, options).catch(throwReadable);
  }

  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "onWarning",
    "replaces",
  ];

  /** Each applied pipeline gets the whole timeout, as it would alone. */
  port({ onWarning, ...options }: ChangePipelineOptions): JointPort {
    const { timeoutMs: eachMs = callTimeoutMs } = options;
    return {
      warn: (warning) => onWarning?.(warning),
      change: (request) => {
        const allMs = eachMs * (request.apply?.length || 1);
        return this.call(jointService.methods.changePipelines, request, {
          ...options,
          timeoutMs: Math.min(allMs, timeoutMsMax),
        });
      },
    };
  }

  /** Asks for the registered sources, and for the pipelines unless the caller has them. */
  async cluster(
    options: ChangePipelineOptions,
    known?: readonly PipelineConfig[],
  ): Promise<KnownCluster> {
    // The timeout of a change is long. With it, a read would not move on from a silent router.
    const { timeoutMs: _, onWarning: __, ...reading } = options;
    const { pipelines } = known ? { pipelines: known } : await this.call(
      adminService.methods.listPipelines,
      { includeDisabled: true },
      reading,
    );
    const { services } = await this.call(
      registryService.methods.listServices,
      { typeFilter: ServiceType.Source, includeUnhealthy: true },
      reading,
    );
    const byId = new Map(pipelines.map((config) => [config.id, config]));
    return { stored: (id) => byId.get(id), find: sourcesAmong(services) };
  }

  /** An unknown id changes nothing, because it can be a misspelled reader. */
  async enableAll(
    ids: readonly string[],
    options: ChangePipelineOptions,
  ): Promise<void> {
    await changeJointly(this.port(options), { enable: distinct(ids) });
  }

  /** Checks the ids. With `force`, the pipelines that share a source stop in one step. */
  async prepareDeletion(
    ids: readonly string[],
    force: boolean,
    options: ChangePipelineOptions,
  ): Promise<void> {
    if (distinct(ids).length < 2) return;
    const { stored, find } = await this.cluster(options);
    const changes = ids.map((id) => {
      const before = stored(id);
      if (before === undefined) throw unknownPipeline(id);
      return { before, after: { ...before, enabled: false } };
    });
    if (!force || jointGroups(changes, find).length === 0) return;
    await changeJointly(this.port(options), { retire: ids });
  }

  /** Resolves with the records that each pipeline still has in flight. */
  async disableAll(
    ids: readonly string[],
    drain: boolean,
    { leave: given, ...options }: DisablePipelineOptions,
  ): Promise<readonly DisablePipelineResponse[]> {
    const leave = booleanOption("leave", given, false);
    const request = { disable: distinct(ids), drain, leave };
    const results = ids.length === 1
      ? [await this.#disable(ids[0]!, { drain, leave }, options)]
      : (await changeJointly(this.port(options), request)).disabled;
    const refused = results.find(({ success }) => !success);
    if (refused === undefined) return results;
    throw new ConveyorError(Code.FailedPrecondition, refused.error);
  }

  async #disable(
    pipelineId: string,
    { drain, leave }: { readonly drain: boolean; readonly leave: boolean },
    { onWarning, ...options }: ChangePipelineOptions,
  ): Promise<DisablePipelineResponse> {
    const result = await this.call(
      adminService.methods.disablePipeline,
      { pipelineId: requiredString("pipelineId", pipelineId), drain, leave },
      // A drain waits for one router, so the call is not sent to another.
      drain ? { timeoutMs: callTimeoutMs, ...options } : options,
    );
    for (const warning of result.warnings ?? []) onWarning?.(warning);
    return result;
  }
}

function distinct(ids: readonly string[]): readonly string[] {
  if (Array.isArray(ids) && new Set(ids).size === ids.length) return ids;
  throw invalidArgument("ids", "must list each pipeline once", ids);
}

function unknownPipeline(id: string): ConveyorError {
  return new ConveyorError(
    Code.NotFound,
    `There is no pipeline ${quote(id)}, so no pipeline was changed`,
  );
}

/** The list does not say which groups a service has joined, so it counts as a member of each. */
function sourcesAmong(services: readonly RegisteredService[]): FindSources {
  const all = services.map(({ identity, metadata }) => ({
    name: identity?.name ?? "",
    id: identity?.serviceId ?? "",
    labels: metadata?.labels ?? {},
  }));
  return ({ service, labels }) =>
    all.filter(({ name, id }) => ["", name, id].includes(service))
      .filter((source) =>
        Object.keys(labels).every((key) => source.labels[key] === labels[key])
      )
      .map((source) => source.labels[sourceIdLabel] || source.id);
}
