/** Reads the history of pipelines, and brings an earlier version back. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import type {
  GetVersionResponse,
  HistoryLine,
  PreviewEditRequest,
  WantedGrants,
} from "../proto/messages/history.ts";
import { adminService, historyService } from "../proto/services.ts";
import type { ChangePipelineOptions } from "./pipeline_init.ts";
import { Client } from "./client.ts";
import { RouterChannel } from "./router_channel.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { CallOptions } from "../lib/core/net/transport.ts";

const { methods } = historyService;
const admin = adminService.methods;

export class HistoryClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "onWarning",
    "replaces",
  ];

  /** Connects to the first router that answers. */
  static async connect(
    routers: string | readonly string[],
    options?: ConnectOptions,
  ): Promise<HistoryClient> {
    return new HistoryClient(await RouterChannel.connect(routers, options));
  }

  /** The kept changes of a pipeline, newest first. */
  async changes(pipelineId: string): Promise<readonly HistoryLine[]> {
    return (await this.call(methods.listChanges, { pipelineId })).changes;
  }

  /** One version of a pipeline. 0 is the version before the latest update or deletion. */
  version(pipelineId: string, version: bigint): Promise<GetVersionResponse> {
    return this.call(methods.getVersion, { pipelineId, version });
  }

  /** What applying or deleting a pipeline would do to data. */
  async effects(
    change: MessageInit<PreviewEditRequest>,
    options?: CallOptions,
  ): Promise<readonly string[]> {
    return (await this.call(methods.previewEdit, change, options)).effects;
  }

  /** The flags that give the router these grants beside its own. Undefined if the caller may not know them. */
  async grantFlags(
    grants: MessageInit<WantedGrants>,
    options?: CallOptions,
  ): Promise<string | undefined> {
    return (await this.call(methods.previewEdit, { grants }, options))
      .grantFlags;
  }

  /**
   * Applies an earlier version with all checks of an update, and resolves with its new number. The
   * request has the whole version, so a repeat after a lost answer cannot go back twice.
   */
  async restore(
    pipelineId: string,
    { version: restoredVersion, config }: GetVersionResponse,
    { onWarning, ...options }: ChangePipelineOptions = {},
  ): Promise<bigint> {
    const { found } = await this.call(
      admin.getPipeline,
      { pipelineId },
      options,
    );
    const request = { config, restoredVersion };
    const answer = found
      ? await this.call(
        admin.updatePipeline,
        { pipelineId, ...request },
        options,
      )
      : {
        ...await this.call(admin.createPipeline, request, options),
        version: 1n,
      };
    if (!answer.success) {
      throw new ConveyorError(Code.FailedPrecondition, answer.error);
    }
    for (const warning of answer.warnings) onWarning?.(warning);
    return answer.version;
  }
}
