/**
 * Asks the other routers about the keys of a dedupe stage. A router asks all that are registered, and answers only
 * those. So of two routers that pass records, each asks the other.
 */
import type { ClaimKeysRequest } from "../../../../proto/messages/placement.ts";
import { placementService } from "../../../../proto/services.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
  messageOf,
} from "../../../base/errors.ts";
import { isAlone } from "../../../core/cluster/consensus/node_lease.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { ChannelPool } from "../../../core/net/channel_pool.ts";
import {
  digestBytes,
  type KeyAnswer,
  type KeyQuestion,
} from "../../../core/dedupe/key_questions.ts";
import type { KeyTable } from "../../../core/dedupe/key_table.ts";
import type { Flow } from "../../../core/flow/front/flow.ts";
import type { OtherKeysPort } from "../../../core/flow/ports.ts";
import { askMs } from "./limits.ts";
import type { Peers } from "./peers.ts";

export interface OtherKeysParts {
  readonly nodeId: number;
  readonly replicated: ReplicatedState;
  readonly peers: Peers;
  readonly leaseLeftMs: (registrationId: string) => number;
  readonly tableOf: (stage: ClaimKeysRequest) => KeyTable | undefined;
  readonly flow: () => Pick<Flow, "answerKeys">;
}

const noKeys: KeyAnswer = { known: [], busy: [] };

export class OtherKeys implements OtherKeysPort {
  readonly #parts: OtherKeysParts;
  readonly #channels: ChannelPool;

  constructor(parts: OtherKeysParts) {
    this.#parts = parts;
    this.#channels = parts.peers.newChannels();
  }

  get hasOthers(): boolean {
    return !isAlone(this.#parts.replicated);
  }

  async ask(question: KeyQuestion): Promise<readonly KeyAnswer[]> {
    const { nodeId, replicated: { state } } = this.#parts;
    this.#requireRegistered(nodeId);
    const { createdAtMs = 0 } = state.pipelines.get(question.pipelineId) ?? {};
    const request = { ...question, createdAtMs, nodeId, knowsEras: true };
    const others = state.nodes.list().filter((node) => node.nodeId !== nodeId);
    return await Promise.all(
      others.map((other) => this.#askRouter(other.nodeId, request)),
    );
  }

  answer(request: ClaimKeysRequest): KeyAnswer {
    const { nodeId, tableOf, flow } = this.#parts;
    const { length } = request.digests;
    if (length % digestBytes !== 0) {
      const rule = `must have ${digestBytes} bytes for each key`;
      throw invalidArgument("digests", rule, length);
    }
    this.#requireRegistered(request.nodeId);
    const askerGoesFirst = request.nodeId < nodeId;
    return flow().answerKeys(request, tableOf(request), askerGoesFirst);
  }

  close(): Promise<void> {
    return this.#channels.close();
  }

  async #askRouter(id: number, request: ClaimKeysRequest): Promise<KeyAnswer> {
    try {
      return await this.#parts.peers.call(
        id,
        placementService.methods.claimKeys,
        request,
        // A busy router can lose its lease for a moment, and still has its keys.
        { timeoutMs: askMs, channels: this.#channels, includeExpired: true },
      );
    } catch (error) {
      if (!this.#waitsFor(id, error)) return noKeys;
      throw new ConveyorError(
        Code.Unavailable,
        `Cannot ask router ${id} for its keys: ${messageOf(error)}`,
      );
    }
  }

  /** Without a lease, this router cannot learn that another one is gone. */
  #waitsFor(id: number, error: unknown): boolean {
    if (hasCode(error, Code.FailedPrecondition)) return true;
    const { nodeId, leaseLeftMs } = this.#parts, own = this.#nodeOf(nodeId);
    return this.#nodeOf(id)?.expired === false &&
      (own === undefined || leaseLeftMs(own.registrationId) > 0);
  }

  #requireRegistered(id: number): void {
    if (this.#nodeOf(id)) return;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Router ${id} has no lease, so the other routers do not see its keys`,
    );
  }

  #nodeOf(id: number) {
    return this.#parts.replicated.state.nodes.list()
      .find(({ nodeId }) => nodeId === id);
  }
}
