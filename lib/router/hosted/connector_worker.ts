/** One Worker with a connector, from its start to its end. No secret leaves it in a log line or an error. */
import { fileURLToPath } from "node:url";
import { abortable } from "../../base/abortable.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { inTime } from "../../base/pause.ts";
import { processPermits } from "../../base/permissions.ts";
import type { CursorStore } from "../../connector/cursor/cursor_store.ts";
import {
  resolvedOptions,
  specOf,
} from "../../connector/host/connector_options.ts";
import type { StageName } from "../../connector/contract.ts";
import { Link } from "../../connector/host/link.ts";
import {
  secretHider,
  type Secrets,
} from "../../connector/host/secret_references.ts";
import type {
  RouterCalls,
  WorkerCalls,
} from "../../connector/host/worker_calls.ts";
import { hostedName } from "../../metadata/state/pipeline_outline.ts";
import type { ConnectorSettings } from "../../records/pipeline/types.ts";
import { connectorCloseMs, connectorPingMs } from "../limits.ts";
import type { Grants } from "./grants.ts";
import { nameMissingLibrary } from "./missing_library.ts";

/** The router, as far as its connectors need it. */
export interface ConnectorHost {
  readonly nodeId: number;
  readonly grants: Grants;
  readonly cursors: CursorStore;
}

export type ConnectorStage = StageName & ConnectorSettings;

export class ConnectorWorker {
  readonly secrets: Secrets;
  readonly #worker: Worker;
  readonly #link: Link<RouterCalls, WorkerCalls>;
  readonly #hide: (message: string) => string;
  readonly #loaded: Promise<void>;
  readonly #crashed: (reason: string) => void;
  #endedBy: ConveyorError | undefined;

  /** Throws if the options are invalid, or need something that is not granted. */
  constructor(
    stage: ConnectorStage,
    secrets: Secrets,
    { nodeId, grants, cursors }: ConnectorHost,
    onCrash: (error: ConveyorError) => void,
  ) {
    const name = hostedName(stage.pipelineId, stage.stageId);
    const hide = this.#hide = secretHider(secrets);
    this.secrets = secrets;
    requireOwnCode();
    try {
      requireGrants(stage, secrets, grants);
    } catch (error) {
      throw this.#hidden(error);
    }
    const crashed = this.#crashed = (reason: string): void => {
      if (this.#endedBy) return;
      onCrash(this.#end(`Connector ${stage.name} crashed: ${hide(reason)}`));
    };
    this.#worker = new Worker(
      new URL("../../connector/host/worker.ts", import.meta.url),
      { name, ...workerOptions(grants) },
    );
    this.#worker.onerror = (event) => {
      event.preventDefault();
      crashed(event.message);
    };
    this.#link = new Link<RouterCalls, WorkerCalls>(this.#worker, {
      log: (lines) =>
        lines.forEach(({ level, message, fields }) =>
          log[level](hide(message), {
            stage: name,
            ...Object.fromEntries(
              fields.map(([key, text]) => [key, hide(text)]),
            ),
          })
        ),
      loadCursor: (partition) => cursors.load(name, partition),
      epoch: (partition) => cursors.epoch(name, partition),
      saveCursor: (saved) => cursors.save(name, saved.partition, saved),
      crashed,
    });
    // A Worker remembers a failed import, so only a new one can try again.
    this.#loaded = this.#link.call("load", { ...stage, nodeId, secrets })
      .catch(nameMissingLibrary)
      .catch((error) => crashed(`cannot load it: ${error.message}`));
  }

  readonly call: Link<RouterCalls, WorkerCalls>["call"] = async (
    name,
    request,
    signal,
  ): Promise<never> => {
    try {
      await (signal ? abortable(this.#loaded, signal) : this.#loaded);
      return await this.#link.call(name, request, signal) as never;
    } catch (error) {
      throw this.#hidden(error);
    }
  };

  /** Treats the Worker as crashed if its thread is blocked. A slow server does not block it. */
  async endIfBlocked(): Promise<void> {
    await this.#loaded;
    const ping = this.#link.call("ping", undefined).catch(() => true);
    if (await inTime(connectorPingMs, ping)) return;
    this.#crashed(`its thread was blocked for ${connectorPingMs} ms`);
  }

  /** Gives the driver a moment to close its connections, then ends the Worker. Idempotent. */
  async close(): Promise<void> {
    await inTime(
      connectorCloseMs,
      this.call("close", undefined).catch(() => {}),
    );
    this.#end("The connector was stopped");
  }

  #end(reason: string): ConveyorError {
    this.#endedBy ??= new ConveyorError(Code.Unavailable, reason);
    this.#link.close(this.#endedBy);
    this.#worker.terminate();
    return this.#endedBy;
  }

  #hidden(thrown: unknown): ConveyorError {
    const { code, message, retryDelayMs } = asConveyorError(thrown);
    return new ConveyorError(code, this.#hide(message), { retryDelayMs });
  }
}

/** A Worker loads its modules with the permissions of the process. */
function requireOwnCode(): void {
  if (!import.meta.url.startsWith("file:") || Deno.build.standalone) return;
  const missing = ["clients", "lib", "proto"]
    .map((folder) =>
      fileURLToPath(new URL(`../../../${folder}`, import.meta.url))
    )
    .filter((path) => !processPermits.query({ name: "read", path }));
  if (missing.length === 0) return;
  throw new ConveyorError(
    Code.PermissionDenied,
    `The router may not load connectors: start it with --allow-read=${missing} too`,
  );
}

function requireGrants(
  stage: ConnectorStage,
  secrets: Secrets,
  grants: Grants,
): void {
  const options = resolvedOptions(stage, secrets);
  const { hosts = [], paths = [] } = specOf(stage)!.uses(options);
  for (const host of hosts) grants.requireHost(host);
  for (const path of paths) grants.requirePath(path);
}

function workerOptions({ workerHosts: net }: Grants): WorkerOptions {
  if (net === undefined) return { type: "module" };
  const rest = ["read", "write", "env", "sys", "ffi", "import"].map((
    name,
  ) => [name, "inherit"]);
  const permissions = { ...Object.fromEntries(rest), net };
  return { type: "module", deno: { permissions } } as WorkerOptions;
}

/**
 * Without `--unstable-worker-options`, Deno ends the process at the first Worker with permissions,
 * and names that flag. This makes it happen at the start, and not when a pipeline is applied.
 */
export function tryWorkerOptions(grants: Grants): void {
  if (grants.workerHosts === undefined) return;
  new Worker("data:text/javascript,", workerOptions(grants)).terminate();
}
