/**
 * BackupService: snapshots of the replicated state, stored on the called node. A snapshot shows one
 * moment, even if others change the state while it is written. A restored snapshot goes through the
 * log to every node. It is fully checked first, so a damaged or newer one changes nothing.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  BackupServiceMethods,
  CreateSnapshotResponse,
  DataChunk,
  RestoreSnapshotResponse,
  StateMetadata,
  StreamSnapshotRequest,
} from "../../../../proto/messages/backup.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { requiredString } from "../../../base/options.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import {
  erasKey,
  type NextEra,
  withNextEras,
} from "../../hosting/stages/stored_eras.ts";
import {
  BackupCheck,
  type CheckedBackup,
} from "../../../core/cluster/backup/backup_check.ts";
import {
  BackupReader,
  encodeHead,
} from "../../../core/cluster/backup/backup_format.ts";
import type {
  BackupInfo,
  BackupStore,
} from "../../../core/cluster/backup/backup_store.ts";
import {
  compressed,
  decompressed,
} from "../../../core/cluster/backup/compression.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { backupPieceBytes } from "../../../core/cluster/limits.ts";
import { oldestLevel } from "../../../core/cluster/state/command_levels.ts";
import { storedConfig } from "../../../core/cluster/state/pipeline_outline.ts";
import { snapshotVersion } from "../../../core/cluster/state/snapshot_writer.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import type { CallContext, Handlers } from "../../../core/net/rpc/handler.ts";
import { Plan } from "../../../pipelines/plan/plan.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { RestoredBuffers } from "../admin/edits/restored_buffers.ts";
import { prefixesOfDisks } from "../../../core/net/access/checkpoint_kinds.ts";
import { audit } from "../audit.ts";
import type { PendingPort } from "../admin/pipeline_drain.ts";
import { nameFrom, requestIdOf } from "../request_id.ts";
import { sendParts } from "./restore_parts.ts";
import { whileSourcesStop } from "./restore_stop.ts";
import { shownId, shownIds } from "../../../pipelines/plan/shown_ids.ts";

type BackupHandlers = Required<Handlers<BackupServiceMethods>>;

/** The pipelines that a restore replaces. */
export interface RunningPipelines {
  readonly pending: PendingPort;
  readonly hosted: HostedLifecycle;
}

export class BackupHandler implements BackupHandlers {
  readonly #replicated: ReplicatedState;
  readonly #store: BackupStore;
  readonly #running: RunningPipelines;
  readonly #caughtUp: () => Promise<void>;

  /** `caughtUp` resolves when this node runs every enabled pipeline. */
  constructor(
    replicated: ReplicatedState,
    store: BackupStore,
    running: RunningPipelines,
    caughtUp: () => Promise<void> = () => Promise.resolve(),
  ) {
    this.#replicated = replicated;
    this.#store = store;
    this.#running = running;
    this.#caughtUp = caughtUp;
  }

  createSnapshot: BackupHandlers["createSnapshot"] = async (
    { snapshotId },
    context,
  ) => {
    const { signal } = context;
    const ownName = nameFrom(requestIdOf(context));
    // A repeated request finds the result of the first one, as no other request uses its name.
    const made = snapshotId === ""
      ? (await this.#store.list()).find(({ id }) => id === ownName)
      : undefined;
    if (made) return createdOf(made);
    const state = await this.#replicated.upToDate(signal);
    // Without an await, so that the snapshot matches its header.
    const { appliedIndex: commitIndex } = this.#replicated.metadata;
    const { term } = this.#replicated.metadata.status();
    const services = state.services.size, pipelines = state.pipelines.size;
    const createdAtMs = systemClock.nowMs();
    const head = { commitIndex, term, createdAtMs, services, pipelines };
    const bytes = drawn(encodeHead(head), state.snapshot(), signal);
    const saved = await this.#store.save(snapshotId || ownName, bytes);
    audit(context, "backup create", { snapshot: saved.id });
    return createdOf(saved);
  };

  async *streamSnapshot(
    { snapshotId, compression }: StreamSnapshotRequest,
    context: CallContext,
  ): AsyncGenerator<MessageInit<DataChunk>, void, void> {
    requiredString("snapshot_id", snapshotId);
    let data: Uint8Array | undefined;
    let offset = 0n;
    for await (
      const next of compressed(this.#store.read(snapshotId), compression)
    ) {
      if (data) {
        yield { data, offset, isLast: false };
        offset += BigInt(data.length);
      } else {
        // Before the first byte, because the caller can break the download off.
        audit(context, "backup download", { snapshot: snapshotId });
      }
      data = next;
    }
    yield { data: data ?? new Uint8Array(0), offset, isLast: true };
  }

  async uploadSnapshot(
    chunks: AsyncIterable<DataChunk>,
    context: CallContext,
  ): Promise<{ success: true; snapshotId: string }> {
    const snapshotId = nameFrom(requestIdOf(context));
    const bytes = decompressed(dataOf(chunks));
    await this.#store.save(snapshotId, new BackupCheck().watch(bytes));
    audit(context, "backup upload", { snapshot: snapshotId });
    return { success: true, snapshotId };
  }

  listSnapshots: BackupHandlers["listSnapshots"] = async () => ({
    snapshots: (await this.#store.list()).map((info) => ({
      snapshotId: info.id,
      sizeBytes: BigInt(info.sizeBytes),
      commitIndex: BigInt(info.commitIndex),
      term: BigInt(info.term),
      createdAt: secondsOf(info.createdAtMs),
    })),
  });

