/**
 * The sidecar as a library: options in, a running sidecar out. running_sidecar.ts has its parts and
 * their order.
 */
import { requireCertificateCheck } from "../base/certificate_check.ts";
import { requireDeno } from "../base/platform.ts";
import type { Renewal } from "../core/net/access/guard.ts";
import { optionsFor } from "../core/net/options_for.ts";
import { RouterChannel } from "../../clients/router_channel.ts";
import { Code, type ConveyorError } from "../base/errors.ts";
import { log } from "../base/log.ts";
import { warnAboutRelease } from "../core/net/runtime/deno_release.ts";
import { RunningSidecar, type SidecarAddresses } from "./running_sidecar.ts";
import {
  type ResolvedSidecarOptions,
  resolveSidecarOptions,
  type SidecarOptions,
} from "./sidecar_options.ts";

/**
 * Runs stages of pipelines next to the services of a pod, in this process.
 *
 * Sources of the pod push to it through `conveyor.sidecar.SidecarDataPlane`. It calls the services
 * of its pod, and those of other pods through their sidecars. Routers call its services too. It acks a
 * record when every required sink has it, in any pod. The cluster decides which stages it runs.
 *
 * @example Run a sidecar beside a transform
 * ```ts
 * import { Sidecar } from "@conveyor/grpc";
 *
 * async function beside(routers: readonly string[], work: () => Promise<void>): Promise<void> {
 *   await using sidecar = new Sidecar({
 *     sidecarId: "pod-7",
 *     routers,
 *     grpcAddr: "127.0.0.1:0",
 *     services: [{ name: "enrich", type: "transform", url: "http://localhost:50061" }],
 *   });
 *   await sidecar.start();
 *   await work();
 * }
 * ```
 */
export class Sidecar implements AsyncDisposable {
  readonly #options: ResolvedSidecarOptions;
  readonly #stopped = Promise.withResolvers<void>();
  #running: RunningSidecar | undefined;
  #starting: Promise<SidecarAddresses> | undefined;
  #closing: Promise<void> | undefined;
  #dismissal: ConveyorError | undefined;

  /** Checks the options. InvalidArgument names the invalid one. */
  constructor(options: SidecarOptions) {
    requireDeno("create a sidecar", "conveyor sidecar");
    warnAboutRelease();
    this.#options = resolveSidecarOptions(options);
  }

  /**
   * Starts the sidecar. Resolves with the addresses to dial when the cluster has registered it,
   * however long that takes. Rejects with Unavailable if an address is in use, and with
   * PermissionDenied if its token does not reach its id and services.
   */
  start(): Promise<SidecarAddresses> {
    return this.#starting ??= this.#start();
  }

  /**
   * Starts the sidecar and resolves when it has closed. Rejects with AlreadyExists if another
   * sidecar has registered under the same id, and with PermissionDenied if its token has lost one of
   * its names. It drains and closes first.
   */
  async run(): Promise<void> {
    await this.start();
    await this.#stopped.promise;
  }

  /**
   * Moves its stages to other sidecars, takes no new records, waits for those in flight until the
   * deadline, commits offsets, and closes. `settings.producerWaitMs` comes first. Idempotent.
   */
  close(): Promise<void> {
    return this.#closing ??= this.#close();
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

  async #start(): Promise<SidecarAddresses> {
    const { routers, connect, grpc, guard: { dial } } = this.#options;
    if (grpc.tls || routers[0]!.startsWith("https:")) requireCertificateCheck();
    const running = new RunningSidecar(
      this.#options,
      RouterChannel.open(
        routers,
        optionsFor(routers[0]!, { ...connect, ...dial }),
      ),
      (reason) => this.#dismissed(reason),
    );
    this.#running = running;
    try {
      const addresses = await running.start();
      if (this.#dismissal) throw this.#dismissal;
      return addresses;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  async #close(reason?: ConveyorError): Promise<void> {
    if (reason === undefined) await this.#running?.lastRecords();
    await this.#running?.stop();
    if (reason === undefined) this.#stopped.resolve();
    else this.#stopped.reject(reason);
  }

  /** Even if this sidecar is closing already, it must leave the id to the other one. */
  #dismissed(reason: ConveyorError): void {
    if (this.#closing !== undefined) return;
    const event = reason.code === Code.AlreadyExists
      ? "Sidecar replaced: draining, as another one has its id"
      : "Sidecar refused: draining, as its token does not reach its names";
    log.error(event, { reason: reason.message });
    this.#dismissal = reason;
    // Logged for programs that do not await `run`.
    this.#stopped.promise.catch(() => {});
    this.#closing = this.#close(reason);
  }
}
