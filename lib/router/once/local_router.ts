/**
 * A router without ports, for one command. It has the data directory to itself, and clients reach its
 * services in this process. It reads no source unless `OnceRun` does.
 */
import { existsSync } from "node:fs";
import { adminService } from "../../../proto/services.ts";
import { Code, ConveyorError, invalidArgument } from "../../base/errors.ts";
import { OutputClosed } from "../../base/exit_codes.ts";
import { LockedError } from "../../core/cluster/store/file_lock.ts";
import {
  openKvStore,
  openMemoryStore,
} from "../../core/cluster/store/open_kv_store.ts";
import { StorageError } from "../../core/cluster/store/storage_error.ts";
import { storeFile } from "../../core/cluster/store/store_file.ts";
import { Loopback } from "../../core/net/rpc/loopback.ts";
import type { Transport } from "../../core/net/transport.ts";
import type { ServiceInstance } from "../../core/flow/ports.ts";
import type { ConnectorWorkers } from "../hosting/stages/connector_workers.ts";
import { Grants, type Variables } from "../hosting/stages/grants.ts";
import { becomeMember, membershipOf } from "../members/membership.ts";
import {
  type ResolvedRouterOptions,
  resolveRouterOptions,
} from "../router_options.ts";
import { type StartedNode, startNode } from "../start/start_node.ts";
import { type StartedRecords, startRecords } from "../start/start_records.ts";
import { StartedParts } from "../start/started_parts.ts";
import { runKeys } from "../../connectors/shared/login/aws_run_keys.ts";
import { localWorkers } from "./local_workers.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { storedIdOf } from "../../pipelines/plan/edits/edit.ts";

/** Cursors say where a run goes on. No client asks for offsets, so their commits would only take time. */
const settings = {
  flow: { offsetCommitMs: 60_000, offsetCommitRecords: 2 ** 30 },
};

export interface LocalRouterOptions {
  readonly dataDir: string;
  /** True if the directory may be new. @default false */
  readonly creates?: boolean;
  /** True if the directory is removed after the run. @default false */
  readonly isTemporary?: boolean;
  /** The pipeline whose sources it opens. @default none */
  readonly reads?: Pick<PipelineConfig, "id" | "was"> | undefined;
  /** True if it fails with OutputClosed when nobody reads standard output. @default false */
  readonly endsWithOutput?: boolean;
  /** The router closes them. @default new ones */
  readonly workers?: ConnectorWorkers;
  /** The services that run in this process, by name. @default none */
  readonly instances?: ReadonlyMap<string, ServiceInstance> | undefined;
  /** @default only those of the environment */
  readonly variables?: Variables | undefined;
}

/** What `addServices` builds on. */
export interface LocalParts {
  readonly options: ResolvedRouterOptions;
  readonly node: StartedNode;
  readonly records: StartedRecords;
  readonly server: Loopback;
  readonly started: StartedParts;
}

export class LocalRouter implements AsyncDisposable {
  /** It serves the admin service, and the others after `addServices`. All clients share it, so its `close` does nothing. */
  readonly transport: Transport;
  /** Aborts if the router stops by itself, as after a failed write to its disk. */
  readonly failed: AbortSignal;
  readonly parts: LocalParts;

  private constructor(parts: LocalParts, failed: AbortSignal) {
    this.parts = parts;
    this.failed = failed;
    this.transport = {
      unary: (...call) => parts.server.unary(...call),
      stream: (...call) => parts.server.stream(...call),
      close: () => Promise.resolve(),
    };
  }

  /** Rejects with Unavailable if another process uses the directory. */
  static async start(
    options: LocalRouterOptions,
  ): Promise<LocalRouter> {
    const { dataDir, creates = false } = options;
    if (!creates && !existsSync(`${dataDir}/${storeFile(dataDir).file}`)) {
      const rule = 'must be the data directory of "once" or of a router';
      throw invalidArgument("--data-dir", rule, dataDir);
    }
    const started = new StartedParts(), failed = new AbortController();
    // With this address, connectors may use all that the user may. Nothing listens on it.
    const addresses = { grpcAddr: "127.0.0.1:0", httpAddr: "" };
    const { workers = localWorkers(), instances } = options;
    const run = {
      id: crypto.randomUUID(),
      awsKeys: runKeys(),
      outputClosed(): Promise<void> {
        if (!options.endsWithOutput) return Promise.resolve();
        failed.abort(new OutputClosed());
        return new Promise(() => {});
      },
    };
    try {
      const resolved = {
        ...resolveRouterOptions({ ...addresses, dataDir, settings }),
        grants: new Grants(true, {}, options.variables),
        local: {
          reads: undefined,
          run,
          workers,
          instances,
          unchecked: [],
          appending: new Map(),
          expected: new Map(),
          written: new Map(),
        },
      };
      const parts = await startParts(resolved, options, started, failed);
      return new LocalRouter(parts, failed.signal);
    } catch (error) {
      await started.close();
      workers.close();
      throw failed.signal.reason ?? forExit(error);
    }
  }

  get records(): StartedRecords {
    return this.parts.records;
  }

  /** Records in flight were not acked, so the next run reads them again. Idempotent. */
  close(): Promise<void> {
    return this.parts.started.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

async function startParts(
  options: ResolvedRouterOptions,
  { isTemporary, reads }: LocalRouterOptions,
  started: StartedParts,
  failed: AbortController,
): Promise<LocalParts> {
  const membership = await membershipOf(options, failed.signal);
  const open = isTemporary ? openMemoryStore : openKvStore;
  const node = await startNode(options, {
    store: started.add(
      await open({ ...membership, directory: options.dataDir }),
    ),
    membership,
    onPeers: () => failed.abort(inCluster(options)),
    fail: (reason) => failed.abort(forExit(reason)),
  }, started);
  const records = await startRecords(options, node, started);
  started.add(
    await becomeMember(options, node.replicated.metadata, failed.signal),
  );
  const state = await node.replicated.upToDate(failed.signal);
  options.local!.reads = reads && storedIdOf(reads, state);
  await started.add(records.supervisor).start();
  const server = new Loopback().add(adminService, records.admin);
  return { options, node, records, server, started };
}

function inCluster({ dataDir }: ResolvedRouterOptions): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use "${dataDir}" without its router: it belongs to a cluster; start the router, and use --router`,
  );
}

/** A router is restarted after a failed write, but a job needs a person for its full disk. */
export function forExit(cause: unknown): unknown {
  if (cause instanceof LockedError) {
    const message = `${cause.what}; try again when it has ended`;
    return new ConveyorError(Code.Unavailable, message, { cause });
  }
  if (!(cause instanceof StorageError)) return cause;
  return new ConveyorError(Code.FailedPrecondition, cause.message, { cause });
}
