/** Creates, downloads and restores snapshots of the replicated state. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import { requiredString } from "../lib/base/options.ts";
import { backupPieceBytes } from "../lib/core/cluster/limits.ts";
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import { onlyItem } from "../lib/core/net/only_item.ts";
import type { CallOptions } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import {
  CompressionType,
  type CreateSnapshotResponse,
  type DataChunk,
  type RestoreSnapshotResponse,
  type SnapshotInfo,
  type StateMetadata,
} from "../proto/messages/backup.ts";
import { backupService } from "../proto/services.ts";
import { Client } from "./client.ts";
import { RouterChannel } from "./router_channel.ts";

/** Timeout of a client for creating or restoring a snapshot. */
const backupTimeoutMs = 10 * 60_000;

const { methods } = backupService;

/** Options of `BackupClient.download`. */
export interface DownloadOptions extends CallOptions {
  /** Compression of the download. `upload` accepts every form. @default none */
  readonly compression?: CompressionType;
}

/**
 * Manages the snapshots of a router. Each router keeps its own snapshots, so connect to one router
 * if several calls use the same snapshot. A restored snapshot takes effect on every router of the
 * cluster.
 *
 * Every method rejects with a `ConveyorError`: `NotFound` if the router does not have the snapshot,
 * `AlreadyExists` if the name is in use, `ResourceExhausted` if it keeps too many, `DataLoss` if
 * bytes are damaged or missing, `FailedPrecondition` if a newer version wrote them, and
 * `Unimplemented` if the router does not have the compression.
 *
 * @example Copy the state of one cluster to another
 * ```ts
 * import { BackupClient } from "@conveyor/grpc";
 *
 * async function move(from: string, to: string): Promise<string> {
 *   await using source = await BackupClient.connect(from);
 *   await using target = await BackupClient.connect(to);
 *   const { snapshotId } = await source.create();
 *   const uploaded = await target.upload(source.download(snapshotId));
 *   const { message } = await target.restore(uploaded);
 *   return message;
 * }
 * ```
 */
export class BackupClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "compression",
  ];

  /** Connects to a router, or to the first of several that answers. */
  static async connect(
    routers: string | readonly string[],
    options?: ConnectOptions,
  ): Promise<BackupClient> {
    return new BackupClient(await RouterChannel.connect(routers, options));
  }

  /** Creates a snapshot of the current state. Without a name, the router makes one. */
  async create(
    snapshotId = "",
    options?: CallOptions,
  ): Promise<CreateSnapshotResponse> {
    return await this.call(
      methods.createSnapshot,
      { snapshotId },
      { timeoutMs: backupTimeoutMs, ...options },
    );
  }

  /** Downloads a snapshot, in the form that `upload` accepts. */
  async *download(
    snapshotId: string,
    options: DownloadOptions = {},
  ): AsyncGenerator<Uint8Array, void, void> {
    const { compression = CompressionType.None, ...call } = options;
    const request = {
      snapshotId: requiredString("snapshotId", snapshotId),
      compression,
    };
    let at = 0n;
    let ended = false;
    for await (
      const { data, offset, isLast } of this.transport.stream(
        methods.streamSnapshot,
        onlyItem(request),
        call,
      )
    ) {
      if (offset !== at) throw cutShort(snapshotId);
      at += BigInt(data.length);
      ended = isLast;
      if (data.length > 0) yield data;
    }
    if (!ended) throw cutShort(snapshotId);
  }

  /** Uploads a snapshot and resolves with the name that the router gave it. Restores nothing. */
  async upload(
    bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    options?: CallOptions,
  ): Promise<string> {
    const answers = this.transport.stream(
      methods.uploadSnapshot,
      chunksOf(bytes),
      options,
    );
    for await (const { snapshotId } of answers) return snapshotId;
    throw new ConveyorError(
      Code.Unavailable,
      "Cannot upload the snapshot: the router ended the call without an answer",
    );
  }

  /** The snapshots of the router, oldest first. */
  async list(options?: CallOptions): Promise<readonly SnapshotInfo[]> {
    const { snapshots } = await this.call(methods.listSnapshots, {}, options);
    return snapshots;
  }

  /** Deletes a snapshot. Resolves with false if there is none with that name. */
  async delete(snapshotId: string, options?: CallOptions): Promise<boolean> {
    const { success } = await this.call(
      methods.deleteSnapshot,
      { snapshotId: requiredString("snapshotId", snapshotId) },
      options,
    );
    return success;
  }

  /** Checks whether `restore` would succeed. Changes nothing. */
  validate(
    snapshotId: string,
    options?: CallOptions,
  ): Promise<RestoreSnapshotResponse> {
    return this.#restore(snapshotId, true, options);
  }

  /** Replaces the state of the whole cluster with a snapshot. */
  restore(
    snapshotId: string,
    options?: CallOptions,
  ): Promise<RestoreSnapshotResponse> {
    return this.#restore(snapshotId, false, options);
  }

  /** What the replicated state contains now. */
  async stateMetadata(options?: CallOptions): Promise<StateMetadata> {
    return await this.call(methods.getStateMetadata, {}, options);
  }

  async #restore(
    snapshotId: string,
    validateOnly: boolean,
    options?: CallOptions,
  ): Promise<RestoreSnapshotResponse> {
    const message = await this.call(
      methods.restoreSnapshot,
      { snapshotId: requiredString("snapshotId", snapshotId), validateOnly },
      // Never retried: a second restore would undo the changes made after the first.
      { timeoutMs: backupTimeoutMs, retry: { maxAttempts: 1 }, ...options },
    );
    if (message.success) return message;
    throw new ConveyorError(Code.FailedPrecondition, message.message);
  }
}

/** Splits `bytes` into chunks; the last one is marked as such. */
async function* chunksOf(
  bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<MessageInit<DataChunk>, void, void> {
  let offset = 0n;
  for await (const piece of bytes) {
    for (let at = 0; at < piece.length; at += backupPieceBytes) {
      const data = piece.subarray(at, at + backupPieceBytes);
      yield { data, offset, isLast: false };
      offset += BigInt(data.length);
    }
  }
  yield { data: new Uint8Array(0), offset, isLast: true };
}

function cutShort(snapshotId: string): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot download snapshot "${snapshotId}": the answer ended before its last chunk`,
  );
}