  deleteSnapshot: BackupHandlers["deleteSnapshot"] = async (
    { snapshotId },
    context,
  ) => {
    requiredString("snapshot_id", snapshotId);
    const success = await this.#store.delete(snapshotId);
    if (success) audit(context, "backup delete", { snapshot: snapshotId });
    return { success };
  };

  getStateMetadata: BackupHandlers["getStateMetadata"] = async (
    _request,
    { signal },
  ) => {
    const state = await this.#replicated.upToDate(signal);
    const { metadata } = this.#replicated;
    return {
      commitIndex: BigInt(metadata.appliedIndex),
      term: BigInt(metadata.status().term),
      serviceCount: state.services.size,
      pipelineCount: state.pipelines.size,
      version: `${snapshotVersion}`,
    };
  };

  restoreSnapshot: BackupHandlers["restoreSnapshot"] = async (
    { snapshotId, validateOnly },
    context,
  ) => {
    requiredString("snapshot_id", snapshotId);
    const { signal } = context;
    let checked: CheckedBackup;
    let removal: Removal;
    try {
      checked = await this.#check(snapshotId, signal);
      const state = await this.#replicated.upToDate(signal);
      const plans = plansIn(checked), { hosted } = this.#running;
      const buffers = new RestoredBuffers(hosted, state.pipelines, plans);
      await buffers.require(snapshotId);
      removal = removalBy(checked, state);
      if (!validateOnly) {
        await whileSourcesStop(
          this.#replicated,
          this.#running.pending,
          context,
          () =>
            withNextEras(
              this.#replicated,
              erasOf(checked, plans),
              signal,
              () => this.#restore(snapshotId, levelOf(plans), signal),
            ),
        );
        audit(context, "backup restore", {
          snapshot: snapshotId,
          removed: removal.removedPipelines.join(),
        });
        await this.#caughtUp();
        const warnings = [...removal.warnings, ...await buffers.removeFiles()];
        removal = { ...removal, warnings };
      }
    } catch (error) {
      return { success: false, message: domainRefusal(error) };
    }
    const { services, pipelines } = checked;
    const what = `${services} services and ${pipelines} pipelines`;
    return {
      success: true,
      message: validateOnly
        ? `Snapshot "${snapshotId}" can be restored: it has ${what}`
        : `Restored snapshot "${snapshotId}" with ${what}`,
      state: metadataOf(checked),
      ...removal,
    } satisfies MessageInit<RestoreSnapshotResponse>;
  };

  async #check(id: string, signal: AbortSignal): Promise<CheckedBackup> {
    const check = new BackupCheck();
    for await (const piece of this.#store.read(id)) {
      signal.throwIfAborted();
      check.push(piece);
    }
    return check.finish();
  }

  /** Writes the snapshot to the log in parts. If it fails, the restore is cancelled. */
  async #restore(
    id: string,
    level: number,
    signal: AbortSignal,
  ): Promise<void> {
    const replicated = this.#replicated;
    const action = `restore snapshot "${id}"`;
    const restoreId = crypto.randomUUID();
    await replicated.change(action, {
      beginRestore: { restoreId, level },
    }, signal);
    try {
      const parts = await sendParts(
        stateIn(this.#store.read(id)),
        (part, data) =>
          replicated.change(
            action,
            { restorePart: { restoreId, part, data } },
            signal,
          ),
      );
      const finishRestore = { restoreId, parts, keeps: prefixesOfDisks };
      await replicated.change(action, { finishRestore }, signal);
      log.info("State restored from a snapshot", { id });
    } catch (error) {
      replicated.change(action, { cancelRestore: { restoreId } })
        .catch(() => {});
      throw error;
    }
  }
}

