/** Reserves the calls of stages with a `rate` through a router. */
import { placementService } from "../../proto/services.ts";
import type { Transport } from "../core/net/transport.ts";
import { rateAccountsMax } from "../core/limits.ts";
import type { RatesPort } from "../core/rate/rate_quota.ts";
import { clusterAskTimeoutMs } from "./limits.ts";

/** This sidecar and a router. */
const sharersMin = 2;

export function clusterRates(cluster: Pick<Transport, "unary">): RatesPort {
  /** By pipeline id, as the latest answer has said. */
  const sharers = new Map<string, number>();
  return {
    sharers: (pipelineId) => Math.max(sharersMin, sharers.get(pipelineId) ?? 0),
    reserve: async (request) => {
      const { message } = await cluster.unary(
        placementService.methods.reserveRate,
        request,
        { timeoutMs: clusterAskTimeoutMs, retry: { maxAttempts: 1 } },
      );
      if (sharers.size >= rateAccountsMax) sharers.clear();
      sharers.set(request.pipelineId, message.sharers);
      return message;
    },
  };
}
