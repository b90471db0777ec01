/** Asks a replica for its health by grpc.health.v1. A service without that protocol is healthy if it can be reached. */
import { HealthCheckResponseServingStatus as Status } from "../../../../proto/messages/health.ts";
import { rawMethod } from "../../../../proto/service.ts";
import { healthService } from "../../../../proto/services.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  quote,
  UnansweredError,
} from "../../../base/errors.ts";
import type { ChannelPool } from "../../../core/net/channel_pool.ts";
import type { Verdict } from "./replica_health.ts";

/** Time for the answer to a health check. A replica that is slower keeps its last state. */
const healthTimeoutMs = 2_000;

const { check } = healthService.methods;
const checkBytes = rawMethod(check);

/** `service` is the full name of the gRPC service. A server can report it, or only its own status, or both. */
export async function healthAt(
  pool: ChannelPool,
  url: string,
  service: string,
  signal: AbortSignal,
): Promise<Verdict | "busy"> {
  const limits = { timeoutMs: healthTimeoutMs, signal };
  const said: Status[] = [];
  try {
    for (const name of ["", service]) {
      const request = check.request.encode({ service: name });
      const answer = await pool.call(url, checkBytes, request, limits).catch(
        (error) => {
          if (!hasCode(error, Code.NotFound)) throw error;
        },
      );
      if (answer === undefined) continue;
      const { status } = check.response.decode(answer);
      if (status !== Status.ServiceUnknown) said.push(status);
      if (status === Status.NotServing) {
        return new ConveyorError(
          Code.Unavailable,
          `The health check of ${quote(url)} says NOT_SERVING`,
        );
      }
    }
  } catch (error) {
    if (error instanceof UnansweredError && error.reason === "unsent") {
      return error;
    }
    if (hasCode(error, Code.DeadlineExceeded, Code.ResourceExhausted)) {
      return "busy";
    }
    return hasCode(error, Code.Unimplemented) ? "healthy" : "doubtful";
  }
  return said.length > 0 && said.every((each) => each === Status.Serving)
    ? "healthy"
    : "doubtful";
}