type Removal = Pick<RestoreSnapshotResponse, "removedPipelines" | "warnings">;

/** The pipelines that a backup lacks. Unlike a deletion, a restore removes nothing from their servers. */
function removalBy({ pipelineIds }: CheckedBackup, state: State): Removal {
  const removed = state.pipelines.list().filter(({ pipelineId }) =>
    !pipelineIds.has(pipelineId)
  );
  return {
    removedPipelines: removed.map(({ pipelineId }) =>
      shownIds(state.pipelines, pipelineId).pipelineId
    ),
    warnings: hostedPlans(removed).flatMap(({ config, created }) =>
      created.map((each) =>
        `The restore leaves ${each} of pipeline "${
          shownId(config)
        }" on its server, with any unread data. To discard that, remove it there, or delete the pipeline before the restore`
      )
    ),
  };
}

/** The state's bytes inside a backup. */
async function* stateIn(
  backup: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  const reader = new BackupReader();
  for await (const piece of backup) {
    const data = reader.push(piece);
    if (data.length > 0) yield data;
  }
}

/** The header, then the snapshot in chunks, as fast as it is read. */
async function* drawn(
  head: Uint8Array,
  snapshot: Iterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void, void> {
  yield head;
  for (const chunk of snapshot) {
    signal.throwIfAborted();
    // Each chunk takes some milliseconds, so other work gets its turn in between.
    await new Promise<void>((resolve) => setImmediate(resolve));
    yield chunk;
  }
}

/** The bytes of an upload. DataLoss if a chunk is missing or out of order. */
async function* dataOf(
  chunks: AsyncIterable<DataChunk>,
): AsyncGenerator<Uint8Array, void, void> {
  let at = 0n;
  let ended = false;
  for await (const { data, offset, isLast } of chunks) {
    if (ended) throw brokenUpload("it continues after its last chunk");
    if (offset !== at) {
      throw brokenUpload(`a chunk begins at ${offset} instead of ${at}`);
    }
    at += BigInt(data.length);
    ended = isLast;
    for (let from = 0; from < data.length; from += backupPieceBytes) {
      yield data.subarray(from, from + backupPieceBytes);
    }
  }
  if (!ended) throw brokenUpload("its last chunk is missing");
}

function brokenUpload(reason: string): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    `Cannot accept the snapshot: ${reason}`,
  );
}

function createdOf(info: BackupInfo): MessageInit<CreateSnapshotResponse> {
  return {
    snapshotId: info.id,
    sizeBytes: BigInt(info.sizeBytes),
    commitIndex: BigInt(info.commitIndex),
    term: BigInt(info.term),
    timestamp: secondsOf(info.createdAtMs),
  };
}

function metadataOf(
  { head, services, pipelines }: CheckedBackup,
): MessageInit<StateMetadata> {
  return {
    commitIndex: BigInt(head.commitIndex),
    term: BigInt(head.term),
    serviceCount: services,
    pipelineCount: pipelines,
    version: `${snapshotVersion}`,
  };
}

/** Converts a fault of the snapshot to the text for the response body. Other errors are thrown. */
function domainRefusal(error: unknown): string {
  if (!hasCode(error, Code.DataLoss, Code.FailedPrecondition)) throw error;
  return error.message;
}

function secondsOf(ms: number): bigint {
  return BigInt(Math.floor(ms / 1_000));
}

function plansIn({ configs }: CheckedBackup): readonly Plan[] {
  return configs.flatMap((config) => storedConfig(config) ?? [])
    .map((config) => new Plan(config));
}

/** Each dedupe stage of the backup forgets the keys that it has learned since. */
function erasOf(
  { commands, head }: CheckedBackup,
  plans: readonly Plan[],
): ReadonlyMap<string, NextEra> {
  const backup = { number: commands, atMs: head.createdAtMs };
  return new Map(
    plans.flatMap(({ config }) =>
      config.stages.filter(({ dedupe }) => dedupe)
        .map(({ id }) => [erasKey(config.id, id), { backup }])
    ),
  );
}

/** Every member must support the levels of the backup's pipelines. */
function levelOf(plans: readonly Plan[]): number {
  return plans.reduce((level, it) => Math.max(level, it.level), oldestLevel);
}
