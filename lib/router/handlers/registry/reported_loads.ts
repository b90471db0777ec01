/** The load in each service's latest heartbeat to this router. It changes too often for the log. */
import type { ServiceLoad } from "../../../../proto/messages/registry.ts";
import { systemClock } from "../../../base/clock.ts";
import type { RegisteredService } from "../../../core/cluster/state/types.ts";

export class ReportedLoads {
  /** A report goes away with its entry in the state. */
  readonly #reports: WeakMap<
    RegisteredService,
    { readonly load: ServiceLoad; readonly endMs: number }
  > = new WeakMap();

  note(service: RegisteredService, load: ServiceLoad, lastsMs: number): void {
    const endMs = systemClock.monotonicMs() + lastsMs;
    this.#reports.set(service, { load, endMs });
  }

  of(service: RegisteredService): ServiceLoad | undefined {
    const { load, endMs = 0 } = this.#reports.get(service) ?? {};
    return systemClock.monotonicMs() < endMs ? load : undefined;
  }
}
