/**
 * Calls a service of a pod through its sidecar. The outcome at the service travels inside the sidecar's answer. So a
 * status of the call itself always comes from the sidecar, and is never mistaken for a verdict on the records.
 */
import type { PassedError } from "../../../proto/messages/sidecar.ts";
import { rawMethod } from "../../../proto/service.ts";
import { podService } from "../../../proto/services.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
  type NoAnswer,
  reasonIn,
  UnansweredError,
} from "../../base/errors.ts";
import type { ListedPod } from "../../core/cluster/state/listings.ts";
import { noAnswerOfHop } from "../../core/net/hop_failure.ts";
import { releaseBytes } from "../../core/net/runtime/release_bytes.ts";
import type { CallBytes } from "../../core/flow/calls/stage_ports.ts";
import type { ReplicaConnection } from "../../core/replicas/replica.ts";
import { relatedNames } from "../../base/related.ts";

const passCall = podService.methods.passCall;
const passBytes = rawMethod(passCall);

/** The incarnation follows the connection between the sidecar and the service. */
export function throughSidecar(
  callSidecar: CallBytes,
  serviceName: string,
  { sidecarId, localEndpoint }: ListedPod,
): ReplicaConnection {
  let lastConnection = "";
  let incarnation = 0;
  return {
    incarnation: () => incarnation,
    call: async ({ path }, request, limits) => {
      const wrapped = passCall.request.encode({
        sidecarId,
        serviceName,
        localEndpoint,
        path,
        request,
      });
      const bytes = await callSidecar(passBytes, wrapped, limits).catch(
        (error) => Promise.reject(notPassed(sidecarId, asConveyorError(error))),
      );
      releaseBytes(wrapped);
      const { answer, error, connection } = passCall.response.decode(bytes);
      if (lastConnection !== "" && connection !== lastConnection) incarnation++;
      lastConnection = connection;
      if (error) throw errorOf(sidecarId, error);
      return answer;
    },
  };
}

/** The sidecar sends the error of its own call in this form. */
export function passedError(error: ConveyorError): PassedError {
  const { code, message, retryDelayMs } = error;
  const trailers = Object.entries(error.metadata).flatMap(([name, [value]]) =>
    typeof value === "string" ? [[name, value] as const] : []
  );
  return {
    code,
    message,
    reason: reasonIn(error),
    noAnswer: error instanceof UnansweredError ? error.reason : "",
    resetCode: error instanceof UnansweredError ? error.resetCode : undefined,
    retryDelayMs,
    trailers: Object.fromEntries(trailers),
  };
}

function errorOf(sidecarId: string, error: PassedError): ConveyorError {
  const { code, message, reason, noAnswer, retryDelayMs, trailers } = error;
  const metadata = Object.fromEntries(
    Object.entries(trailers).map(([name, value]) => [name, [value]]),
  );
  if (noAnswer) {
    const text = `In the pod of the service: ${reason}`;
    const { resetCode } = error;
    return new UnansweredError(noAnswer as NoAnswer, code, text, {
      resetCode,
      metadata,
      related: [relatedNames("sidecar", [sidecarId])],
    });
  }
  return new ConveyorError(code, message, {
    retryDelayMs,
    problem: { text: reason },
    metadata,
  });
}

function notPassed(sidecarId: string, error: ConveyorError): ConveyorError {
  const text = `Cannot pass the call through the sidecar: ${reasonIn(error)}`;
  const related = [relatedNames("sidecar", [sidecarId])];
  return hasCode(error, Code.DeadlineExceeded, Code.Canceled, Code.OutOfRange)
    ? error
    : new UnansweredError(noAnswerOfHop(error), Code.Unavailable, text, {
      related,
    });
}
