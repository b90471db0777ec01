/** Reads a live sample of the records that pass a stage. */
import type { ConnectOptions } from "../lib/core/net/channel_options.ts";
import { onlyItem } from "../lib/core/net/only_item.ts";
import { reopened } from "../lib/core/net/reopening.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { TailRequest, TailResponse } from "../proto/messages/tail.ts";
import { recordTailService } from "../proto/services.ts";
import { Client } from "./client.ts";
import { RouterChannel } from "./router_channel.ts";

const { methods } = recordTailService;

export class TailClient extends Client {
  /** Connects to the first router that answers. */
  static async connect(
    routers: string | readonly string[],
    options?: ConnectOptions,
  ): Promise<TailClient> {
    return new TailClient(await RouterChannel.connect(routers, options));
  }

  /** Yields the samples of all routers until the loop is left. */
  tail(request: MessageInit<TailRequest>): AsyncIterable<TailResponse> {
    return reopened(() =>
      this.transport.stream(methods.tail, onlyItem(request))
    );
  }
}
