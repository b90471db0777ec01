/**
 * The router as a library: options in, a running router out. lib/router/running_router.ts has its
 * parts and their order.
 */
import { requireCertificateCheck } from "../base/certificate_check.ts";
import type { Pipeline } from "../../clients/forms/pipeline.ts";
import type { FilePipeline } from "../pipelines/files/pipeline_file.ts";
import type { RequireGrant } from "../pipelines/files/setting_references.ts";
import type { Applied } from "../../clients/pipeline_init.ts";
import { listenerUrl } from "../base/address_forms.ts";
import { Code, ConveyorError } from "../base/errors.ts";
import { requireDeno } from "../base/platform.ts";
import type { Renewal } from "../core/net/access/guard.ts";
import { warnAboutRelease } from "../core/net/runtime/deno_release.ts";
import type { SidecarCoordinatorImpl } from "./handlers/sidecar/sidecar_coordinator.ts";
import {
  type ResolvedRouterOptions,
  resolveRouterOptions,
  type RouterServerOptions,
} from "./router_options.ts";
import type { RouterAddresses } from "./router_addresses.ts";
import { filesStates, routerParts } from "./router_parts.ts";
import { RunningRouter } from "./running_router.ts";

/**
 * A router of records, in this process.
 *
 * Metadata (pipelines, services, offsets) is kept in `dataDir`, alone or replicated with its peers.
 * Records are in memory only, and are acked when every sink that needs them has them.
 *
 * @example Start a router, and close it
 * ```ts
 * import { RouterServer } from "@conveyor/grpc";
 *
 * const dataDir = await Deno.makeTempDir();
 * await using router = new RouterServer({
 *   grpcAddr: "127.0.0.1:0",
 *   httpAddr: "",
 *   dataDir,
 * });
 * await router.start();
 * console.log(`a router on ${router.url}`);
 * ```
 */
export class RouterServer implements AsyncDisposable {
  readonly #options: ResolvedRouterOptions;
  readonly #stopped = Promise.withResolvers<void>();
  readonly #stopping = new AbortController();
  #starting: Promise<RunningRouter> | undefined;
  #url: string | undefined;
  #closing: Promise<void> | undefined;
  /** Why the node stopped by itself. */
  #failure: Error | undefined;

  /** Checks the options. InvalidArgument names the invalid one. */
  constructor(options: RouterServerOptions = {}) {
    requireDeno("create a router", "conveyor serve");
    warnAboutRelease();
    this.#options = resolveRouterOptions(options);
  }

  /**
   * Starts the router. Resolves with the addresses to dial when it takes calls. In a cluster this
   * needs a majority. Rejects with the reason if it cannot start: an unusable data directory, say,
   * or an address in use.
   */
  async start(): Promise<RouterAddresses> {
    const hasTls = this.#options.grpc.tls !== undefined;
    if (hasTls) requireCertificateCheck();
    this.#starting ??= RunningRouter.start(
      { ...this.#options, files: filesStates.get(this) },
      (reason) => this.#fail(reason),
      this.#stopping.signal,
    );
    try {
      const running = await this.#starting;
      routerParts.set(this, running.parts);
      this.#url = listenerUrl(running.addresses.grpc, hasTls);
      return running.addresses;
    } catch (error) {
      // Other errors of the start are consequences of this one.
      throw this.#failure ?? error;
    }
  }

  /**
   * Creates or replaces a pipeline, as `conveyor serve FILE` does. It takes the values of a pipeline
   * file, or its text. The router must have started. Warnings go to its log.
   */
  async apply(pipeline: Pipeline | string): Promise<Applied> {
    const outcomes = await this.#apply(async (requireGrant) => {
      const { loadGiven } = await import("../pipelines/files/pipeline_file.ts");
      return [await loadGiven(pipeline, requireGrant)];
    });
    return Object.values(outcomes)[0]!;
  }

  /**
   * As `apply`, for a list of pipelines or a text with several. Pipelines that share a source change between the
   * same two records. Resolves with the outcomes by id. If a pipeline is refused, the call applies the others, and
   * then rejects.
   */
  applyAll(
    pipelines: readonly (Pipeline | string)[] | string,
  ): Promise<{ readonly [pipelineId: string]: Applied }> {
    return this.#apply(async (requireGrant) => {
      const { loadAllGiven } = await import(
        "../pipelines/files/given_pipelines.ts"
      );
      return await loadAllGiven(pipelines, requireGrant);
    });
  }

  async #apply(
    load: (requireGrant: RequireGrant) => Promise<readonly FilePipeline[]>,
  ): Promise<{ readonly [pipelineId: string]: Applied }> {
    const { signal } = this.#stopping;
    if (!this.#starting || signal.aborted) {
      throw this.#notRunning("apply a pipeline");
    }
    const [{ parts }, { applyInside }] = await Promise.all([
      this.#starting,
      import("./apply_inside.ts"),
    ]);
    const files = await load((each) => parts.grants.requireReference(each));
    const context = { signal, metadata: {}, peer: "", caller: "RouterServer" };
    return (await applyInside(parts, files, [], context)).outcomes();
  }

  /** The URL for a client on this machine, such as `http://127.0.0.1:50051`. The router must have started. */
  get url(): string {
    if (this.#url === undefined) throw this.#notRunning("get the URL");
    return this.#url;
  }

  /** The coordinator of sidecars that this router serves. The router must have started. */
  get coordinator(): SidecarCoordinatorImpl {
    const parts = routerParts.get(this);
    if (parts && !this.#stopping.signal.aborted) return parts.coordinator;
    throw this.#notRunning("use the coordinator");
  }

  /** Starts the router and resolves when it has closed. Rejects if the router stopped by itself. */
  async run(): Promise<void> {
    await this.start();
    await this.#stopped.promise;
  }

  /**
   * After `stopDelayMs`, takes no new records, waits for those in flight until the deadline, commits
   * offsets, and closes. Idempotent.
   */
  close(): Promise<void> {
    return this.#closing ??= this.#close(true);
  }

  /**
   * Replaces certificates and tokens without a restart. Open connections stay, and the streams of a
   * revoked token end. Throws InvalidArgument for an invalid item, whose old value stays in use.
   */
  renew(renewal: Renewal): void {
    this.#options.guard.renew(renewal);
  }

  /** Same as `close()`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #notRunning(action: string): ConveyorError {
    const reason = this.#stopping.signal.aborted
      ? "is closed"
      : "has not started; call start() first";
    return new ConveyorError(
      Code.FailedPrecondition,
      `Cannot ${action}: the router ${reason}`,
    );
  }

  async #close(drains: boolean): Promise<void> {
    this.#stopping.abort();
    const running = await this.#starting?.catch(() => undefined);
    await running?.stop(drains);
    this.#stopped.resolve();
  }

  #fail(reason: Error): void {
    this.#failure ??= reason;
    this.#stopped.reject(reason);
    // Logged for programs that do not await `run`.
    this.#stopped.promise.catch(() => {});
    // The last offsets could not be committed, so the sources send these records again.
    this.#closing ??= this.#close(false);
  }
}
