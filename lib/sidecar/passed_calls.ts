/**
 * PodServices: passes the calls of routers and other sidecars to the services of this pod. It passes only the methods
 * that stages call, only to the services that the pod has, and none of the caller's metadata.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type {
  PassCallRequest,
  PassCallResponse,
} from "../../proto/messages/sidecar.ts";
import { rawMethod } from "../../proto/service.ts";
import {
  lookupService,
  sinkService,
  transformService,
} from "../../proto/services.ts";
import { systemClock } from "../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../base/errors.ts";
import { pause } from "../base/pause.ts";
import type { CallContext } from "../core/net/rpc/handler.ts";
import type { BytesMethod } from "../core/flow/calls/stage_ports.ts";
import { attemptTimeoutMsMax } from "../core/limits.ts";
import { passedError } from "../router/replicas/passed_call.ts";
import type { ReplicaChannels } from "../router/replicas/replica_directory.ts";
import { isCalled } from "./known_service.ts";
import type { LocalServices } from "./local_services.ts";

/** Time between two looks of a stopping sidecar at the calls that it has passed. */
const passedCallsLookMs = 20;

const methods: ReadonlyMap<string, BytesMethod> = new Map([
  transformService.methods.processBatch,
  transformService.methods.getCapabilities,
  lookupService.methods.lookup,
  lookupService.methods.batchLookup,
  lookupService.methods.getCapabilities,
  sinkService.methods.writeBatch,
  sinkService.methods.getCapacity,
].map((method) => [method.path, rawMethod<"unary">(method)]));

export class PassedCalls {
  readonly #sidecarId: string;
  readonly #services: Pick<LocalServices, "list">;
  readonly #channels: ReplicaChannels;
  /** Tells the connections of this process from those before a restart. */
  readonly #run = crypto.randomUUID();
  #open = 0;
  #isDraining = false;

  constructor(
    sidecarId: string,
    services: Pick<LocalServices, "list">,
    channels: ReplicaChannels,
  ) {
    this.#sidecarId = sidecarId;
    this.#services = services;
    this.#channels = channels;
  }

  async passCall(
    call: PassCallRequest,
    { signal, timeLeftMs = Infinity }: CallContext,
  ): Promise<MessageInit<PassCallResponse>> {
    const method = this.#admit(call);
    const { serviceName, localEndpoint: url, request } = call;
    const called = this.#channels.nameInPod?.(serviceName, url);
    const timeoutMs = Math.min(Math.floor(timeLeftMs) + 1, attemptTimeoutMsMax);
    const before = this.#channels.incarnation(url);
    this.#open++;
    const outcome = await this.#channels
      .call(url, method, request, { signal, timeoutMs }, called)
      .then(
        (answer) => ({ answer }),
        (error) => ({ error: passedError(asConveyorError(error)) }),
      );
    this.#open--;
    // A sidecar that stops has cut the call, and the service may still work on it.
    signal.throwIfAborted();
    const after = this.#channels.incarnation(url);
    return { ...outcome, connection: `${this.#run} ${before} ${after}` };
  }

  /** Takes no more records. Resolves when the open calls are answered, or after `timeoutMs`. */
  async drain(timeoutMs: number): Promise<void> {
    this.#isDraining = true;
    const endMs = systemClock.monotonicMs() + timeoutMs;
    while (this.#open > 0 && systemClock.monotonicMs() < endMs) {
      await pause(passedCallsLookMs);
    }
  }

  #admit(call: PassCallRequest): BytesMethod {
    const { sidecarId, serviceName, localEndpoint, path } = call;
    const method = methods.get(path);
    if (method === undefined) {
      throw invalidArgument("path", "must be a method that stages call", path);
    }
    const isOwn = this.#services.list.some((each) =>
      each.serviceName === serviceName &&
      each.localEndpoint === localEndpoint && isCalled(each)
    );
    // A new pod can have the address of an old one.
    if (!isOwn || sidecarId !== this.#sidecarId) {
      throw new ConveyorError(
        Code.NotFound,
        `Service ${quote(serviceName)} at ${
          quote(localEndpoint)
        } is not in this pod`,
      );
    }
    if (!this.#isDraining) return method;
    throw new ConveyorError(Code.FailedPrecondition, "The sidecar is stopping");
  }
}
