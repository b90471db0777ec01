/** Reads a live sample of the records that pass a stage. */
import type { ConnectOptions } from "../lib/net/channel_options.ts";
import { onlyItem } from "../lib/net/only_item.ts";
import { reopened } from "../lib/net/reopening.ts";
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

  /**
   * Yields the samples of all routers until the loop is left. A process that cannot apply `where` gets one
   * message with an error, and its records are left out.
   */
  async *tail(request: MessageInit<TailRequest>): AsyncIterable<TailResponse> {
    const unfiltered = new Set<string>();
    const all = reopened(() =>
      this.transport.stream(methods.tail, onlyItem(request))
    );
    for await (const news of all) {
      const origin = `${news.nodeId} ${news.sidecarId}`;
      if (!request.where || news.isFiltered || news.error) yield news;
      else if (!unfiltered.has(origin)) {
        unfiltered.add(origin);
        const error =
          'it cannot apply "where" until it and the called router are upgraded';
        yield { ...news, records: [], skipped: 0n, error };
      }
    }
  }
}
