/**
 * The interface to the replicated state of the router. `change` sends a command through consensus
 * and returns its answer, or throws the refusal of the state. Reads after `upToDate` are
 * linearizable.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  Answer,
  Command,
  SaveCheckpoint,
} from "../../../../proto/messages/state.ts";
import { decodeAnswer, refusalError } from "../state/answer.ts";
import { encodeCommand } from "../state/command.ts";
import { levelsOf } from "../state/command_levels.ts";
import type { State } from "../state/state.ts";
import type { StateEvent } from "../state/types.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { invariant } from "../../../base/invariant.ts";
import { isListed } from "../../net/access/checkpoint_kinds.ts";
import type { Metadata } from "./metadata.ts";

/**
 * A router reports these changes if a restore of other disks undoes them. So it must know after a power cut that
 * they were committed: Raft replaces any other entry in silence.
 */
const pipelineEdits = [
  "createPipeline",
  "updatePipeline",
  "deletePipeline",
  "setPipelineEnabled",
  "changePipelines",
] as const;

/**
 * The state, and the method to change it. Only a router creates it, and its members can change.
 *
 * @internal
 */
export class ReplicatedState {
  /** The state as this node knows it. */
  readonly state: State;
  readonly metadata: Metadata<StateEvent>;

  constructor(metadata: Metadata<StateEvent>, state: State) {
    this.metadata = metadata;
    this.state = state;
  }

  /**
   * Applies a command on every node. `action` describes it in errors: `create pipeline "orders"`.
   * If the caller can repeat the request, `requestId` is its id of 16 bytes. The command must then
   * be the same each time.
   */
  async change(
    action: string,
    command: MessageInit<Command>,
    signal?: AbortSignal,
    requestId?: Uint8Array,
  ): Promise<Answer> {
    for (const { serviceId = "", checkpointId = "" } of savesIn(command)) {
      invariant(
        isListed(serviceId, checkpointId),
        `checkpoint_kinds.ts lacks the checkpoint "${serviceId}"`,
      );
    }
    return await this.#apply(action, command, signal, requestId);
  }

  /** As `change`, for the checkpoint of a service. */
  saveForService(
    saveCheckpoint: MessageInit<SaveCheckpoint>,
    signal: AbortSignal,
    requestId: Uint8Array,
  ): Promise<Answer> {
    const action = `save a checkpoint of service "${saveCheckpoint.serviceId}"`;
    return this.#apply(action, { saveCheckpoint }, signal, requestId);
  }

  async #apply(
    action: string,
    command: MessageInit<Command>,
    signal?: AbortSignal,
    requestId?: Uint8Array,
  ): Promise<Answer> {
    const bytes = encodeCommand(command);
    const { answer } = await this.metadata.propose(bytes, {
      levels: levelsOf(command),
      ...(signal && { signal }),
      ...(requestId &&
        { requestId: idOf(requestId, unsigned(command) ?? bytes) }),
    });
    const decoded = decodeAnswer(answer);
    if (decoded.refusal) throw refusalError(action, decoded.refusal);
    if (pipelineEdits.some((kind) => command[kind])) {
      await this.#storeCommitIndex(signal);
    }
    return decoded;
  }

  /** A node stores the commit index with its next entry, so an empty command brings it to a majority's disks. */
  async #storeCommitIndex(signal: AbortSignal | undefined): Promise<void> {
    if (this.metadata.status().voters.length === 1) return;
    const empty = encodeCommand({ commitOffsets: {} });
    // The change before it is applied, so its caller must get no error.
    await this.metadata.propose(empty, signal && { signal }).catch(() => {});
  }

  /** Extends the timeout of a change or read while disks are slow. Otherwise each attempt would fail. */
  timeoutMs(usualMs: number): number {
    return usualMs + this.metadata.disk.changeMs;
  }

  /** Resolves with the state once it contains every change that was answered before the call. */
  async upToDate(signal?: AbortSignal): Promise<State> {
    await this.metadata.read(signal ? { signal } : {});
    return this.state;
  }
}

/** The checkpoints that a command saves. */
function savesIn(
  command: MessageInit<Command>,
): readonly MessageInit<SaveCheckpoint>[] {
  const { saveCheckpoint, updatePipeline, deletePipeline, changePipelines } =
    command;
  if (saveCheckpoint) return [saveCheckpoint];
  return changePipelines?.steps?.flatMap(savesIn) ??
    (updatePipeline ?? deletePipeline)?.gaps ?? [];
}

/**
 * A command without its author, its gaps and the homes of its files, if it has an author. A request can be repeated
 * from another address, or at another router, and is still the same request.
 */
function unsigned(command: MessageInit<Command>): Uint8Array | undefined {
  const steps = command.changePipelines?.steps?.map(withoutAuthor);
  if (steps) return encodeCommand({ changePipelines: { steps } });
  const [fields] = Object.values(command);
  if (!(fields as { readonly author?: string }).author) return undefined;
  return encodeCommand(withoutAuthor(command));
}

function withoutAuthor(command: MessageInit<Command>): MessageInit<Command> {
  const [kind, fields] = Object.entries(command)[0]!;
  return {
    [kind]: { ...fields, author: "", homes: undefined, gaps: undefined },
  };
}

/**
 * Creates the internal id of a caller's request. The first bit marks ids of callers. The checksum
 * makes sure that an id used for two commands gives two ids.
 */
function idOf(requestId: Uint8Array, command: Uint8Array): Uint8Array {
  const id = requestId.slice();
  id[0]! |= 0x80;
  const view = new DataView(id.buffer);
  const last = id.length - 4;
  view.setUint32(last, view.getUint32(last) ^ crc32c(command));
  return id;
}
