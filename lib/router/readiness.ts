/**
 * Whether the router takes records. `/readyz` and grpc.health.v1 both use this answer, so an
 * orchestrator and a load balancer never disagree.
 */
import { systemScheduler, type Timers } from "../base/scheduler.ts";
import type { DiskState } from "../core/cluster/consensus/disk_watch.ts";
import type { Metadata } from "../core/cluster/consensus/metadata.ts";
import type { Health } from "../core/net/rpc/health.ts";

type Disk = Pick<DiskState, "isOutpaced" | "onChange">;

export class Readiness {
  /** True if a load balancer may have seen this router as ready. */
  wasReady = false;
  readonly #health: Pick<Health, "setAll" | "drain">;
  readonly #disk: Disk;
  #obstacle: string | undefined = "the router is starting";
  #isStopping = false;
  #hasLeader: boolean;
  #cancelWait: (() => void) | undefined;

  /** A lost leader counts after `electionMs`. Otherwise each election would take all routers out of their balancer. */
  constructor(
    metadata: Pick<Metadata<unknown>, "role" | "onRoleChange"> & {
      readonly disk: Disk;
    },
    health: Pick<Health, "setAll" | "drain">,
    electionMs: number,
    timers: Timers = systemScheduler,
  ) {
    this.#health = health;
    this.#disk = metadata.disk;
    this.#disk.onChange(() => this.#tell());
    this.#hasLeader = metadata.role.lead !== 0;
    metadata.onRoleChange(() => {
      if (this.#isStopping) return;
      if (metadata.role.lead !== 0) return this.#setLeader(true);
      this.#cancelWait ??= timers.after(
        electionMs,
        () => this.#setLeader(false),
      );
    });
    this.#tell();
  }

  /** Why the router takes no records; undefined if it does. */
  get reason(): string | undefined {
    if (this.#isStopping) return "the router is draining";
    if (this.#disk.isOutpaced) return "the disk of the router is slow";
    return this.#obstacle ??
      (this.#hasLeader ? undefined : "the cluster has no leader");
  }

  /** Says what the start still waits for. With undefined, the start is complete. */
  waitFor(obstacle: string | undefined): void {
    this.#obstacle = obstacle;
    this.#tell();
  }

  /** The router is not ready from now on, for good. Idempotent. */
  close(): void {
    this.#isStopping = true;
    this.#cancelWait?.();
    this.#health.drain();
  }

  #setLeader(hasLeader: boolean): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
    this.#hasLeader = hasLeader;
    this.#tell();
  }

  #tell(): void {
    this.wasReady ||= this.reason === undefined;
    this.#health.setAll(this.reason === undefined);
  }
}
