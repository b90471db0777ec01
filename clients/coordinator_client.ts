/** Registers sidecars with a router, and receives the stages that they must run. */
import { isDeepStrictEqual } from "node:util";
import { Code, ConveyorError } from "../lib/base/errors.ts";
import { requiredString } from "../lib/base/options.ts";
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import { onlyItem } from "../lib/core/net/only_item.ts";
import { reopened } from "../lib/core/net/reopening.ts";
import type { CallOptions } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import {
  EventType,
  type HeartbeatResponse,
  type PipelineAssignment,
  type PipelineAssignmentEvent,
  type RegisterSidecarRequest,
  type RegisterSidecarResponse,
  type SidecarHeartbeatRequest,
} from "../proto/messages/sidecar.ts";
import { sidecarService } from "../proto/services.ts";
import { Client } from "./client.ts";
import { RouterChannel } from "./router_channel.ts";

const { methods } = sidecarService;

/**
 * Registers sidecars, through one or several routers of a cluster. If a router is lost, the call is
 * repeated on another one, and still takes effect once.
 *
 * Every method rejects with a `ConveyorError`: `NotFound` if the sidecar is not registered,
 * `FailedPrecondition` if its registration was replaced, `InvalidArgument` that names the field,
 * and `Unavailable` if no router or no majority of them can be reached.
 *
 * @example Keep a sidecar registered, and apply its commands
 * ```ts
 * import { CoordinatorClient, type SidecarCommand } from "@conveyor/grpc";
 *
 * async function run(routers: readonly string[], obey: (command: SidecarCommand) => void) {
 *   await using coordinator = await CoordinatorClient.connect(routers);
 *   const { registrationId, registeredAt, ...answer } = await coordinator.register({
 *     sidecarId: "pod-7",
 *     sidecarEndpoint: "http://10.0.0.7:9091",
 *     localServices: [{ serviceName: "enrich", localEndpoint: "http://localhost:50051" }],
 *   });
 *   for (const assign of answer.initialAssignments) obey({ assign });
 *   let known = { versions: answer.versions, draining: false };
 *   for (;;) {
 *     await new Promise((resolve) => setTimeout(resolve, 5_000));
 *     const answer = await coordinator.heartbeat({
 *       sidecarId: "pod-7",
 *       registrationId,
 *       registeredAt,
 *       known,
 *     });
 *     if (answer.replacedBy !== "") throw new Error(`${answer.replacedBy} has the id`);
 *     if (!answer.acknowledged) return; // to be registered again
 *     for (const command of answer.commands) obey(command);
 *     known = { versions: answer.versions, draining: known.draining };
 *   }
 * }
 * ```
 */
export class CoordinatorClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "registrationId",
  ];

  /** Connects to a router, or to the first of several that answers. */
  static async connect(
    routers: string | readonly string[],
    options?: ConnectOptions,
  ): Promise<CoordinatorClient> {
    return new CoordinatorClient(await RouterChannel.connect(routers, options));
  }

  /**
   * Registers a sidecar and resolves with its present stages. Replaces an earlier registration of
   * the same id.
   */
  async register(
    request: MessageInit<RegisterSidecarRequest>,
    options?: CallOptions,
  ): Promise<RegisterSidecarResponse> {
    requiredString("sidecarId", request.sidecarId);
    const message = await this.call(methods.registerSidecar, request, options);
    if (message.success) return message;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot register sidecar "${request.sidecarId}": ${message.error}`,
    );
  }

  /**
   * Renews a lease. The answer lists the commands to apply, in order. Pass the versions of the last
   * answer as `known`: then no command is missed if an answer is lost. If the answer is not
   * `acknowledged`, register again, unless `replacedBy` names another sidecar.
   */
  async heartbeat(
    request: MessageInit<SidecarHeartbeatRequest>,
    options?: CallOptions,
  ): Promise<HeartbeatResponse> {
    requiredString("sidecarId", request.sidecarId);
    return await this.call(methods.heartbeat, request, options);
  }

  /**
   * Yields the present assignments of a sidecar, then each change. Ends with `Aborted` if the
   * caller reads too slowly, and with `Unavailable` if the router is lost: call it again then. If a
   * registration is given, the stream ends when that no longer holds the id: with
   * `FailedPrecondition` if another one does, and with `NotFound` if none does. After a reset by a
   * proxy, it goes on with what has changed meanwhile.
   */
  watchAssignments(
    sidecarId: string,
    options: CallOptions & { readonly registrationId?: string } = {},
  ): AsyncIterable<PipelineAssignmentEvent> {
    requiredString("sidecarId", sidecarId);
    const { registrationId = "" } = options;
    const known = new Map<string, PipelineAssignment>();
    return reopened((call) =>
      newsIn(
        this.transport.stream(
          methods.watchPipelineAssignments,
          onlyItem({
            sidecarId,
            registrationId,
            known: {
              versions: Object.fromEntries(
                [...known.keys()].map((id) => [id, 0n]),
              ),
            },
          }),
          call(),
        ),
        known,
      ), options);
  }

  /**
   * Deregisters a sidecar; its stages go to others. With `drain` it stays registered while it
   * finishes its records, and gets no new stages.
   */
  async deregister(
    sidecarId: string,
    registrationId: string,
    drain = false,
    options?: CallOptions,
  ): Promise<void> {
    await this.call(methods.deregisterSidecar, {
      sidecarId: requiredString("sidecarId", sidecarId),
      registrationId: requiredString("registrationId", registrationId),
      drain,
    }, options);
  }
}

/** Each stream begins with all present assignments. This leaves out the `known` ones, and updates `known`. */
async function* newsIn(
  events: AsyncIterable<PipelineAssignmentEvent>,
  known: Map<string, PipelineAssignment>,
): AsyncGenerator<PipelineAssignmentEvent, void, void> {
  const unseen = new Map(known);
  for await (const event of events) {
    const { eventType, assignment } = event, id = assignment?.pipelineId ?? "";
    const before = unseen.get(id);
    unseen.delete(id);
    if (eventType === EventType.Revoked) known.delete(id);
    else known.set(id, assignment!);
    if (!before) yield event;
    else if (!known.has(id)) yield { eventType, assignment: before };
    else if (!isDeepStrictEqual(before, assignment)) {
      yield { eventType: EventType.Updated, assignment };
    }
  }
}
