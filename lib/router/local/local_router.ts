/**
 * A router without ports, for one command. It has the data directory to itself, and clients reach its
 * services in this process. It reads no source unless `OnceRun` does.
 */
import { existsSync } from "node:fs";
import { Code, ConveyorError, invalidArgument } from "../../base/errors.ts";
import { specOf } from "../../connector/builtin/connectors.ts";
import { LockedError } from "../../metadata/store/file_lock.ts";
import { StorageError } from "../../metadata/store/storage_error.ts";
import { storeFile } from "../../metadata/store/store_file.ts";
import { Loopback } from "../../net/rpc/loopback.ts";
import type { Transport } from "../../net/transport.ts";
import type { CompiledPipeline } from "../../records/pipeline/types.ts";
import type { ConnectorWorkers } from "../hosted/connector_workers.ts";
import type { RunningRouter } from "../running_router.ts";
import type { StartedRecords } from "../start_records.ts";
import { localWorkers } from "./local_workers.ts";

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
  /** The id of the pipeline whose sources it opens. @default none */
  readonly reads?: string | undefined;
  /** The pipeline that it will run. Its Workers start while the router does. @default none */
  readonly expects?: CompiledPipeline | undefined;
  /** The router closes them. @default new ones */
  readonly workers?: ConnectorWorkers;
}

export class LocalRouter implements AsyncDisposable {
  /** All clients share it, so its `close` does nothing. */
  readonly transport: Transport;
  /** Aborts if the router stops by itself, as after a failed write to its disk. */
  readonly failed: AbortSignal;
  readonly #running: RunningRouter;

  private constructor(
    running: RunningRouter,
    server: Loopback,
    failed: AbortSignal,
  ) {
    this.#running = running;
    this.failed = failed;
    this.transport = {
      unary: (...call) => server.unary(...call),
      stream: (...call) => server.stream(...call),
      close: () => Promise.resolve(),
    };
  }

  /** Rejects with Unavailable if another process uses the directory. */
  static async start(
    options: LocalRouterOptions,
  ): Promise<LocalRouter> {
    const { dataDir, creates = false, isTemporary = false, reads } = options;
    if (!creates && !existsSync(`${dataDir}/${storeFile(dataDir).file}`)) {
      const rule = 'must be the data directory of "once" or of a router';
      throw invalidArgument("--data-dir", rule, dataDir);
    }
    const server = new Loopback(), failed = new AbortController();
    // With this address, connectors may use all that the user may. Nothing listens on it.
    const addresses = { grpcAddr: "127.0.0.1:0", httpAddr: "" };
    const { expects, workers = localWorkers() } = options;
    try {
      for (const { selector: { hosted } } of expects?.stages ?? []) {
        if (hosted?.kind !== "connector") continue;
        workers.prepare(hosted, specOf(hosted)!);
      }
      workers.endSpares();
      // These modules take as long to load as those of a Worker.
      const [{ RunningRouter }, { resolveRouterOptions }] = await Promise.all([
        import("../running_router.ts"),
        import("../router_options.ts"),
      ]);
      const running = await RunningRouter.start(
        {
          ...resolveRouterOptions({ ...addresses, dataDir, settings }),
          local: { server, reads, isTemporary, workers },
        },
        (reason) => failed.abort(forExit(reason)),
        failed.signal,
      );
      return new LocalRouter(running, server, failed.signal);
    } catch (error) {
      workers.close();
      throw failed.signal.reason ?? forExit(error);
    }
  }

  get records(): StartedRecords {
    return this.#running.records;
  }

  /** Records in flight were not acked, so the next run reads them again. Idempotent. */
  close(): Promise<void> {
    return this.#running.stop(false);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** A router is restarted after a failed write, but a job needs a person for its full disk. */
function forExit(cause: unknown): unknown {
  if (cause instanceof LockedError) {
    const message = `${cause.what}; try again when it has ended`;
    return new ConveyorError(Code.Unavailable, message, { cause });
  }
  if (!(cause instanceof StorageError)) return cause;
  return new ConveyorError(Code.FailedPrecondition, cause.message, { cause });
}
