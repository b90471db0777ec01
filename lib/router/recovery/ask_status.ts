/** Asks a router that may be gone, or may belong to another cluster. */
import type { StatusResponse } from "../../../proto/messages/cluster.ts";
import { clusterService } from "../../../proto/services.ts";
import type { ConnectOptions } from "../../core/net/channel_options.ts";
import { openChannel } from "../../core/net/late_channel.ts";
import { optionsFor } from "../../core/net/options_for.ts";
import { memberAnswerMs } from "./limits.ts";

/** Undefined if no node answers at `url`. */
export async function askStatus(
  url: string,
  dial: ConnectOptions,
  signal: AbortSignal,
): Promise<StatusResponse | undefined> {
  const options = {
    signal,
    timeoutMs: memberAnswerMs,
    retry: { maxAttempts: 1 },
  };
  try {
    const channel = await openChannel(url, optionsFor(url, dial));
    const { message } = await channel.unary(
      clusterService.methods.status,
      {},
      options,
    )
      .finally(() => channel.close());
    return message;
  } catch {
    return undefined;
  }
}
